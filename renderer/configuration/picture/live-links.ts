/** The links of a draft that are down on the running cluster. Pure. */
import type { ClusterMember } from '../../../electron/host/api.ts';
import { brokenPairs, describeLinkFault, type BrokenPair } from '../../words/member-links.ts';
import type { DraftRing } from './draft-ring.ts';

export interface LinkFaults {
  /** The nodes are given by their places in the ring. */
  readonly pairs: readonly BrokenPair[];
  readonly links: readonly { readonly link: number; readonly fault: string }[];
}

/** Nothing is known about a new link, or about the connections of an address that the draft changes. */
export function findLinkFaults(
  { links, nodes }: Pick<DraftRing, 'links' | 'nodes'>,
  members: readonly Pick<ClusterMember, 'links' | 'nodeId'>[],
): LinkFaults {
  const kept = links.filter(({ mark }) => mark === null || mark === 'changed').map(({ link }) => link);
  const placeOf = (id: number): number => nodes.findIndex(({ mark, nodeId }) => nodeId === id && mark !== 'removed');
  const isMoved = (id: number, link: number): boolean => nodes[placeOf(id)]?.changedLinks.includes(link) === true;
  const pairs = brokenPairs(members)
    .map(({ links: down, nodes: [a, b] }): BrokenPair => ({
      nodes: [placeOf(a), placeOf(b)],
      links: down.filter((link) => kept.includes(link) && !isMoved(a, link) && !isMoved(b, link)),
    }))
    .filter((pair) => pair.links.length > 0 && !pair.nodes.includes(-1));
  const faults = kept.flatMap((link) => {
    const fault = pairs.some((pair) => pair.links.includes(link)) ? describeLinkFault(members, link) : null;
    return fault === null ? [] : { link, fault };
  });
  return { pairs, links: faults };
}
