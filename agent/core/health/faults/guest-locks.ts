/** The lock that an interrupted task has left on a guest of Proxmox VE or of our agent. Pure. */
import { formatUnlock, HARMLESS_LOCKS, isLeftOver } from '../../tool-output/guest-locks.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import { isQuorateHost } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import type { Fault } from './fault.ts';

function adviseOn(lock: string): string {
  if (!HARMLESS_LOCKS.includes(lock))
    return "The task may have left the guest's disks incomplete. Check them before you remove the lock.";
  return `Remove the lock.${lock.startsWith('snapshot') ? ' Then delete the incomplete snapshot, if there is one.' : ''}`;
}

export const STALE_LOCK: Fault = {
  id: 'stale-lock',
  check: 'workloads',
  needs: [],
  severity: 'warning',
  impact: 'redundancy',
  during: ['membership', 'restart', 'host', 'update'],
  explanation:
    'An interrupted task has left a lock in the configuration of a guest. The guest cannot start, migrate or be backed up, and HA cannot recover it.',
  fixSummary:
    'If a rollback, restore or import was interrupted, first check the disks of the guest. Then run `qm unlock` or `pct unlock` on its node.',
  // A node without quorum has an old copy of the configurations.
  find: (_hosts, facts) =>
    listLiveNodes(facts)
      .filter(({ observation }) => isQuorateHost(observation))
      .flatMap(({ name: node, observation }) =>
        (valueOf(observation.guestLocks) ?? []).filter(isLeftOver).map((found) => ({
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
        })),
      ),
};
