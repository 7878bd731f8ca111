# shellcheck shell=sh
# Writes the mark of an operation, or with lease_s=0 removes it. Prints the mark of another operation instead, unless that has the id
# in "replaces". Needs print_mark.

umask 077
[ "$lease_s" != 0 ] || [ -d "$directory" ] || exit 0
mkdir -p "$directory" && exec 9< "$directory" && flock -w 3 9 || exit
holder=
present=$(print_mark)
[ -z "$present" ] || read -r _ holder _ < "$directory/mark"
if [ -n "$holder" ] && [ "$holder" != "$id" ] && [ "$holder" != "$replaces" ]; then
  printf '%s\n' "$present"
elif [ "$lease_s" = 0 ]; then
  rm -f "$directory/mark"
else
  read -r now _ < /proc/uptime
  printf '%s %s %s\n' "$((${now%.*} + lease_s))" "$id" "$mark" > "$directory/mark.new" &&
    mv "$directory/mark.new" "$directory/mark"
fi
