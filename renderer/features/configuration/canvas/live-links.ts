/** The links of a draft that are down on the running cluster. Pure. */
import type { ClusterMember, ClusterView } from '../../../../electron/host/api.ts';
import { readPaths } from '../../diagram/link-evidence.ts';
import type { PathState } from '../../diagram/ports.ts';
import { brokenPairs, describeLinkFault, type BrokenPair } from '../../../shared/words/member-links.ts';
import type { DraftRing } from './draft-ring.ts';

export interface LinkFaults {
  /** The nodes are given by their places in the ring. */
  readonly pairs: readonly BrokenPair[];
  readonly links: readonly { readonly link: number; readonly fault: string }[];
}

/** Nothing is known about a new link, or about the connections of an address that the draft changes. */
export function findLinkFaults(
  { links, nodes }: Pick<DraftRing, 'links' | 'nodes'>,
  members: readonly Pick<ClusterMember, 'addresses' | 'links' | 'nodeId' | 'ports'>[],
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

/** Tells the state of a link between two places of a draft. The paths of a file without a cluster are drawn as they are designed. */
export function readDraftPaths(
  { links, nodes }: Pick<DraftRing, 'links' | 'nodes'>,
  cluster: ClusterView | null,
): (a: number, b: number, link: number) => PathState {
  if (cluster === null) return () => 'up';
  const stateOf = readPaths(cluster);
  const added = links.filter(({ mark }) => mark === 'added').map(({ link }) => link);
  const isNew = (place: number, link: number): boolean =>
    nodes[place]?.mark === 'added' || nodes[place]?.changedLinks.includes(link) === true;
  return (a, b, link) =>
    added.includes(link) || isNew(a, link) || isNew(b, link)
      ? 'planned'
      : stateOf(nodes[a]?.nodeId ?? 0, nodes[b]?.nodeId ?? 0, link);
}
