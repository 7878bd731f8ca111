/** Says in words what is wrong with a cluster. Pure. */
import { findingText } from '../../agent/core/health/finding.ts';
import type { ClusterHealth, ClusterMember, ClusterView, HostView } from '../../electron/host/api.ts';
import { brokenIn, linkNames } from './member-links.ts';
import type { Tone } from './host-words.ts';
import { momentWords } from './time.ts';

export function verdictTone({ level, reset, risks }: ClusterHealth): Tone {
  if (level === 'good') return 'good';
  return reset === null && risks.length === 0 && (level === 'notice' || level === 'degraded') ? 'warn' : 'bad';
}

/** The time that is left to nodes without quorum, as sentences; '' when no watchdog is armed on one. */
export function countdownWords({ members }: ClusterView, hosts: readonly HostView[], nowMs: number): string {
  const times = members.flatMap(({ resetsAtMs }) => resetsAtMs ?? []);
  if (times.length > 0) {
    const leftS = Math.ceil((Math.min(...times) - nowMs) / 1000);
    return leftS > 0 ? `About ${leftS} s left.` : 'The reset is imminent.';
  }
  // This app has not seen these lose their quorum.
  const armed = members.flatMap(({ hostId, name }) => {
    const { connection, report } = hosts.find(({ id }) => id === hostId) ?? {};
    return connection?.kind === 'connected' && report?.watchdog ? [{ name, ...report.watchdog }] : [];
  });
  const [first] = armed;
  if (first === undefined) return '';
  const names = listed(armed.map(({ name }) => name));
  return `${first.by} resets ${names} if quorum is lost for ${first.timeoutS} s. This applies only to nodes that have been quorate at least once since boot.`;
}

/** Nodes named one by one; more are counted. */
const MAX_NAMED = 2;

/** A sentence or two for each trouble: `pve3 went down at 13:02. SSH refused.` */
export function healthProblemWords(cluster: ClusterView, hosts: readonly HostView[]): string {
  const { members, health } = cluster;
  if (health.level === 'unreachable') {
    const lost = hosts.flatMap(({ clusterId, connection }) =>
      clusterId === cluster.id && connection.kind === 'unreachable' ? [connection] : [],
    );
    if (lost.length === 0) return '';
    return lost.every(({ refused }) => refused === true) ? 'SSH connection refused.' : 'SSH is not responding.';
  }
  const down = members.filter(
    (member) => member.down !== null && member.down.role === undefined && member.changing === undefined,
  );
  const deadFiles = members.filter(({ trouble }) => trouble?.part === 'files');
  return [
    ...(down.length > MAX_NAMED ? [`${nameList(down)} are down.`] : joined(down).map(downWords)),
    ...deadFiles
      .slice(0, 1)
      .map(({ trouble }) => `/etc/pve is unavailable on ${nameList(deadFiles)}: ${trouble?.reason}`),
    ...brokenLinkWords(cluster),
    ...members
      .flatMap(({ machineFault, name }) => (machineFault === undefined ? [] : `${name}: ${machineFault}.`))
      .slice(0, MAX_NAMED),
    ...waitingWords(cluster, hosts),
    ...health.risks.slice(0, MAX_NAMED).map(findingText),
  ].join(' ');
}

/** Names the nodes and links that are in trouble, without times and reasons: `pve3 is down.` '' when there are none. */
export function culpritWords(cluster: ClusterView): string {
  const { health, members } = cluster;
  if (health.level === 'unreachable' || health.level === 'split-brain') return '';
  const out = members.filter(
    ({ changing, down, maintenanceMs }) =>
      down !== null && down.role === undefined && changing === undefined && maintenanceMs === null,
  );
  const deadFiles = members.filter(({ trouble }) => trouble?.part === 'files');
  const faulty = members.filter(({ machineFault }) => machineFault !== undefined);
  const apart = out.filter(({ down, trouble }) => down?.ssh === true && trouble?.part !== 'engine');
  const are = (some: readonly ClusterMember[], state: string): string[] =>
    some.length === 0 ? [] : [`${nameList(some)} ${some.length === 1 ? 'is' : 'are'} ${state}.`];
  const ofNodes = [
    ...are(
      out.filter((one) => !apart.includes(one)),
      'down',
    ),
    ...are(apart, 'cut off'),
    ...(deadFiles.length === 0 ? [] : [`/etc/pve is unavailable on ${nameList(deadFiles)}.`]),
  ];
  if (ofNodes.length > 0) return ofNodes.join(' ');
  return [...brokenLinkWords(cluster), ...(faulty.length === 0 ? [] : [`Check ${nameList(faulty)}.`])].join(' ');
}

