/** The links between members, from the reports of all reachable members. Pure. */
import type { EngineStatus, LinkStatus } from '../../../agent/core/engine/engine.ts';
import type { MemberLink, PeerLink } from '../api.ts';

/** With more peers than this the page gets a summary of the link: 64 nodes have eight thousand links, and the page gets them each second. */
const MAX_PEERS = 6;

type LinkReport = Pick<EngineStatus, 'state' | 'localNode' | 'links'>;

/** By member of the ring, each of its links to the others. An engine that is down reports none. */
export function memberLinks(
  engines: readonly LinkReport[],
  ring: readonly number[],
): ReadonlyMap<number, readonly MemberLink[]> {
  const seen = new Map<number, ReadonlyMap<number, readonly LinkStatus[]>>();
  for (const { state, localNode, links } of engines)
    if (state.kind !== 'down')
      seen.set(
        localNode,
        Map.groupBy(links, ({ peer }) => peer),
      );
  return new Map(
    ring.map((self) => {
      const found = ring
        .filter((peer) => peer !== self)
        .flatMap((peer) => bothEnds(peer, seen.get(self)?.get(peer) ?? [], seen.get(peer)?.get(self) ?? []));
      const byLink = [...Map.groupBy(found, ({ link }) => link)].sort(([a], [b]) => a - b);
      return [self, byLink.map(([link, peers]) => summed(link, peers))];
    }),
  );
}

const RANK: Readonly<Record<LinkStatus['state'], number>> = { up: 0, untested: 1, down: 2 };

/** If the two ends disagree, the worse state counts, because traffic needs both directions. */
function bothEnds(
  peer: number,
  there: readonly LinkStatus[],
  back: readonly LinkStatus[],
): (PeerLink & { readonly link: number })[] {
  const links = new Map(there.map((status) => [status.link, status]));
  for (const status of back) {
    const known = links.get(status.link);
    if (known === undefined || RANK[status.state] > RANK[known.state]) links.set(status.link, status);
  }
  return [...links.values()].map(({ link, state, since, latencyUs, mtu, failures }) => ({
    link,
    peer,
    state,
    since,
    latencyUs,
    mtu,
    failures,
  }));
}

function summed(link: number, all: readonly (PeerLink & { readonly link: number })[]): MemberLink {
  const peers = all.map(({ link: _, ...peer }): PeerLink => peer);
  if (peers.length <= MAX_PEERS) return { link, peers, sum: null };
  const up = peers.filter(({ state }) => state === 'up');
  const times = up.flatMap(({ latencyUs }) => latencyUs ?? []);
  const sizes = up.flatMap(({ mtu }) => mtu ?? []);
  return {
    link,
    peers: peers.filter(({ state }) => state === 'down'),
    sum: {
      peers: peers.length,
      up: up.length,
      latencyUs: times.length === 0 ? null : [Math.min(...times), Math.max(...times)],
      mtu: sizes.length === 0 ? null : Math.min(...sizes),
    },
  };
}
