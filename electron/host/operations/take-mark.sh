# shellcheck shell=sh
# Writes the mark of an operation, or with lease_s=0 removes it. Prints the mark of another operation instead, unless that has the id
# in "replaces". With ends_with_connection=yes, the mark also ends when the SSH connection of its owner does. Needs print_mark.

umask 077
[ "$lease_s" != 0 ] || [ -d "$directory" ] || exit 0
mkdir -p "$directory" && exec 9< "$directory" && flock -w 3 9 || exit
holder=
present=$(print_mark)
[ -z "$present" ] || read -r _ _ holder _ < "$directory/mark"
if [ -n "$holder" ] && [ "$holder" != "$id" ] && [ "$holder" != "$replaces" ]; then
  printf '%s\n' "$present"
elif [ "$lease_s" = 0 ]; then
  rm -f "$directory/mark"
else
  server=1
  pid=$PPID
  while [ "$ends_with_connection" = yes ] && [ "$pid" -gt 1 ] && read -r _ name _ parent _ < "/proc/$pid/stat"; do
    case $name in '(sshd'*) server=$pid && break ;; esac
    pid=$parent
  done 2> /dev/null
  read -r now _ < /proc/uptime
  printf '%s %s %s %s\n' "$((${now%.*} + lease_s))" "$server" "$id" "$mark" > "$directory/mark.new" &&
    mv "$directory/mark.new" "$directory/mark"
fi
