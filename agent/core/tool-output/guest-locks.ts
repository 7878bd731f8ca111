/**
 * Finds the locks of this node's guests, and tells whether a task still holds each. It works on Proxmox VE and with our agent. A task
 * that is killed leaves its lock, and then the guest can neither shut down nor start (check_lock in AbstractConfig.pm). Pure.
 */

/**
 * Defines `list_tasks`, which prints "PID TYPE VMID" for each running task, and `list_locks`, which prints "SID LOCK held|stale".
 *
 * A UPID has the process and its start time. A backup of several guests has no VMID, and a clone has that of its source. A migration
 * moves the file before it unlocks it on the target, and `pct fstrim` is no task. Our agent publishes its locks, and repairs them itself.
 */
export const GUEST_LOCKS_SHELL = String.raw`list_published_locks() {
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
`;

/** A lock that has ended between the reads is in only one of the two lists. */
export const ASK_GUEST_LOCKS = `${GUEST_LOCKS_SHELL}[ -e /etc/pve/.members ] || exit 1
first=$(list_locks)
case $first in *stale*) sleep 1; list_locks | grep -xF "$first" ;; *) echo "$first" ;; esac
exit 0`;

export interface GuestLock {
  /** Such as `vm:100`. */
  readonly sid: string;
  readonly vmid: number;
  readonly lock: string;
  /** No running task holds it. */
  readonly isStale: boolean;
}

/** A hibernated VM and a mounted container are locked on purpose, without a task, and both can start. */
export const isLeftOver = ({ isStale, lock }: GuestLock): boolean =>
  isStale && !['suspended', 'mounted'].includes(lock);

/** The operations of these locks leave the disks that a guest uses intact, wherever they are interrupted. */
export const HARMLESS_LOCKS = ['backup', 'clone', 'disk', 'fstrim', 'migrate', 'snapshot', 'snapshot-delete'];

export const formatUnlock = ({ sid, vmid }: GuestLock): string =>
  `${sid.startsWith('ct:') ? 'pct' : 'qm'} unlock ${vmid}`;

export const readGuestLocks = (text: string): GuestLock[] =>
  [...text.matchAll(/^((?:vm|ct):(\d+)) ([\w-]+) (held|stale)$/gm)].map(([, sid = '', vmid, lock = '', holder]) => ({
    sid,
    vmid: Number(vmid),
    lock,
    isStale: holder === 'stale',
  }));
