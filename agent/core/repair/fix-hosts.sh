# shellcheck shell=sh
# Makes $name resolve to $address in /etc/hosts, and keeps the former file in $backup_directory.

cd "$backup_directory" && { [ -e hosts ] || cp /etc/hosts hosts; } || exit
awk -v name="$name" -v address="$address" '{
  found = 0; names = ""; full = ""
  for (i = 2; i <= NF && $1 !~ /^#/ && $i !~ /^#/; i++)
    if (tolower($i) == tolower(name)) found = 1; else if (index(tolower($i), tolower(name) ".") == 1) full = full " " $i; else names = names " " $i
  if (!found) { print; next }
  moved = moved full
  if (names == "") next
  for (; i <= NF; i++) names = names " " $i
  print $1 names
} END { print address moved " " name }' /etc/hosts > hosts.new && cat hosts.new > /etc/hosts && sync /etc/hosts || exit
getent ahosts "$name" | cut -d ' ' -f 1 | grep -qxF "$address" || { echo "$name still does not resolve to $address. Check /etc/nsswitch.conf."; exit 1; }