/** Why guests have not started, in the words of their nodes. */
function waitingWords({ id }: ClusterView, hosts: readonly HostView[]): string[] {
  const waiting = hosts.flatMap(({ clusterId, connection, report }) => {
    const words = report?.guestsWaiting ?? null;
    return clusterId === id && connection.kind === 'connected' && words !== null ? [[report?.hostname, words]] : [];
  });
  return waiting.map(([node, words]) => `${waiting.length > 1 ? `${node}: ` : ''}${words}.`);
}

function brokenLinkWords(cluster: ClusterView): string[] {
  const pairs = brokenIn(cluster);
  const [first] = pairs;
  if (first === undefined) return [];
  const links = [...new Set(pairs.flatMap((pair) => pair.links))].sort((a, b) => a - b);
  const names = linkNames(links);
  const verb = links.length === 1 ? 'is' : 'are';
  const common = first.nodes.filter((node) => pairs.every(({ nodes }) => nodes.includes(node)));
  const nameOf = (id: number): string => cluster.members.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  const where =
    common.length === 2
      ? `between ${common.map(nameOf).join(' and ')}`
      : common.length === 1
        ? `on ${common.map(nameOf).join('')}`
        : `between ${pairs.length} pairs of nodes`;
  return [sentence(`${names} ${verb} down ${where}`)];
}

/** Nodes that went down in the same minute for the same reason, as one. */
function joined(down: readonly ClusterMember[]): readonly Pick<ClusterMember, 'name' | 'down'>[] {
  const sameEvent = ({ down: one }: ClusterMember): string =>
    `${one?.why} ${one?.sinceMs ? momentWords(one.sinceMs) : ''} ${one?.ssh}`;
  return [...Map.groupBy(down, sameEvent).values()].map((group) => ({
    name: nameList(group),
    down: group[0]?.down ?? null,
  }));
}

function downWords({ name, down }: Pick<ClusterMember, 'name' | 'down'>): string {
  if (down === null) return '';
  const what = down.ssh ? 'left the cluster' : 'went down';
  const when = down.sinceMs === null ? `Down: ${name}.` : `${name} ${what} ${momentWords(down.sinceMs)}.`;
  return `${when} ${sentence(down.why)}`;
}

/** `pve1, pve2 and 3 more`. */
export const nameList = (members: readonly ClusterMember[]): string => listed(members.map(({ name }) => name));

function listed(names: readonly string[]): string {
  if (names.length > 3) return `${names.slice(0, 2).join(', ')} and ${names.length - 2} more`;
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** Nodes keep an older corosync.conf, because the newest one cannot work. */
export function rejectedConfWords({ nodes, version, runs, reason, line }: NonNullable<ClusterView['rejectedConf']>): {
  readonly headline: string;
  readonly why: string;
} {
  const where = line === null ? '' : `, line ${line}`;
  return {
    headline: `Version ${version ?? '?'} of corosync.conf cannot be used: ${reason}${where}.`,
    why: `${listed(nodes)} ${nodes.length === 1 ? 'is running' : 'are running'} version ${runs ?? '?'}.`,
  };
}

/** The node to look at, if one explains the trouble. */
export function culprit({ members }: ClusterView): ClusterMember | null {
  const bad = members.filter(
    ({ down, machineFault, trouble }) => down !== null || trouble !== null || machineFault !== undefined,
  );
  return bad.length === 1 ? (bad[0] ?? null) : null;
}

export const sentence = (clause: string): string =>
  `${clause.charAt(0).toUpperCase()}${clause.slice(1)}${/[.!?]$/.test(clause) ? '' : '.'}`;

export const SEVERITY_WORDS = { error: 'error', warning: 'warning', info: 'note' };
