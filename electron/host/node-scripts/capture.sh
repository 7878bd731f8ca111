#!/bin/sh
# The beginning of the capture script. captures/capture-script.ts appends the questions, and fills in the expression for the key.

PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
LC_ALL=C
export PATH LC_ALL
# Only a test lab sets this prefix for paths.
unset RINGMASTER_ROOT
[ "$(id -u)" = 0 ] || { echo 'Run this script as root.' >&2; exit 1; }
cd / || exit

# A random word separates the answers, so no file can imitate their end.
mark="=$(od -An -N12 -tx1 /dev/urandom | tr -d ' \n')="

# ask NAME SECONDS [COMMAND]: runs the command, or else the lines that follow, with a time limit, and prints the output.
ask() {
  command=${3-$(cat)}
  echo "$mark begin $1"
  timeout -k 1 "$2" sh -c "$command" </dev/null 2>&1
  printf '\n%s end %s %s\n' "$mark" "$1" "$?"
}

# All output passes through this filter. The CIB loses its values earlier, in observation/cib.
hide_secrets() {
  sed -E \
    -e 'HIDE_KEY_SED' \
    -e '/^text /!s,[A-Za-z0-9+/=]{100}[A-Za-z0-9+/=]*,(hidden),g' \
    -e '/^[^<]*#/s/(#.*(passw|passphrase|secret|credential)[a-z]*).*/\1 (hidden)/I' \
    -e "/^$mark begin .*(conf|backup|staged|log|check)\$/,/^$mark end /s,(^|[^A-Za-z0-9+/])[A-Za-z0-9+][A-Za-z0-9+/]{39}[A-Za-z0-9+/=]*,\\1(hidden),g" \
    -e "/^$mark begin repair.log\$/,/^$mark end /s/(passw|secret|credential|token=|COMMAND=|CMD ).*/\\1 (hidden)/I" \
    -e 's,^[0-9a-f]{64}(  \./priv/),0000000000000000000000000000000000000000000000000000000000000000\1,' \
    -e "/^$mark done\$/q"
}

# The values of a setting in corosync.conf, in its copies, and in the running Corosync.
configuration=$(
  timeout -k 1 4 cat /etc/corosync/corosync.conf /etc/corosync/corosync.conf.bak 2>/dev/null
  timeout -k 1 4 corosync-cmapctl nodelist quorum 2>/dev/null | sed -E 's/^[^ ]*\.([a-z0-9_]+) \(.*\) =/\1:/'
)
values_of() {
  printf '%s\n' "$configuration" | sed -nE "s/^[[:space:]]*($1)[[:space:]]*:[[:space:]]*([A-Za-z0-9_:][A-Za-z0-9_.:-]*)[[:space:]]*\$/\\2/p" |
    awk '!seen[$0]++' | head -n 128
}
resolve_all() {
  while read -r word; do
    case $word in
      *:*) echo "$word" ;;
      *[!0-9.]*) timeout 3 getent ahosts "$word" | awk '{ print $1; exit }' ;;
      *) echo "$word" ;;
    esac
  done | tr '\n' ' '
}

names=$(values_of 'name|host|ring[0-7]_addr' | grep -vE '^[0-9.]*$|:' | tr '\n' ' ')
peers=$(values_of 'ring[0-7]_addr' | while read -r word; do
  address=$(echo "$word" | resolve_all)
  [ -n "$address" ] && [ -n "$(ip -o address show to "${address% }" 2>/dev/null)" ] || printf '%s ' "$word"
done)
first_peer=${peers%% *}
addresses=$(values_of 'ring[0-7]_addr' | resolve_all)
for link in 0 1 2 3 4 5 6 7; do export "link$link=$(values_of "ring${link}_addr" | resolve_all)"; done
qnetd_host=$(values_of host | head -n 1)
qnetd_port=$(values_of port | head -n 1)
key_file=$(sed -nE 's/^[[:space:]]*keyfile[[:space:]]*:[[:space:]]*(.*[^[:space:]]).*/\1/p' /etc/corosync/corosync.conf 2>/dev/null | tail -n 1)
export names peers first_peer addresses qnetd_host qnetd_port="${qnetd_port:-5403}" key_file="${key_file:-/etc/corosync/authkey}"
