#!/bin/sh
# Functions that replace files and lines atomically, and in /etc/pve under the locks of Proxmox VE. Needs node.sh.

is_quorate() { limited 5 grep -qs '"quorate": 1' /etc/pve/.members; }

# write_file PATH: replaces the file by standard input. pmxcfs sets owner and mode by itself.
write_file() (
  file=$1
  case $file in
    /etc/pve/*) mkdir -p "${file%/*}" || exit ;;
    *) file=$(readlink -f "$file") && { [ ! -e "$file" ] || cp -p "$file" "$file.tmp.$$"; } || exit ;;
  esac
  cat > "$file.tmp.$$" && durable "$file.tmp.$$" && mv "$file.tmp.$$" "$file" && exit
  rm -f "$file.tmp.$$"
  exit 1
)

# with_lock PATH COMMAND...: holds the lock that Proxmox VE takes for this file (cfs_lock_file in PVE/Cluster.pm).
with_lock() (
  case $1 in
    /etc/pve/ha/*) lock=domain-ha ;;
    /etc/pve/sdn/*) lock=domain-sdn ;;
    /etc/pve/*) lock=file-$(printf %s "${1#/etc/pve/}" | tr ./ __) ;;
    *) shift; "$@"; exit ;;
  esac
  lock=/etc/pve/priv/lock/$lock
  end=$(( $(now) + 150 ))
  mkdir -p "${lock%/*}" || exit
  until mkdir "$lock" 2>/dev/null; do
    is_quorate || { echo '/etc/pve is read-only.'; exit 1; }
    [ "$(now)" -lt "$end" ] || { echo "$1 is locked."; exit 1; }
    # This asks pmxcfs to drop a lock that is older than 120 s.
    touch -c -d @0 "$lock" 2>/dev/null
    sleep 1
  done
  shift
  "$@"
  status=$?
  rmdir "$lock"
  exit "$status"
)

# swap_file PATH DIGEST: replaces the file by standard input, if it still has this digest. That of a missing file is empty.
swap_file() {
  [ "$(digest "$1")" = "$2" ] || { echo "$1 has changed since the check."; return 1; }
  write_file "$1"
}

# set_host_name NAME: hostname(1) comes first, so that a name that it refuses does not reach the file.
set_host_name() {
  { [ "$(uname -n)" = "$1" ] || hostname "$1"; } && { grep -qsxF "$1" /etc/hostname || echo "$1" | write_file /etc/hostname; }
}

# replace_lines PATH EDITS
replace_lines() (
  # In /etc/pve a file is missing for a moment while another program replaces it, as "pvecm updatecerts" does at boot.
  text=$(cat "$1" 2>/dev/null && echo .) || { sleep 1; [ -e "$1" ] || exit 0; text=$(cat "$1" && echo .) || exit; }
  text=$(printf %s "${text%.}" | edits=$2 awk -v path="$1" '
    BEGIN {
      count = split(ENVIRON["edits"], part, "\n")
      for (at = 1; at < count; at += 3) if (part[at] == path) replacement[part[at + 1]] = part[at + 2]
    }
    !($0 in replacement) { print; next }
    replacement[$0] != "" { print replacement[$0] }' && echo .) || exit
  printf %s "${text%.}" | write_file "$1"
)

# Standard input has three lines for each edit: the path, the old line, and the new line. An empty new line deletes the old one.
# Other lines stay as they are, so somebody else may have changed the file since the edits were planned.
apply_edits() (
  edits=$(cat) failed=''
  for path in $(printf '%s\n' "$edits" | awk 'NR % 3 == 1 && !seen[$0]++'); do
    own=$(printf '%s\n' "$edits" | awk -v path="$path" 'NR % 3 == 1 { is_own = $0 == path } is_own')
    with_lock "$path" replace_lines "$path" "$own" || failed=yes
  done
  [ -z "$failed" ]
)
