# shellcheck shell=sh
# Prints the results of the backup tasks of this node.

cd "$RINGMASTER_ROOT/var/log/pve/tasks" 2>/dev/null || exit 0
cat index.1 index 2>/dev/null | grep -aE '^UPID:([^:]*:){4}vzdump:' | tail -n 300 | while read -r upid rest; do
  printf '%s %s\n' "$upid" "$rest"
  start=${upid%%:vzdump:*}
  grep -asE '^(INFO: starting new backup job:|INFO: Finished Backup of VM|ERROR: Backup of VM) ' "${start#"${start%?}"}/$upid"
done
printf '\f'
cd "$RINGMASTER_ROOT/etc/pve" && ls nodes/*/qemu-server nodes/*/lxc 2>/dev/null
exit 0
