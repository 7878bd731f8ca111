/**
 * Each rule advises as if its fault were the only one. While quorum is forced or split, the usual fix of an absent node or a broken link
 * loses data. So every finding passes this file, which replaces all advice that could bring a node back. Pure.
 */
import { withoutFullStop } from '../../typography.ts';
import type { Contest } from '../cluster/contest.ts';
import { entryOf } from '../faults/catalogue.ts';
import { toReturnRemedy } from '../faults/return-advice.ts';
import type { Finding } from '../finding.ts';

/**
 * Returns true if the advice could bring back a node of the other side. An entry counts as unsafe unless it says otherwise, which
 * protects new entries.
 */
function mayBringNodesBack(found: Finding, { others }: Contest): boolean {
  const { check, fix, impact, nodes, remedy } = found;
  if (entryOf(found).isSafeInContest === true || (remedy === null && fix !== 'repair')) return false;
  if (remedy?.needsAbsentNodes === true || remedy?.steps?.some(({ node }) => others.includes(node)) === true)
    return true;
  if (impact === 'advice') return false;
  return check === 'quorum' || fix === 'repair' || fix === 'diagnosis' || nodes.some((name) => others.includes(name));
}

/** Replaces the whole remedy. Every field of the old one, especially `byHand`, assumes that the node may safely return. */
function defer(found: Finding, contest: Contest): Finding {
  const { fix, isFromNode, lead, remedy } = found;
  const safe = toReturnRemedy(contest);
  // The summary of a node's own finding ends with its advice.
  const deferred = { ...found, ...(isFromNode && { summary: withoutFullStop(lead) }), isDeferred: true } as const;
  // Repair cannot read such a node before these steps have run, so they remain as commands.
  if (remedy?.steps !== undefined && entryOf(found).precedesRepair === true)
    return {
      ...deferred,
      fix: 'commands',
      remedy: {
        ...safe,
        text: `${safe.text} Run these commands only after that.`,
        steps: remedy.steps,
        isManual: true,
      },
    };
  return {
    ...deferred,
    ...((fix === 'steps' || fix === 'commands') && { fix: 'remedy' }),
    remedy: { ...safe, ...(remedy?.action && { action: remedy.action }) },
  };
}

/** Also changes the effects of the finding. `contest` is missing while nodes can return safely. */
export function deferAdvice(found: Finding, contest: Contest | undefined): Finding {
  if (contest === undefined) return found;
  const effects = found.effects?.map((effect) => deferAdvice(effect, contest));
  const own = found.isDeferred === true || !mayBringNodesBack(found, contest) ? found : defer(found, contest);
  return effects === undefined ? own : { ...own, effects };
}
