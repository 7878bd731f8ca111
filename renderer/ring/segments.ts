/** Divides the line of each link into the paths between its nodes. Nodes are given by their places on the ring. Pure. */
import { wholeBreaks, type BrokenPair } from '../words/member-links.ts';
import { byPreference } from './link-roles.ts';
import type { LinkState, NodeState } from './parts.ts';

/** `idle`: nothing says that it works. `planned`: it does not exist yet. */
export type PathState = 'up' | 'down' | 'idle' | 'planned';

export interface Segment {
  readonly link: number;
  readonly from: number;
  readonly to: number;
  /** `active`: it is up, and carries the traffic. */
  readonly state: PathState | 'active';
  /** Its ends are no neighbors on the ring. */
  readonly isChord: boolean;
}

/** More broken paths than this would hide the diagram. The matrix of a link has all of them. */
const MAX_BROKEN_CHORDS = 16;

/** The pairs that connect the separate runs of a partition. The widest gap needs none. */
function listBridges(places: readonly number[], count: number): (readonly [number, number])[] {
  const gaps = places
    .map((from, index) => [from, places[(index + 1) % places.length] ?? from] as const)
    .map(([from, to]) => ({ pair: [from, to] as const, width: (to - from + count) % count }))
    .filter(({ width }) => width > 1);
  return gaps
    .toSorted((a, b) => a.width - b.width)
    .slice(0, -1)
    .map(({ pair }) => pair);
}

/** `stateOf` tells the state of a link between two running nodes. `broken` has all pairs for which that is `down`. */
export function listSegments(
  nodes: readonly Pick<NodeState, 'mark' | 'partition' | 'status'>[],
  links: readonly Pick<LinkState, 'fault' | 'link' | 'priority' | 'role'>[],
  stateOf: (a: number, b: number, link: number) => PathState,
  broken: readonly BrokenPair[],
): Segment[] {
  const count = nodes.length;
  const running = nodes.flatMap(({ mark, status }, place) =>
    mark === 'removed' || status === 'offline' || status === 'failed' ? [] : place,
  );
  const isRunning = new Set(running);
  const preferred = links.filter(({ fault }) => fault !== 'failed').toSorted(byPreference);
  const describe = (from: number, to: number, isChord: boolean): Segment[] => {
    const areUp = isRunning.has(from) && isRunning.has(to);
    const isJoining = nodes[from]?.status === 'joining' || nodes[to]?.status === 'joining';
    return links.map(({ fault, link, role }) => {
      const state = !areUp ? 'idle' : isJoining ? 'planned' : fault === 'failed' ? 'down' : stateOf(from, to, link);
      const isChosen = (): boolean => preferred.find((other) => stateOf(from, to, other.link) === 'up')?.link === link;
      const isUsed = state === 'up' && (role === 'active' || (role === 'partly active' && isChosen()));
      return { link, from, to, isChord, state: isUsed ? 'active' : state };
    });
  };
  const ring = nodes.flatMap((_, place) => describe(place, (place + 1) % count, false));
  const bridges = [...Map.groupBy(running, (place) => nodes[place]?.partition?.index).values()]
    .flatMap((places) => listBridges(places, count))
    .flatMap(([from, to]) => describe(from, to, true))
    .filter(({ state }) => state !== 'idle');

  // A link that is down between one node and all others needs only one broken path at that node.
  const whole = wholeBreaks(running, broken);
  const drawn = [...ring, ...bridges].filter(({ state }) => state === 'down');
  const isAt = ({ from, to }: Segment, place: number): boolean => from === place || to === place;
  const cuts: Segment[] = [];
  for (const {
    nodes: [from, to],
    links: down,
  } of broken) {
    if (cuts.length >= MAX_BROKEN_CHORDS) break;
    if (!isRunning.has(from) || !isRunning.has(to)) continue;
    for (const link of down) {
      const own = [...drawn, ...cuts].filter((segment) => segment.link === link);
      const isTold = [from, to].some(
        (end) => whole.get(end)?.includes(link) && own.some((segment) => isAt(segment, end)),
      );
      if (!isTold && !own.some((segment) => isAt(segment, from) && isAt(segment, to)))
        cuts.push({ link, from, to, state: 'down', isChord: true });
    }
  }
  return [...ring, ...bridges, ...cuts];
}
