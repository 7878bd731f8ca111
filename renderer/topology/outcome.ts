/** Says what would happen if nodes or a network failed now. Pure. */
import { partAfter } from '../../agent/quorum/part-after.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import { count } from '../words/time.ts';
import type { BrokenPair } from '../words/member-links.ts';

export interface Failure {
  readonly nodeIds: readonly number[];
  /** A link that fails everywhere; null for none. */
  readonly link: number | null;
}

export interface Outcome {
  /** This describes the part that goes on, or else the largest one. */
  readonly votes: number;
  readonly quorate: boolean;
  /** A sentence for each thing that stops. */
  readonly stops: readonly string[];
}

interface Survival {
  readonly text: string;
  /** `quorum only`: HA may not recover what the node ran. */
  readonly answer: 'yes' | 'no' | 'quorum only';
}

/** The rows of "Survives losing". There are none while the state is old or has no quorum. */
export function survivals(cluster: ClusterView, broken: readonly BrokenPair[]): Survival[] {
  const { asOfMs, health, members, quorum } = cluster;
  if (!quorum.quorate || quorum.quorum === 0 || health.level === 'split-brain' || asOfMs !== null || members.length < 2)
    return [];
  const { haGaps, survives } = health;
  const links = linksOf(cluster, null);
  const isWhole = members.every(({ down }) => down === null);
  const nodes = survives > 1 ? `Any ${survives} nodes, one at a time` : isWhole ? 'Any one node' : 'One more node';
  return [
    { text: nodes, answer: survives === 0 ? 'no' : haGaps.length > 0 ? 'quorum only' : 'yes' },
    ...links.map((link): Survival => ({
      text: links.length === 1 ? 'The only link' : `Link ${link}`,
      answer: isTolerated(outcomeOf(cluster, broken, { nodeIds: [], link })) ? 'yes' : 'no',
    })),
  ];
}

/** A node that is cut off loses quorum, and may be fenced. */
const isTolerated = ({ quorate, stops }: Outcome): boolean => quorate && stops.length === 0;

export function outcomeOf(cluster: ClusterView, broken: readonly BrokenPair[], { nodeIds, link }: Failure): Outcome {
  const { facts, health, members } = cluster;
  const ring = members.filter(({ state, down }) => state === 'member' && down === null);
  const links = linksOf(cluster, link);
  const isJoined = (a: number, b: number): boolean => {
    const down = broken.find(({ nodes: pair }) => pair.includes(a) && pair.includes(b))?.links ?? [];
    return links.some((one) => !down.includes(one) && !failsWith(cluster, one, link, [a, b]));
  };
  const left = partAfter(ring, facts.quorum, facts.deciding, {
    gone: nodeIds,
    isJoined,
  });
  const { quorate, votes } = left;
  const lost = members.filter(({ nodeId }) => nodeIds.includes(nodeId));
  const guests = lost.reduce((sum, one) => sum + (one.guests ?? 0), 0);
  const hasFiles = cluster.capabilities.shareFiles;
  const cut = ring.filter(({ nodeId }) => !nodeIds.includes(nodeId)).length - left.nodeIds.length;
  const stops = [
    ...(guests > 0 ? [`${count(guests, 'guest')} on ${lost.length === 1 ? 'this node' : 'these nodes'}.`] : []),
    ...(quorate && lost.length > 0
      ? health.haGaps.slice(0, 1).map(({ message }) => `HA may also be affected: ${message}`)
      : []),
    ...(quorate && cut > 0
      ? [`Configuration changes on ${count(cut, 'node')} isolated from the rest of the cluster.`]
      : []),
    ...(quorate
      ? []
      : [hasFiles ? 'Changing files in /etc/pve, and starting or migrating guests.' : 'Services that require quorum.']),
  ];
  return { votes, quorate, stops };
}

/** Two links over one interface, and so over one cable, fail together. Without a report of the node that is not known. */
function failsWith({ members }: ClusterView, one: number, failed: number | null, nodes: readonly number[]): boolean {
  return members.some(({ addresses, nodeId }) => {
    const on = (link: number | null): string | undefined => addresses.find((each) => each.link === link)?.interface;
    return nodes.includes(nodeId) && on(failed) !== undefined && on(one) === on(failed);
  });
}

/** The links that remain when one fails. */
const linksOf = ({ members }: ClusterView, without: number | null): number[] =>
  [...new Set(members.flatMap(({ addresses }) => addresses.map(({ link }) => link)))].filter((one) => one !== without);
