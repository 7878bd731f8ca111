# shellcheck shell=sh
# Functions that list the locks of the guests on this node.

list_published_locks() {
  grep -so '"vmid":[0-9]*,"word":"[a-z-]*","process":"[^"]*' "/etc/pve/ringmaster/guests/$(basename "$(readlink /etc/pve/local)").json" |
    sed 's/"vmid":\([0-9]*\),"word":"\([a-z-]*\)","process":"\(.*\)/\3 \2 \1/'
}
list_tasks() {
  { sed -n 's/^UPID:[^:]*:\([0-9A-F]*\):\([0-9A-F]*\):[^:]*:\([^:]*\):\([^:]*\):[^ ]* [01]$/0x\1 0x\2 \3 \4/p' /var/log/pve/tasks/active 2>/dev/null
    list_published_locks | grep '^[0-9]'
  } | while read -r pid start task; do
    [ "$(sed 's/.*) //' "/proc/$((pid))/stat" 2>/dev/null | cut -d ' ' -f 20)" != "$((start))" ] || echo "$((pid)) $task"
  done
}
list_locks() {
  grep -sHE '^(lock:|\[)' /etc/pve/local/qemu-server/*.conf /etc/pve/local/lxc/*.conf |
    awk -F ': *' '$2 != "lock" { ended[$1] } !($1 in ended) { print $1, $3 }' | while read -r file lock; do
    vmid=$(basename "$file" .conf) holder=stale
    tasks=$(list_tasks | grep -E '^[0-9]+ (qm|vz|move_volume)'; list_published_locks)
    case $lock in
      backup | snapshot*) echo "$tasks" | grep -qE " vzdump ?$" && holder=held ;;
      clone | create) echo "$tasks" | grep -qE ' (qm|vz)clone ' && holder=held ;;
      migrate) [ -e "/var/lib/ringmaster/moves/$vmid.json" ] || [ $(( $(date +%s) - $(stat -c %Y "$file") )) -lt 30 ] && holder=held ;;
      fstrim) pidof fstrim > /dev/null && holder=held ;;
    esac
    ! echo "$tasks" | grep -q " $vmid$" || holder=held
    case $file in */lxc/*) echo "ct:$vmid $lock $holder" ;; *) echo "vm:$vmid $lock $holder" ;; esac
  done
}
