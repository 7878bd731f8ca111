/** The lock that an interrupted task has left on a guest of Proxmox VE or of our agent. Pure. */
import { formatUnlock, HARMLESS_LOCKS, isLeftOver, type GuestLock } from '../../tool-output/guest-locks.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import { isQuorateHost } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { Fault, Occurrence } from './fault.ts';

function adviseOn(lock: string): string {
  if (!HARMLESS_LOCKS.includes(lock))
    return "The task may have left the guest's disks incomplete. Check them before you remove the lock.";
  return `Remove the lock.${lock.startsWith('snapshot') ? ' Then delete the incomplete snapshot, if there is one.' : ''}`;
}

const reportLock = (node: string, found: GuestLock): Occurrence => ({
  message: `${found.sid} on ${node} has a stale lock (${found.lock}), so it cannot start, migrate or be backed up.`,
  summary: `${found.sid} has a stale lock`,
  subjects: [found.sid],
  nodes: [node],
  evidence: [{ node, text: `Its configuration has "lock: ${found.lock}", and no task is running for it.` }],
  remedy: {
    text: adviseOn(found.lock),
    steps: [{ node, title: `Unlock ${found.sid}`, command: formatUnlock(found) }],
    isManual: true,
  },
});

export const STALE_LOCK: Fault = {
  id: 'stale-lock',
  check: 'workloads',
  needs: [],
  severity: 'warning',
  impact: 'redundancy',
  during: ['membership', 'restart', 'host', 'update'],
  explanation:
    'An interrupted task has left a lock in the configuration of a guest. The guest cannot start, migrate or be backed up.',
  fixSummary:
    'If a rollback, restore or import was interrupted, first check the disks of the guest. Then run `qm unlock` or `pct unlock` on its node.',
  find(_hosts, facts) {
    const live = listLiveNodes(facts);
    // The source of a migration unlocks the guest on the target only after it has deleted its own disks, which may take long.
    const migrating = live.flatMap(({ observation }) => valueOf(observation.guests)?.leaving ?? []);
    // A node without quorum has an old copy of the configurations.
    return live
      .filter(({ observation }) => isQuorateHost(observation))
      .flatMap(({ name: node, observation }) =>
        (valueOf(observation.guestLocks) ?? [])
          .filter((found) => isLeftOver(found) && !migrating.includes(found.sid))
          .map((found) => reportLock(node, found)),
      );
  },
};
