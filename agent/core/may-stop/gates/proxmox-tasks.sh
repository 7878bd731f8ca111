# shellcheck shell=sh
# Proxmox VE notes the process of each task in the file `active` (active_workers in PVE/RESTEnvironment.pm), and that of a replication in
# its state file (record_job_start in PVE/ReplicationState.pm). Both outlast a crash, so the processes are printed too. Form feeds part the
# tasks, the state, the processes, and replication.cfg. "pvesr status" would lock that file, and may write it.

tasks=$(grep -asE '^UPID:[^ ]* 0$' "$RINGMASTER_ROOT/var/log/pve/tasks/active")
state=$(cat "$RINGMASTER_ROOT/var/lib/pve-manager/pve-replication-state.json" 2>/dev/null)
printf '%s\f%s\f' "$tasks" "$state"
for pid in $(printf '%s\n' "$tasks" | sed -n 's/^UPID:[^:]*:\([0-9A-Fa-f]*\):.*/0x\1/p') \
  $(printf '%s\n' "$state" | grep -oE '"pid":"?[0-9]+' | tr -cd '0-9\n'); do
  cat "/proc/$((pid))/stat" 2>/dev/null
done
printf '\f'
timeout -k 1 5 grep -sE '^local:|^[[:space:]]+(target|disable)' "$RINGMASTER_ROOT/etc/pve/replication.cfg"
exit 0
