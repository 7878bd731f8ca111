/** Turns the state of a ring in an incident into the parts of the diagram. Pure. */
import { locateFaults, type PortState } from '../../../agent/core/health/cluster/port-state.ts';
import type { RingState } from '../../../electron/host/api.ts';
import type { LinkState, NodeState } from '../diagram/parts.ts';
import { listPorts, type Port } from '../diagram/ports.ts';
import { linkNames } from '../../shared/words/member-links.ts';

export interface PastRing {
  /** In ring order. Their keys are their names, because saved logs may lack the ids. */
  readonly nodes: readonly NodeState[];
  readonly links: readonly LinkState[];
  readonly ports: readonly Port[];
}

/** `order`: the names of all nodes. `knownLinks`: those that the cluster has, also if none of them failed. */
export function pastRing(state: RingState, order: readonly string[], knownLinks: readonly number[]): PastRing {
  const present = [...state.members, ...state.absent];
  const names = [...new Set([...order, ...present])].filter((name) => present.includes(name));
  const live = new Set(state.members.map((name) => names.indexOf(name)));
  const down = state.linksDown
    .map(({ from, link, to }) => ({ link, ends: [names.indexOf(from), names.indexOf(to)] }))
    .filter(({ ends }) => ends.every((end) => live.has(end)))
    .map(({ ends, link }) => ({ link, nodes: [Math.min(...ends), Math.max(...ends)] as const }));
  const failed = [...Map.groupBy(down, ({ link }) => link)].sort(([a], [b]) => a - b);
  const located = failed.map(([link, pairs]) => {
    const ends = [...live].map((place) => {
      const lost = pairs.flatMap(({ nodes: [a, b] }) => (a === place ? b : b === place ? a : []));
      // A log names every path that fails.
      return [place, { down: lost, up: [...live].filter((peer) => peer !== place && !lost.includes(peer)) }] as const;
    });
    return { link, states: locateFaults(new Map(ends)) };
  });
  const nodes = names.map((name, place): NodeState => {
    const list = (...wanted: readonly PortState[]): number[] =>
      located.flatMap(({ link, states }) => (wanted.includes(states.get(place) ?? 'unknown') ? link : []));
    const lost = list('down', 'suspect');
    const badge = !live.has(place) ? 'Not a member' : lost.length > 0 ? `Lost ${linkNames(lost)}` : null;
    return {
      key: name,
      label: name,
      addresses: [],
      mark: null,
      votes: 1,
      votesBefore: null,
      status: live.has(place) ? 'online' : 'offline',
      problem: null,
      linksDown: list('down'),
      linksSuspect: list('suspect'),
      details: `${name}: ${badge ?? 'Member'}`,
      badge,
      attributes: { 'data-testid': `node-${name}`, 'data-state': live.has(place) ? 'member' : 'absent' },
    };
  });
  const numbers = [...new Set([...knownLinks, ...state.linksDown.map(({ link }) => link)])].sort();
  const links = (numbers.length === 0 ? [0] : numbers).map((link): LinkState => ({
    key: `link ${link}`,
    link,
    mark: null,
    priority: null,
    role: 'unknown',
    fault: null,
    subnet: { text: '', detail: '' },
  }));
  // A log names the links that failed. It does not prove that another one worked, unless that is the only one.
  const stateOf = (a: number, b: number, link: number) =>
    down.some((pair) => pair.link === link && pair.nodes.includes(a) && pair.nodes.includes(b) && a !== b)
      ? 'down'
      : links.length === 1
        ? 'up'
        : 'idle';
  return { nodes, links, ports: listPorts(nodes, links, stateOf) };
}
