# shellcheck shell=bash
# The part of the completion that bash and zsh share. completion.ts adds the tables of the program.

# Prints what may stand in place of the word $2 of the program $1, after the other words.
_ringmaster_candidates() {
  local program=$1 place=$1 current=$2 word='' values='' options=''
  shift 2
  for word; do
    if "_${program}_has_command" "$place $word"; then place="$place $word"; fi
  done
  "_${program}_look_up" "$place $word"
  case $current in
    -*) echo "$options" ;;
    *) echo "${values:-$options}" ;;
  esac
}

# Prints the values of a key of the nodelist.
_ringmaster_nodes() {
  sed -n "s/^[[:space:]]*$1:[[:space:]]*//p" "${RINGMASTER_ROOT:-}/etc/corosync/corosync.conf" 2> /dev/null | tr '\n' ' '
}

# Prints the names of the storages.
_ringmaster_storages() {
  { echo local; sed -n 's/^[a-z]*:[[:space:]]*\([[:alnum:]_.-]*\).*/\1/p' "${RINGMASTER_ROOT:-}/etc/pve/storage.cfg" 2> /dev/null; } | sort -u | tr '\n' ' '
}

# Prints the numbers of guests, from these folders of the tree.
_ringmaster_guests() {
  for folder; do ls "${RINGMASTER_ROOT:-}/etc/pve/$folder" 2> /dev/null; done | sed -n 's/[.]conf$//p' | tr '\n' ' '
}
