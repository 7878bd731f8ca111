/** Applies the link faults of a running cluster to a draft. A link without a report is not down. */
import type { ConfFacts, KnownRing } from '../facts.ts';
import { linksOf, model } from '../model.ts';
import { parse, type ConfDocument } from '../syntax.ts';

interface DownLink {
  readonly link: number;
  /** The lower node id first. */
  readonly nodes: readonly [number, number];
}

/** The links to an offline node are left out: that is a fault of the node. */
export function findDownLinks(ring: KnownRing | undefined): DownLink[] {
  if (ring === undefined) return [];
  const online = new Set(ring.members.flatMap(({ nodeId, state }) => (state === 'member' ? nodeId : [])));
  const found: DownLink[] = [];
  const add = (link: number, from: number, { peer, state }: { peer: number; state: string }): void => {
    if (state === 'down' && online.has(from) && online.has(peer))
      found.push({ link, nodes: [Math.min(from, peer), Math.max(from, peer)] });
  };
  for (const report of ring.links ?? []) add(report.link, ring.localNode, report);
  for (const { links = [], nodeId } of ring.members)
    for (const { link, peers } of links) for (const report of peers) add(link, nodeId, report);
  return found;
}

interface LinkState {
  /** The number of links that work between the worst connected nodes. */
  readonly working: number;
  /** The links that the draft keeps although they are down. */
  readonly down: readonly number[];
  /** The links that the draft adds, and those that are down and get new addresses. */
  readonly untested: readonly number[];
}

const mapAddresses = (document: ConfDocument): Map<string, string> =>
  new Map(
    model(document).nodelist.flatMap(({ addresses, nodeId }) =>
      addresses.map(({ address, link }) => [`${nodeId} ${link}`, address]),
    ),
  );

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
  const listed = new Set(model(draft).nodelist.map(({ nodeId }) => nodeId));
  const faults = findDownLinks(ring).filter(
    ({ link, nodes }) => links.includes(link) && nodes.every((id) => listed.has(id)),
  );
  if (faults.length === 0) return { working: links.length, down: [], untested: added };
  const old = mapAddresses(before);
  const next = mapAddresses(draft);
  const isKept = ({ link, nodes }: DownLink): boolean =>
    nodes.every((id) => old.get(`${id} ${link}`) === next.get(`${id} ${link}`));
  const kept = faults.filter(isKept);
  const down = links.filter((link) => kept.some((fault) => fault.link === link));
  const moved = (link: number): boolean => !down.includes(link) && faults.some((fault) => fault.link === link);
  let working = links.length;
  const broken = new Set(kept.map(({ link, nodes }) => `${nodes.join()} ${link}`));
  for (const nodes of new Map(kept.map((fault) => [fault.nodes.join(), fault.nodes])).values()) {
    const works = (link: number): boolean => !broken.has(`${nodes.join()} ${link}`) && isKept({ link, nodes });
    working = Math.min(working, links.filter(works).length);
  }
  return { working, down, untested: links.filter((link) => added.includes(link) || moved(link)) };
}
