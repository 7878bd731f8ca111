/** Puts the protection of a split brain before the other steps of a repair, or in their place. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { HOLD_FILE } from '../../health/observation/hold.ts';
import type { ClusterEvidence } from '../evidence.ts';
import { holdOf } from '../host.ts';
import type { RepairCause, RepairPlan } from '../plan-types.ts';
import { causeOn, nodeNames, type ListedNode, type Member } from '../roster.ts';
import type { Draft } from '../step.ts';
import type { ProtectionPlan } from './protection.ts';

/** The commands that fix the network appear only when the sides may meet. */
const postpone = ({ commands: _, isMergeForecast: __, ...cause }: RepairCause): RepairCause => ({
  ...cause,
  advice: 'Do not fix this yet. First choose the side to keep.',
});

/** `planRejoin` plans from the state after the protection. Its steps follow if nothing else must be fixed first. */
export function withProtection(draft: Draft, plan: ProtectionPlan, planRejoin: () => Draft): Draft {
  const { causes, confirmations, keepData, protection, steps, warnings } = plan;
  const rejoin = plan.isComplete && draft.steps.length > 0 ? planRejoin() : null;
  const known = draft.causes.filter(({ isMergeForecast }) => isMergeForecast !== true);
  if (rejoin === null || rejoin.steps.length === 0) {
    const later = known
      .filter(({ kind }) => !['unreachable', 'no-majority', 'split-brain', 'unknown'].includes(kind))
      .map(postpone);
    const own = { confirmations, keepData, protection, steps, warnings, blockers: [], notes: [] };
    return { ...draft, ...own, causes: [...causes, ...later], missingNodes: null, strayNodes: null, fileEdit: null };
  }
  const isBackedUp = (hostId: string): boolean => steps.some((step) => step.hostId === hostId);
  return {
    ...rejoin,
    nodes: draft.nodes,
    causes: [...causes, ...known],
    keepData,
    protection: { ...protection, rejoins: true },
    steps: [...steps, ...rejoin.steps.filter(({ action, hostId }) => action.kind !== 'back-up' || !isBackedUp(hostId))],
    confirmations: [...confirmations, ...rejoin.confirmations.filter(({ id }) => !id.startsWith('discard:'))],
    warnings: [...warnings, ...rejoin.warnings],
  };
}

/** Held nodes that started without the kept ones could gain quorum, and that would be the next split brain. */
export function findAbsentKeptNodes(members: readonly Member[], missing: readonly ListedNode[]): RepairCause[] {
  const held = members.filter(({ node }) => holdOf(node) !== null);
  const kept = [...new Set(held.flatMap(({ node }) => holdOf(node)?.keptNodes ?? []))];
  if (kept.length === 0 || !kept.every((name) => nodeNames(missing).includes(name))) return [];
  return causeOn(
    'split-brain',
    held,
    'The app cannot reach the kept side, so it does not lift the hold on',
    [
      `The data of ${listed(kept)} was kept, and ${kept.length === 1 ? 'that node' : 'these nodes'} ${isOrAre(kept)} unreachable.`,
    ],
    `Add ${listed(kept)} under Hosts. Or, when the network works, delete ${HOLD_FILE} on one held node at a time, and reboot it.`,
  );
}

/** The app cannot see a side that it does not reach. While quorum is forced, the status advises to choose a side in any case. */
export function findPossibleSplit(
  { assessment }: ClusterEvidence,
  hasMissingNodes: boolean,
  isSplit: boolean,
): NonNullable<RepairPlan['possibleSplit']> | null {
  const { kind, waiting } = assessment.facts.cluster.contest ?? {};
  if (kind === 'forced-quorum' && waiting === undefined && (hasMissingNodes || isSplit)) return 'forced';
  return hasMissingNodes ? 'unseen' : null;
}
