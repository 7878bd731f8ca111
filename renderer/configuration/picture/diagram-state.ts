/** The state of the parts of a draft, which the ring, the table and the list of links all show. Pure. */
import type { Diagnostic } from '../../../agent/conf/index.ts';
import type { ChangeMark } from '../../../agent/conf/line-changes.ts';
import { linksToBlame, type BrokenPair } from '../../words/member-links.ts';
import { count } from '../../words/time.ts';
import { problemOf, type DraftRing } from './draft-ring.ts';
import type { LinkRole } from './link-roles.ts';
import type { LiveParts } from './live-nodes.ts';
import type { Subnet } from './subnets.ts';

export interface NodeState {
  readonly key: string;
  readonly label: string;
  readonly mark: ChangeMark | null;
  readonly votes: number;
  readonly votesBefore: number | null;
  /** `failed`: in What if. `unknown`: without a running cluster. */
  readonly status: 'online' | 'offline' | 'failed' | 'unknown';
  readonly problem: 'error' | 'warning' | null;
  /** Its links that are down now. */
  readonly linksDown: readonly number[];
  /** The full name, the state and every address, one fact on each line. */
  readonly details: string;
}

export interface LinkState extends LinkRole {
  readonly key: string;
  readonly mark: ChangeMark | null;
  readonly subnet: Subnet;
  /** `failed` in What if, or its fault on the running cluster. */
  readonly fault: string | null;
}

/** `failed`: the keys of the parts that fail in What if; null outside of it. */
export function listNodeStates(
  { nodes }: DraftRing,
  live: LiveParts,
  broken: readonly BrokenPair[],
  problems: readonly Diagnostic[],
  failed: readonly string[] | null,
): NodeState[] {
  const onlinePlaces = nodes.flatMap(({ key }, place) => (live.online.includes(key) ? place : []));
  const blamed = linksToBlame(onlinePlaces, broken);
  return nodes.map((node, place) => {
    const { key, label, mark, votes, votesBefore } = node;
    const problem = problemOf(node, problems);
    const reason = live.offline[key];
    const isDown = failed?.includes(key) ?? reason !== undefined;
    const down = reason === undefined ? 'failed' : 'offline';
    const linksDown = blamed.get(place) ?? [];
    const lines = [
      `${label}, ${count(votes, 'vote')}`,
      ...(reason === undefined ? [] : [`Offline: ${reason}`]),
      ...node.addresses.map(
        ({ link, address }) => `Link ${link}: ${address}${linksDown.includes(link) ? ' (down)' : ''}`,
      ),
      ...(problem === null ? [] : [problem.message]),
    ];
    return {
      key,
      label,
      mark,
      votes,
      votesBefore,
      status: isDown ? down : live.online.includes(key) ? 'online' : 'unknown',
      problem: problem === null ? null : problem.severity === 'error' ? 'error' : 'warning',
      linksDown,
      details: lines.join('\n'),
    };
  });
}
