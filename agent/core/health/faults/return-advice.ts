/** The one procedure by which nodes may return while quorum is forced, or during a split brain. Pure. */
import { listed } from '../../conf/named-node.ts';
import { USE_REPAIR } from '../../conf/repair-advice.ts';
import { isOrAre } from '../../counted.ts';
import { toSentence } from '../../typography.ts';
import type { Contest } from '../cluster/contest.ts';
import type { Remedy } from '../finding.ts';

/** Two nodes that meet each other before they meet the running ones may have a quorum of their own. */
export const describeSafeOrder = ({ others, quorate }: Pick<Contest, 'others' | 'quorate'>): string =>
  others.length === 1
    ? `start ${listed(others)} only when its network to ${listed(quorate)} works`
    : `start the nodes one at a time, only with a working network to ${listed(quorate)}, and check that each has joined`;

type ReturnRemedy = Pick<Remedy, 'doNot' | 'task' | 'text'>;

function adviseOnWaiting({ manager, quorate }: Contest, waiting: NonNullable<Contest['waiting']>): ReturnRemedy {
  const { held, stopped, unreachable } = waiting;
  const when = (names: readonly string[], sentence: string): string[] => (names.length === 0 ? [] : [sentence]);
  return {
    text: [
      manager === 'plain' ? 'Quorum is forced.' : `The data of ${listed(quorate)} is protected.`,
      ...when(held, 'The repair lets the held nodes rejoin.'),
      ...when(stopped, `The repair starts the cluster services on ${listed(stopped)}.`),
      ...when(unreachable, toSentence(describeSafeOrder({ others: unreachable, quorate }))),
      ...when(unreachable, 'Remove a node that will not return.'),
    ].join(' '),
    ...(unreachable.length > 0 && {
      task: { kind: 'power-on', nodes: unreachable },
      doNot: `If ${listed(unreachable)} ${isOrAre(unreachable)} still running, do not restore the network before you have powered ${unreachable.length === 1 ? 'it' : 'them'} off.`,
    }),
  };
}

/** Tells whether the next step for the nodes outside is one that Repair runs. */
export const needsRepair = ({ kind, manager, waiting }: Contest): boolean =>
  waiting === undefined
    ? manager !== 'plain' || kind !== 'forced-quorum'
    : waiting.held.length + waiting.stopped.length > 0;

/** `choose`: how the reader gets to the choice of the side, as an imperative. */
function advise(contest: Contest, choose: string): ReturnRemedy {
  const { kind, manager, others, quorate, waiting } = contest;
  if (kind === 'split-brain') return { doNot: 'Do not reconnect or restart any node yet.', text: `First ${choose}.` };
  if (waiting !== undefined) return adviseOnWaiting(contest, waiting);
  const doNot = `Do not start or reconnect ${listed(others)} yet.`;
  if (kind === 'forked-nodelist') return { doNot, text: 'The repair must restore the nodelist first.' };
  // Corosync alone has no data that a node could overwrite.
  if (manager === 'plain') return { text: `Quorum is forced, so ${describeSafeOrder(contest)}.` };
  const prefer = manager === 'agent' ? `, or run "pmxcfs prefer" on ${quorate[0]}` : '';
  return {
    doNot,
    text: `First protect the data of ${listed(quorate)}: ${choose}${prefer}. Then ${describeSafeOrder(contest)}.`,
  };
}

export const toReturnRemedy = (contest: Contest): ReturnRemedy =>
  advise(contest, 'choose the side to keep in the repair');

/** For a refusal or a report, which has no button beside it. */
export function adviseOnReturn(contest: Contest): string {
  const { doNot, text } = advise(contest, 'choose the side to keep in the Health panel of the app');
  const hasNoChoice = contest.kind === 'forked-nodelist' || contest.waiting !== undefined;
  return [doNot ?? [], text, hasNoChoice && needsRepair(contest) ? USE_REPAIR : []].flat().join(' ');
}

/** The fix of an incident follows from its log alone. It waits too, unless the incident is over. */
export const adviseOnIncident = (
  { ongoing, remedy }: { readonly ongoing: boolean; readonly remedy: string | null },
  contest: Contest | undefined,
): string | null => (ongoing && contest !== undefined ? adviseOnReturn(contest) : remedy);
