/**
 * Finds the locks of this node's guests, and tells whether a task still holds each. It works on Proxmox VE and with our agent. A task
 * that is killed leaves its lock, and then the guest can neither shut down nor start (check_lock in AbstractConfig.pm). Pure.
 */
import { readScript } from '../../os/read-script.ts';

/**
 * Defines `list_tasks`, which prints "PID TYPE VMID" for each running task, and `list_locks`, which prints "SID LOCK held|stale".
 *
 * A UPID has the process and its start time. A backup of several guests has no VMID, and a clone has that of its source. A migration
 * moves the file before it unlocks it on the target, and `pct fstrim` is no task. Our agent publishes its locks, and repairs them itself.
 */
export const GUEST_LOCKS_SHELL = `${readScript('guest-locks.sh', import.meta.url)}\n`;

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
