/** Turns the state of a ring in an incident into what the parts of the topology draw. Pure. */
import type { RingState } from '../../electron/host/api.ts';
import { linkNames, linksToBlame, type BrokenPair } from '../words/member-links.ts';
import type { NodeFacts } from '../ring/node-facts.ts';
import { shortNames } from '../ring/short-names.ts';

export interface PastRing {
  /** In ring order. Their ids are their places, because saved logs may lack the real ones. */
  readonly nodes: readonly NodeFacts[];
  readonly live: ReadonlySet<number>;
  readonly links: readonly number[];
  readonly broken: readonly BrokenPair[];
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
  const broken = [...Map.groupBy(down, ({ nodes }) => nodes.join()).values()].flatMap((same) =>
    same.slice(0, 1).map(({ nodes }) => ({ nodes, links: [...new Set(same.map(({ link }) => link))].sort() })),
  );
  const blamed = linksToBlame([...live], broken);
  const brief = shortNames(names, 11);
  const marks = shortNames(names, 5);
  const nodes = names.map((name, nodeId): NodeFacts => {
    const lost = blamed.get(nodeId) ?? [];
    const isIn = live.has(nodeId);
    const words = !isIn ? 'Not a member' : lost.length > 0 ? `Lost ${linkNames(lost)}` : 'Member';
    return {
      nodeId,
      name,
      shortName: name,
      briefName: brief.get(name) ?? name,
      mark: (marks.get(name) ?? name).slice(-5),
      address: '',
      votes: 1,
      state: isIn ? 'member' : 'absent',
      // Red is for what is wrong now.
      tone: isIn && lost.length === 0 ? 'good' : 'warn',
      label: words,
      words,
      brief: words,
      downSinceMs: null,
      trouble: null,
      links: null,
      latencyUs: null,
      cpu: null,
      memory: null,
      guests: null,
      here: false,
    };
  });
  const links = [...new Set([...knownLinks, ...state.linksDown.map(({ link }) => link)])].sort();
  return { nodes, live, links, broken };
}
