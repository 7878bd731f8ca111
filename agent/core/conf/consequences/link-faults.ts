/** Applies the link faults of a running cluster to a draft. A link without a report is not down. */
import type { ConfFacts, KnownRing } from '../facts.ts';
import { linksOf, model } from '../model.ts';
import { perDocument } from '../remembered.ts';
import { parse, type ConfDocument } from '../syntax.ts';

/** Sets of links are bit masks here: one dead switch breaks 496 pairs of 32 nodes, and the editor checks them at each keystroke. */
interface BrokenPair {
  readonly from: number;
  readonly to: number;
  readonly down: number;
}

const bitOf = (link: number): number => (link < 31 ? 1 << link : 0);

/** The links to an offline node are left out: that is a fault of the node. */
const findBrokenPairs = perDocument((ring: KnownRing): BrokenPair[] => {
  const online = new Set(ring.members.flatMap(({ nodeId, state }) => (state === 'member' ? nodeId : [])));
  const pairs = new Map<string, BrokenPair>();
  const add = (link: number, reporter: number, { peer, state }: { peer: number; state: string }): void => {
    if (state !== 'down' || !online.has(reporter) || !online.has(peer)) return;
    const from = Math.min(reporter, peer);
    const to = Math.max(reporter, peer);
    const key = `${from} ${to}`;
    pairs.set(key, { from, to, down: (pairs.get(key)?.down ?? 0) | bitOf(link) });
  };
  for (const report of ring.links ?? []) add(report.link, ring.localNode, report);
  for (const { links = [], nodeId } of ring.members)
    for (const { link, peers } of links) for (const report of peers) add(link, nodeId, report);
  return [...pairs.values()];
});

export const isLinkDown = (ring: KnownRing, a: number, b: number, link: number): boolean =>
  findBrokenPairs(ring).some(
    ({ down, from, to }) => from === Math.min(a, b) && to === Math.max(a, b) && (down & bitOf(link)) !== 0,
  );

interface LinkState {
  /** The number of links that work between the worst connected nodes. */
  readonly working: number;
  /** The links that the draft keeps although they are down. */
  readonly down: readonly number[];
  /** The links that the draft adds, and those that are down and get new addresses. */
  readonly untested: readonly number[];
}

/** By node id, the links on which the draft keeps the node's address. */
function findKeptLinks(before: ConfDocument, draft: ConfDocument): Map<number | null, number> {
  const old = new Map(model(before).nodelist.map(({ addresses, nodeId }) => [nodeId, addresses]));
  return new Map(
    model(draft).nodelist.map(({ addresses, nodeId }) => {
      const kept = addresses.filter(({ address, link }) =>
        old.get(nodeId)?.some((was) => was.link === link && was.address === address),
      );
      return [nodeId, kept.reduce((mask, { link }) => mask | bitOf(link), 0)];
    }),
  );
}

/** `links`: those of the draft that reach every node. */
export function applyLinkFaults(
  draft: ConfDocument,
  links: readonly number[],
  { ring, running }: ConfFacts,
): LinkState {
  if (running === null) return { working: links.length, down: [], untested: [] };
  const before = parse(running);
  const existing = linksOf(before);
  // Without a nodelist the links are the interface sections, whose state is not known.
  const added = existing.length === 0 ? [] : links.filter((link) => !existing.includes(link));
  const pairs = ring === undefined ? [] : findBrokenPairs(ring);
  if (pairs.length === 0) return { working: links.length, down: [], untested: added };
  const select = (mask: number): number[] => links.filter((link) => (mask & bitOf(link)) !== 0);
  const keptByNode = findKeptLinks(before, draft);
  let working = links.length;
  let stillDown = 0;
  let wasDown = 0;
  for (const { down, from, to } of pairs) {
    if (!keptByNode.has(from) || !keptByNode.has(to)) continue;
    const kept = (keptByNode.get(from) ?? 0) & (keptByNode.get(to) ?? 0);
    wasDown |= down;
    stillDown |= down & kept;
    // Next to a link that is down, one with new addresses does not count before it has connected.
    if (select(down & kept).length > 0) working = Math.min(working, select(kept & ~down).length);
  }
  const moved = select(wasDown & ~stillDown);
  return {
    working,
    down: select(stillDown),
    untested: links.filter((link) => added.includes(link) || moved.includes(link)),
  };
}
