/** The state of the nodes of a draft, as the diagram shows it. Pure. */
import type { Diagnostic } from '../../../../agent/core/conf/index.ts';
import type { NodeState } from '../../diagram/parts.ts';
import { count } from '../../../shared/words/time.ts';
import { problemOf, type DraftRing } from './draft-ring.ts';
import type { LiveParts } from './live-nodes.ts';

/** `failed`: the keys of the parts that fail in What if; null outside of it. */
export function listNodeStates(
  { nodes }: DraftRing,
  live: LiveParts,
  problems: readonly Diagnostic[],
  failed: readonly string[] | null,
): NodeState[] {
  return nodes.map((node) => {
    const { key, label, mark, nodeId, votes, votesBefore } = node;
    const problem = problemOf(node, problems);
    const reason = live.offline[key];
    const {
      label: state = null,
      linksDown: faulty = [],
      linksSuspect = [],
      linksUp,
      ...now
    } = live.states[key] ?? { status: 'unknown' as const };
    // The panel "What if" starts with the nodes that are offline now, and the user can switch them on there.
    const isAsNow = failed === null || failed.includes(key) === (reason !== undefined);
    // Nothing is known about an address that the draft changes.
    const isKept = (link: number): boolean => !node.changedLinks.includes(link);
    const linksDown = faulty.filter(isKept);
    const lines = [
      `${label}, ${count(votes, 'vote')}`,
      ...(reason === undefined ? [] : [`${state ?? 'Not a member'}: ${reason}`]),
      ...node.addresses.map(
        ({ link, address }) => `Link ${link}: ${address}${linksDown.includes(link) ? ' (down)' : ''}`,
      ),
      ...(problem === null ? [] : [problem.message]),
    ];
    return {
      key,
      label,
      ...(nodeId !== null && mark !== 'added' && { nodeId }),
      addresses: node.addresses,
      mark,
      votes,
      votesBefore,
      ...(isAsNow ? now : { status: failed.includes(key) ? 'failed' : 'unknown' }),
      ...(isAsNow && state !== null && now.status !== 'off' && votesBefore === null && { badge: state.toLowerCase() }),
      problem: problem === null ? null : problem.severity === 'error' ? 'error' : 'warning',
      linksDown,
      linksSuspect: linksSuspect.filter(isKept),
      ...(failed === null && { linksUp }),
      details: lines.join('\n'),
      attributes: { 'data-testid': `draft-node-${label}` },
    };
  });
}
