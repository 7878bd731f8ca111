/** The facts about a node that cards, rows and marks show. Pure. */
import { NODE_STATES } from '../../../agent/core/health/cluster/node-state.ts';
import { matchesSearch } from '../../../agent/core/search-text.ts';
import { capitalize, toSentence } from '../../../agent/core/typography.ts';
import type { ClusterMember, ClusterView, LinkStatus, ShownReport } from '../../../electron/host/api.ts';
import type { Tone } from '../../shared/words/host-words.ts';
import { linkNames, listLinks, type BrokenPair } from '../../shared/words/member-links.ts';
import { describeStatus } from '../../shared/words/node-status.ts';
import { namesOnCards } from './short-names.ts';

/** Only plain values, so that two can be compared: what has not changed is not drawn again. */
export interface NodeFacts {
  readonly nodeId: number;
  readonly name: string;
  /** For a wide mark. */
  readonly briefName: string;
  /** For a mark: a few characters. */
  readonly mark: string;
  readonly address: string;
  readonly votes: number;
  readonly state: ClusterMember['state'];
  readonly tone: Tone;
  /** One or two words. */
  readonly label: string;
  /** A sentence. For a node that is out it follows `Offline for 2 min.` */
  readonly words: string;
  /** The same for a card, which leaves the reason to the details of the node. */
  readonly brief: string;
  /** When the node left the cluster, or its standby began before that; null when it is not out, or the time is unknown. */
  readonly downSinceMs: number | null;
  /** It is off on purpose. */
  readonly isOff: boolean;
  readonly isFenced: boolean;
  readonly trouble: 'engine' | 'files' | null;
  /** Links of it that are down, in words; null while all work. */
  readonly links: string | null;
  /** Microseconds, from the node that the view comes from. */
  readonly latencyUs: number | null;
  /** From 0 to 1. */
  readonly cpu: number | null;
  readonly memory: number | null;
  readonly guests: number | null;
  /** The view comes from this node. */
  readonly here: boolean;
}

/** `reportOf`: what the node on this host says of itself now; null while it cannot be reached. */
export function nodeFacts(
  cluster: ClusterView,
  broken: readonly BrokenPair[],
  reportOf: (hostId: string | null) => ShownReport | null,
): NodeFacts[] {
  const cardNames = namesOnCards(cluster.members.map(({ name }) => name));
  const latencies = fastest(cluster.links);
  /** Says "Link 1 is down" only of the port that is faulty, and "Link 1 to pve2 is down" while either end may be. */
  const describeLinks = (member: ClusterMember): string | null => {
    const isDown = (links: readonly number[], towards = ''): string =>
      toSentence(`${linkNames(links)}${towards} ${links.length === 1 ? 'is' : 'are'} down`);
    const down = listLinks(member, 'down');
    if (down.length > 0) return isDown(down);
    const suspect = listLinks(member, 'suspect');
    if (suspect.length === 0) return null;
    const peers = cluster.members.filter((peer) =>
      broken.some(
        (pair) =>
          peer !== member &&
          [member.nodeId, peer.nodeId].every((end) => pair.nodes.includes(end)) &&
          pair.links.some((link) => suspect.includes(link)),
      ),
    );
    return isDown(suspect, ` to ${peers.length === 1 ? peers[0]?.name : `${peers.length || 'other'} nodes`}`);
  };
  return cluster.members.map((member) => {
    const { nodeId, name, votes, state, addresses, guests, trouble, status, hostId } = member;
    const { load = null } = reportOf(hostId) ?? {};
    const links = listLinks(member, 'down', 'suspect');
    return {
      nodeId,
      ...cardNames(name),
      votes,
      state,
      guests,
      address: addresses[0]?.address ?? '',
      ...stateOf(member, cluster, describeLinks(member)),
      downSinceMs: status.sinceMs === undefined ? null : (member.maintenanceMs ?? status.sinceMs),
      isOff: status.state === 'off',
      isFenced: status.state === 'fenced',
      trouble: trouble?.part ?? null,
      links: links.length === 0 ? null : linkNames(links),
      latencyUs: latencies.get(nodeId) ?? null,
      cpu: load === null ? null : Math.round(load.cpu * 100) / 100,
      memory: load === null ? null : Math.round((load.memoryUsed / load.memoryTotal) * 100) / 100,
      here: hostId !== null && hostId === cluster.reportedBy,
    };
  });
}

