/** The facts about a node that cards, rows and marks show. Pure. */
import type { ClusterMember, ClusterView, LinkStatus, MemberDown, ShownReport } from '../../electron/host/api.ts';
import type { Tone } from '../words/host-words.ts';
import { linkNames, linksToBlame, wholeBreaks, type BrokenPair } from '../words/member-links.ts';
import { namesOnCards } from './short-names.ts';
import { sentence } from '../words/health-words.ts';
import { standbyWords } from '../words/standby-words.ts';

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
  /** A sentence. For a node that is down it follows `Down for 2 min.` */
  readonly words: string;
  /** The same for a card, which leaves the reason to the details of the node. */
  readonly brief: string;
  /** When the node went down, or its standby began before that; null when it is not down, or the time is unknown. */
  readonly downSinceMs: number | null;
  /** It is off on purpose. */
  readonly isOff: boolean;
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
  const ring = cluster.members.filter(({ state }) => state === 'member').map(({ nodeId }) => nodeId);
  const blamed = linksToBlame(ring, broken);
  const whole = wholeBreaks(ring, broken);
  /** Says "Link 1 to pve2 is down" while the link still reaches other nodes, and "Link 1 is down" only when it reaches none. */
  const describeLinks = (nodeId: number, links: readonly number[]): string | null => {
    if (links.length === 0) return null;
    const peers = cluster.members.filter((peer) =>
      broken.some(
        (pair) =>
          peer.nodeId !== nodeId &&
          [nodeId, peer.nodeId].every((end) => pair.nodes.includes(end)) &&
          pair.links.some((link) => links.includes(link)),
      ),
    );
    const isWhole = links.every((link) => whole.get(nodeId)?.includes(link));
    const towards = isWhole ? '' : ` to ${peers.length === 1 ? peers[0]?.name : `${peers.length} nodes`}`;
    return sentence(`${linkNames(links)}${towards} ${links.length === 1 ? 'is' : 'are'} down`);
  };
  return cluster.members.map((member) => {
    const { nodeId, name, votes, state, addresses, guests, trouble, down, hostId } = member;
    const { load = null } = reportOf(hostId) ?? {};
    const links = blamed.get(nodeId) ?? [];
    return {
      nodeId,
      ...cardNames(name),
      votes,
      state,
      guests,
      address: addresses[0]?.address ?? '',
      ...stateOf(member, cluster, describeLinks(nodeId, links)),
      downSinceMs:
        down === null || down.role === 'unknown' || member.offMark?.isOff
          ? null
          : (member.maintenanceMs ?? down.sinceMs),
      isOff: member.offMark?.isOff === true,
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

const ROLE_LABELS = {
  wiped: 'Not configured',
  standalone: 'Standalone',
  'other-cluster': 'Other cluster',
  unknown: 'Unknown',
};

/** `Cut off`: the node runs, but the other nodes cannot reach it. */
function describeDown({ role, ssh }: MemberDown, trouble: ClusterMember['trouble']): readonly [Tone, string] {
  if (role !== undefined) return [role === 'unknown' ? 'quiet' : 'bad', ROLE_LABELS[role]];
  return ['bad', !ssh ? 'Down' : trouble?.part === 'engine' ? 'Engine down' : 'Cut off'];
}

/** The most important fact about a node. */
function stateOf(
  { changing, down, trouble, machineFault, runningVersion, maintenanceMs, offMark }: ClusterMember,
  cluster: ClusterView,
  linkFault: string | null,
): Pick<NodeFacts, 'tone' | 'label' | 'words' | 'brief'> {
  const { configVersion, reportedBy } = cluster;
  const standby = standbyWords(cluster);
  const fact = (tone: Tone, label: string, words: string, brief = words) => ({ tone, label, words, brief });
  // Without any connection the last known state says nothing about a node.
  if (reportedBy === null && down === null)
    return fact('quiet', 'Unknown', 'The node is not responding.', 'Not responding');
  // The app is changing this node now, for instance while it joins. That it is away is no fault.
  if (changing !== undefined && (down !== null || trouble !== null))
    return fact('quiet', 'Changing', sentence(changing));
  if (offMark?.isOff) return fact('quiet', 'Off', 'The node is off on purpose.', 'Off on purpose');
  if (down !== null) {
    const [tone, label] = maintenanceMs === null ? describeDown(down, trouble) : (['quiet', standby.label] as const);
    return fact(tone, label, sentence(down.why), sentence(label));
  }
  if (trouble !== null) {
    return trouble.part === 'files'
      ? fact('bad', '/etc/pve down', '/etc/pve is not working.')
      : fact('bad', 'Engine down', 'The engine is down.');
  }
  if (runningVersion !== null && runningVersion !== configVersion) {
    const words = `This node is running configuration version ${runningVersion}. The other nodes are running version ${configVersion}.`;
    return fact('warn', 'Version mismatch', words, `Configuration ${runningVersion}, not ${configVersion}`);
  }
  if (linkFault !== null) return fact('warn', 'Link down', linkFault);
  if (machineFault !== undefined)
    return fact('warn', 'Attention', sentence(machineFault), sentence(causeIn(machineFault)));
  if (maintenanceMs !== null) return fact('quiet', standby.label, `In ${standby.name}`);
  return fact('good', 'Online', 'Online');
}

/** Cuts the details and the step that helps, because a card has no room for them. */
const causeIn = (why: string): string => why.replace(/[:;] .*$/s, '');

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
  const wanted = search.toLowerCase().split(/\s+/).filter(Boolean);
  return wanted.length === 0
    ? nodes
    : nodes.filter(({ name, address, label, words }) => {
        const text = `${name} ${address} ${label} ${words}`.toLowerCase();
        return wanted.every((word) => text.includes(word));
      });
}

/** The badge beside the name of a node. */
export function ringStateOf(
  { down, maintenanceMs, offMark, state, trouble }: ClusterMember,
  cluster: ClusterView,
): { tone: Tone; words: string } {
  if (offMark?.isOff) return { tone: 'quiet', words: 'Off' };
  if (maintenanceMs !== null) return { tone: 'quiet', words: standbyWords(cluster).label };
  if (down !== null) {
    const [tone, words] = describeDown(down, trouble);
    return { tone, words };
  }
  return { tone: state === 'member' ? 'good' : 'quiet', words: state === 'member' ? 'Online' : 'Offline' };
}
