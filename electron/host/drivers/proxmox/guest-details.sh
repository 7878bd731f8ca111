# shellcheck shell=sh
# Prints the files of /etc/pve among the arguments, the ARP table, and the addresses of a guest. Needs node.sh.

cd /etc/pve && limited 5 ls nodes >/dev/null || exit 1
for file; do
  [ -f "$file" ] || continue
  printf '\f%s\n' "$file" && limited 5 cat "$file" || exit 1
done
printf '\farp\n'; cat /proc/net/arp
printf '\faddresses\n'; print_addresses 2>/dev/null </dev/null; exit 0
