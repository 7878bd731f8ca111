# shellcheck shell=sh
# Prints the running containers, and the VMs that are leaving.

for file in $event_files; do
  read -r _ populated 2>/dev/null < "$file" || continue
  id=${file%/*}
  [ "$populated" != 1 ] || echo "ct:${id##*/}"
done
[ ! -e /var/log/pve/tasks/active ] || sed -n 's/^[^ ]*:qmigrate:\([0-9]*\):[^ ]* [01]$/leaving vm:\1/p' /var/log/pve/tasks/active
