/** The links of a draft that are down on the running cluster. Pure. */
import type { ClusterMember } from '../../../electron/host/api.ts';
import { brokenPairs, describeLinkFault, type BrokenPair } from '../../words/member-links.ts';
import type { DraftRing } from './draft-ring.ts';

export interface LinkFaults {
  /** The nodes are given by their places in the ring. */
  readonly pairs: readonly BrokenPair[];
  readonly links: readonly { readonly link: number; readonly fault: string }[];
}

/** Nothing is known about a link that the draft changes. */
export function findLinkFaults(
  { links, nodes }: Pick<DraftRing, 'links' | 'nodes'>,
  members: readonly Pick<ClusterMember, 'links' | 'nodeId'>[],
): LinkFaults {
  const unchanged = links.filter(({ mark }) => mark === null).map(({ link }) => link);
  const placeOf = (id: number): number => nodes.findIndex(({ mark, nodeId }) => nodeId === id && mark !== 'removed');
  const pairs = brokenPairs(members)
    .map(({ links: down, nodes: [a, b] }): BrokenPair => ({
      nodes: [placeOf(a), placeOf(b)],
      links: down.filter((link) => unchanged.includes(link)),
    }))
    .filter((pair) => pair.links.length > 0 && !pair.nodes.includes(-1));
  const faults = unchanged.flatMap((link) => {
    const fault = pairs.some((pair) => pair.links.includes(link)) ? describeLinkFault(members, link) : null;
    return fault === null ? [] : { link, fault };
  });
  return { pairs, links: faults };
}
