/** The one procedure by which nodes may return while quorum is forced, or during a split brain. Pure. */
import { listed } from '../../conf/named-node.ts';
import { USE_REPAIR } from '../../conf/repair-advice.ts';
import type { Contest } from '../cluster/contest.ts';

/** Two nodes that meet each other before they meet the running ones may have a quorum of their own. */
export const describeSafeOrder = ({ others, quorate }: Pick<Contest, 'others' | 'quorate'>): string =>
  others.length === 1
    ? `start ${listed(others)} only when its network to ${listed(quorate)} works`
    : `start the nodes one at a time, only with a working network to ${listed(quorate)}, and check that each has joined`;

const CHOOSE_SIDE = 'open "Repair…" in the app and choose the side to keep';

export function adviseOnReturn(contest: Contest): string {
  const { kind, manager, others, quorate } = contest;
  if (kind === 'split-brain') return `Do not reconnect or restart any node yet. First ${CHOOSE_SIDE}.`;
  if (contest.isProtected)
    return `The data of ${listed(quorate)} is protected. The repair lets the held nodes rejoin. ${USE_REPAIR}`;
  const wait = `Do not start or reconnect ${listed(others)} yet`;
  if (kind === 'forked-nodelist') return `${wait}: the nodelist must be restored first. ${USE_REPAIR}`;
  // Corosync alone has no data that a node could overwrite.
  if (manager === 'plain') return `Quorum is forced, so ${describeSafeOrder(contest)}.`;
  const prefer = manager === 'agent' ? `, or run "pmxcfs prefer" on ${quorate[0]}` : '';
  return `${wait}. First protect the data of ${listed(quorate)}: ${CHOOSE_SIDE}${prefer}. Then ${describeSafeOrder(contest)}.`;
}

/** The fix of an incident follows from its log alone. It waits too, unless the incident is over. */
export const adviseOnIncident = (
  { ongoing, remedy }: { readonly ongoing: boolean; readonly remedy: string | null },
  contest: Contest | undefined,
): string | null => (ongoing && contest !== undefined ? adviseOnReturn(contest) : remedy);