function fastest(links: readonly LinkStatus[]): Map<number, number> {
  const found = new Map<number, number>();
  for (const { peer, connected, latencyUs } of links) {
    if (connected && latencyUs !== null) found.set(peer, Math.min(latencyUs, found.get(peer) ?? Infinity));
  }
  return found;
}

/** The label is the state of the node. The tone and the words are those of its most important fact. */
function stateOf(
  { changing, findings, trouble, machineFault, runningVersion, status }: ClusterMember,
  { configVersion }: ClusterView,
  linkFault: string | null,
): Pick<NodeFacts, 'tone' | 'label' | 'words' | 'brief'> {
  const { tone: own, words: label } = describeStatus(status);
  const fact = (tone: Tone, words: string, brief = words) => ({ tone, label, words, brief });
  const phrase = capitalize(NODE_STATES[status.state].phrase);
  if (status.state === 'changing' && changing !== undefined) return fact(own, toSentence(changing));
  if (status.state === 'off') return fact(own, status.why ?? 'The node is off on purpose.', status.why ?? phrase);
  if (status.why !== undefined) return fact(own, status.why, toSentence(label));
  if (trouble !== null) return fact('bad', '/etc/pve is not working.');
  if (runningVersion !== null && runningVersion !== configVersion) {
    const words = `This node is running configuration version ${runningVersion}. The other nodes are running version ${configVersion}.`;
    return fact('warn', words, `Configuration ${runningVersion}, not ${configVersion}`);
  }
  if (linkFault !== null) return fact('warn', linkFault);
  if (machineFault !== undefined) return fact('warn', toSentence(machineFault), findings?.[0]?.lead);
  return fact(own, phrase);
}

/** The new facts, but the former object where nothing has changed, so that Vue leaves its component alone. */
export function keepSame(former: readonly NodeFacts[], fresh: readonly NodeFacts[]): readonly NodeFacts[] {
  const known = new Map(former.map((one) => [one.nodeId, one]));
  return fresh.map((one) => {
    const before = known.get(one.nodeId);
    return before !== undefined && isSame(before, one) ? before : one;
  });
}

const isSame = (a: NodeFacts, b: NodeFacts): boolean =>
  (Object.keys(b) as (keyof NodeFacts)[]).every((key) => a[key] === b[key]);

const RANK: Readonly<Record<Tone, number>> = { bad: 0, warn: 1, accent: 2, quiet: 2, good: 2 };
const collator = new Intl.Collator(undefined, { numeric: true });

export type SortKey = 'state' | 'name' | 'latencyUs' | 'cpu' | 'memory' | 'guests';

/** Sorted by `key`; by `state` problems come first. Unknown values come last, and equal ones are sorted by name. */
export function sorted(nodes: readonly NodeFacts[], key: SortKey, descending: boolean): NodeFacts[] {
  const turn = descending ? -1 : 1;
  const byName = (a: NodeFacts, b: NodeFacts): number => collator.compare(a.name, b.name);
  return nodes.toSorted((a, b) => {
    if (key === 'name') return turn * byName(a, b);
    const [one, other] = key === 'state' ? [RANK[a.tone], RANK[b.tone]] : [a[key], b[key]];
    if (one === null || other === null) return Number(one === null) - Number(other === null) || byName(a, b);
    return turn * (one - other) || byName(a, b);
  });
}

/** All words of the search must occur in the name, the address or the state. */
export function matching(nodes: readonly NodeFacts[], search: string): readonly NodeFacts[] {
  return nodes.filter(({ name, address, label, words }) =>
    matchesSearch(`${name} ${address} ${label} ${words}`, search),
  );
}
