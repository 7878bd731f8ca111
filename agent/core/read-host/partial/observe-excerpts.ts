/** Turns reports and pasted status output into the observations of their hosts, and lists what it has not used. Pure. */
import { listed } from '../../conf/named-node.ts';
import { versionOf } from '../../conf/read-model.ts';
import { isExample } from '../../health/observation/configured-cluster.ts';
import { isStandInId, STAND_IN_ID, UNNAMED_NODE } from '../../health/observation/partial-facts.ts';
import type { PrintedTrouble } from '../../health/observation/printed-trouble.ts';
import type { Excerpt } from '../../intake/reports.ts';
import type { ToolOutput } from '../../intake/tool-outputs.ts';
import { err, ok, type Result } from '../../result.ts';
import { listLastState } from './manager-status.ts';
import { dateOf, findMemberships, timeOf, type Memberships, type PlacedHost } from './memberships.ts';
import { observeHost, type Cluster } from './observe-host.ts';
import { findDevices, lastTextOf, outputsOf } from './report-answers.ts';
import { isOfCluster, listSentHosts, type SentConf } from './sent-hosts.ts';
import { findLocalId, findNode, groupByCluster, listNodes, readConf, readHost, withNamedNodes } from './sent-nodes.ts';
import type { ReadHost } from './sent-nodes.ts';
import { listSentTrouble, listUnplacedTrouble } from './sent-trouble.ts';
import type { ShownObservation } from './shown-facts.ts';

interface PartialHost {
  readonly name: string;
  readonly observation: ShownObservation;
  /** The text for the editor. It may be a fragment, or a copy whose node is unknown. */
  readonly conf: string | null;
}

export interface PartialCapture {
  readonly hosts: readonly PartialHost[];
  /** The time of the last output, as its node has printed it. */
  readonly date: string | null;
  /** Sentences on what was not used, or only in part. */
  readonly notes: readonly string[];
}

const MAX_HOSTS = 64;
const MAX_NODES = 256;
const MAX_OUTPUTS = 1_000;
const MAX_UNUSED = 200;
/** A file for 256 nodes with eight links is smaller. A damaged one is parsed many times. */
const MAX_CONF_LENGTH = 128 * 1024;
export const UNNAMED_CLUSTER = 'Unnamed cluster';

const newestOf = (confs: readonly SentConf[]): SentConf | undefined =>
  confs
    .toSorted(
      (a, b) => Number(b.isFragment) - Number(a.isFragment) || (versionOf(a.text) ?? 0) - (versionOf(b.text) ?? 0),
    )
    .at(-1);

function describeCluster(hosts: readonly ReadHost[], free: readonly SentConf[], firstId: number): Cluster {
  const ownName = hosts.find(({ clusterName }) => clusterName !== null)?.clusterName ?? null;
  const fitting = free.filter(
    ({ text }) => ownName === null || (readConf(text).totem.clusterName ?? ownName) === ownName,
  );
  const file = newestOf([...hosts.flatMap(({ confs }) => confs), ...fitting]);
  const running = hosts.find(({ cmap }) => cmap.size > 0)?.conf;
  const conf = running ?? (file === undefined ? null : readConf(file.text));
  const name = ownName ?? conf?.totem.clusterName ?? UNNAMED_CLUSTER;
  const nodes = listNodes(conf, hosts);
  const isWhole = Boolean(conf?.nodelist.length) && file?.isFragment !== true;
  return { hosts, name, file, conf, nodes: isWhole ? nodes : withNamedNodes(nodes, hosts, firstId) };
}

const tellsState = ({ outputs, quorumText, roster, stopped }: ReadHost): boolean =>
  (quorumText !== '' || roster !== null || stopped.length > 0 || outputs.some(({ troubles }) => troubles.length > 0)) &&
  !outputs.some(({ kind }) => kind === 'standalone');

/** Without the file, a single node on a loopback address may as well have a wrong line in /etc/hosts. */
const runsExample = ({ conf, nodes }: Cluster): boolean => conf !== null && isExample(nodes);

/** Finds the node of each host, and joins the hosts of one node. The status of HA is the same on all members, so any of them may carry it. */
function placeHosts(cluster: Cluster): { placed: PlacedHost[]; rest: ReadHost[] } {
  const { hosts, nodes } = cluster;
  const [alone] = nodes.filter(({ name }) => name === UNNAMED_NODE);
  const findOwn = (host: ReadHost): number | undefined => {
    const nodeId = findLocalId(host, nodes) ?? (hosts.length === 1 ? alone?.nodeId : undefined);
    // A name alone makes no host a node of a cluster.
    const isNode = nodeId !== undefined && (!isStandInId(nodeId) || tellsState(host) || nodes.length > 1);
    return isNode && nodes.some((node) => node.nodeId === nodeId) ? nodeId : undefined;
  };
  const known = new Map(hosts.map((host) => [host, findOwn(host)]));
  const findProxy = ({ roster, stopped: own }: ReadHost): number | undefined => {
    if (roster === null || own.length > 0) return undefined;
    const isIn = (nodeId: number | undefined): boolean =>
      roster.nodes.some((entry) => entry.isMember === true && findNode(nodes, entry)?.nodeId === nodeId);
    const agreeing = hosts.filter(({ tool }) => tool !== null && tool.quorate === (roster.isQuorate ?? true));
    const speaker = findNode(nodes, { name: roster.speaker ?? '' })?.nodeId;
    const isUnnamed = nodes.some(({ name }) => name === null) || roster.speaker === null;
    const unknown = roster.isQuorate === false ? [] : hosts.filter(({ tool }) => tool === null);
    const others = isUnnamed ? [...agreeing, ...unknown] : [];
    const carriers = others.filter(({ stopped }) => stopped.length === 0).flatMap((host) => known.get(host) ?? []);
    return agreeing.map((host) => known.get(host)).find(isIn) ?? speaker ?? carriers[0];
  };
  const byNode = Map.groupBy(hosts, (host) => known.get(host) ?? findProxy(host));
  const placed = [...byNode].flatMap(([nodeId, same]): PlacedHost | [] => {
    const own = same.filter((host) => known.get(host) !== undefined);
    const [first] = [...own, ...same];
    if (nodeId === undefined || first === undefined || runsExample(cluster)) return [];
    if (same.length === 1) return { ...first, nodeId, isProxy: own.length === 0 };
    // What the node itself has printed comes last, and so counts where the outputs disagree.
    const carried = same.flatMap((host) => (own.includes(host) ? [] : host.outputs.filter(isOfCluster)));
    const outputs = [...carried, ...own.flatMap((host) => host.outputs)];
    const localId = own.find((host) => host.localId !== null)?.localId ?? null;
    const joined = readHost({ ...first, localId, outputs });
    const hasChanged = [joined, ...same].some((host) => host.hasChanged);
    return {
      ...joined,
      confs: first.confs.length > 0 ? first.confs : joined.confs,
      hasChanged,
      earlier: [joined, ...same].flatMap((host) => host.earlier),
      nodeId,
      isProxy: own.length === 0,
    };
  });
  return { placed, rest: runsExample(cluster) ? [...hosts] : (byNode.get(undefined) ?? []) };
}

const nameOf = ({ hostname, localId, ownWord }: ReadHost): string =>
  hostname ?? ownWord ?? (localId === null ? 'an unnamed node' : `node ${localId}`);

function whyUnused({ conf, hostname, outputs, parts, source }: ReadHost): string {
  const subject = `The ${source}${hostname === null ? '' : ` of ${hostname}`}`;
  if (outputs.some(({ kind }) => kind === 'standalone'))
    return `${subject} is from a host that is in no cluster: pvecm finds no /etc/pve/corosync.conf.`;
  if (conf !== null && isExample(conf.nodelist)) return `${subject} has only the example configuration of Corosync.`;
  if (conf !== null && hostname !== null) return `${subject} has a corosync.conf that does not list this host.`;
  if (source !== 'status output' && parts.conf === undefined)
    return `${subject} has neither a corosync.conf nor the status of Corosync. The host may be in no cluster.`;
  return `${subject} cannot be matched with a node. Add "corosync-quorumtool -s" or "pvecm status" from that host.`;
}

/** The outputs of a placed host that give no fact. */
function listUnread(host: PlacedHost, { hosts }: Cluster): ToolOutput[] {
  if (host.isProxy) return host.outputs.filter((output) => !isOfCluster(output) && output.kind !== 'conf');
  const lacks = (kind: ToolOutput['kind']): boolean => hosts.every((other) => outputsOf(other, kind).length === 0);
  return [
    ...(findDevices(host).length === 0 ? [...outputsOf(host, 'addresses'), ...outputsOf(host, 'interfaces')] : []),
    ...(lacks('storage-conf') ? outputsOf(host, 'storages') : []),
    ...(lacks('storages') ? outputsOf(host, 'storage-conf') : []),
    ...(host.pacemaker === null ? outputsOf(host, 'pacemaker') : []),
    ...outputsOf(host, 'hosts').filter(({ isFragment }) => isFragment),
  ];
}

/** All members of a partition print the same status of Pacemaker, so one that differs from the last is from an earlier time. */
function withoutEarlierStatus(host: PlacedHost, partitions: Memberships['partitions']): PlacedHost {
  const members = [...partitions].flatMap(([other, own]) => (own === partitions.get(host) ? other : []));
  const statuses = members
    .toSorted(
      (a, b) => timeOf(a) - timeOf(b) || (a.pacemaker?.output.firstLine ?? 0) - (b.pacemaker?.output.firstLine ?? 0),
    )
    .flatMap(({ pacemaker }) => pacemaker ?? []);
  if (host.pacemaker === null || members.length === 0 || listLastState(statuses).includes(host.pacemaker)) return host;
  return { ...host, pacemaker: null, earlier: [...host.earlier, ...outputsOf(host, 'pacemaker')] };
}

function observeCluster(cluster: Cluster, placed: readonly PlacedHost[], nowMs: number) {
  const { conf, file, nodes } = cluster;
  const whole = conf?.nodelist.length && file?.isFragment === false ? { conf, text: file.text } : null;
  const { outdated, partitions } = findMemberships(placed, nodes, whole);
  const hosts = placed.map((host): PartialHost => {
    const old = { confs: [], conf: null, linksText: '', pacemaker: null, ha: null, roster: null };
    const current = outdated.includes(host) ? { ...host, ...old } : withoutEarlierStatus(host, partitions);
    const text = (newestOf(current.confs) ?? file)?.text ?? null;
    return { ...observeHost(current, cluster, partitions.get(host), nowMs), conf: text };
  });
  const note = (some: readonly ReadHost[], describe: (names: string) => string): string[] =>
    some.length === 0 ? [] : [describe(listed(some.map(nameOf)))];
  const current = placed.filter((host) => !outdated.includes(host));
  const notes = [
    ...note(
      current.filter(({ hasChanged }) => hasChanged),
      (names) => `The outputs of ${names} show several states, and only the last one is used.`,
    ),
    ...note(
      outdated,
      (names) =>
        `The output of ${names} is older than the others or contradicts them, so it does not count for the state.`,
    ),
    ...note(
      current.filter((host) => /^node/m.test(host.linksText) && !/^node/m.test(lastTextOf(host, 'links'))),
      (names) => `The links of ${names} are taken from an earlier output, because the last one lists no nodes.`,
    ),
    ...note(
      current.filter(({ tool }) => tool?.members.length === 0),
      (names) => `The output of ${names} lacks rows of "Membership information".`,
    ),
    ...(file?.isFragment ? ['The copy of corosync.conf is incomplete or damaged, so only the editor checks it.'] : []),
  ];
  const troubles = listSentTrouble(
    placed.map((host, index) => ({
      host: withoutEarlierStatus(host, partitions),
      name: host.isProxy ? null : (hosts[index]?.name ?? null),
      isOutdated: outdated.includes(host),
    })),
  );
  // A stand-in whose output does not count would look like a sign of life of its node.
  const shown = hosts.filter(
    (_, index) => current.length === 0 || !outdated.some((host) => host.isProxy && host === placed[index]),
  );
  return { hosts: shown, notes, troubles, unread: placed.flatMap((host) => listUnread(host, cluster)) };
}

function withTroubles(host: PartialHost, troubles: readonly PrintedTrouble[]): PartialHost {
  const { partial } = host.observation;
  if (partial?.state !== 'known') return host;
  return {
    ...host,
    observation: { ...host.observation, partial: { ...partial, value: { ...partial.value, troubles } } },
  };
}

function describeUnused(excerpts: readonly Excerpt[], unread: readonly ToolOutput[]): string[] {
  const names = new Set([
    ...unread.flatMap(({ command, text, troubles }) =>
      troubles.length > 0 ? [] : command || `"${text.trim().split('\n')[0]}" and its next lines`,
    ),
    ...excerpts.flatMap(({ unused }) => unused),
  ]);
  const shown = [...names].slice(0, MAX_UNUSED).map((name) => name.slice(0, 140));
  const more = names.size > shown.length ? `; and ${names.size - shown.length} more` : '';
  return names.size === 0 ? [] : [`Not used: ${shown.join('; ')}${more}.`];
}

/** The error is for the user. `nowMs` stands for the time of every fact. */
export function observeExcerpts(excerpts: readonly Excerpt[], nowMs: number): Result<PartialCapture, string> {
  const countOutputs = ({ outputs, source }: Excerpt): number => (source === 'status output' ? outputs.length : 1);
  if (
    excerpts.some(({ outputs }) => outputs.length > MAX_OUTPUTS) ||
    excerpts.reduce((sum, own) => sum + Math.max(1, countOutputs(own)), 0) > MAX_OUTPUTS
  )
    return err(`The files have more than ${MAX_OUTPUTS} outputs. Keep only the last ones of each node.`);
  const confs = excerpts.flatMap(({ outputs, parts }) => [
    parts.conf ?? '',
    ...outputs.flatMap(({ kind, text }) => (kind === 'conf' ? text : [])),
  ]);
  if (confs.some(({ length }) => length > MAX_CONF_LENGTH))
    return err('A copy of corosync.conf is larger than 128 KiB. Open it by itself in the editor.');
  const { confs: free, hosts: sent, unplaced } = listSentHosts(excerpts);
  if (sent.length > MAX_HOSTS) return err(`A capture can have at most ${MAX_HOSTS} nodes.`);
  // The only copy beside the output of one host is the file of that host.
  const [only] = sent.length === 1 && free.length === 1 ? free : [];
  const all = sent
    .map((host) => readHost(host))
    .map((host) => (only && host.confs.length === 0 ? { ...host, confs: [only] } : host));
  if (all.some(({ roster }) => (roster?.nodes.length ?? 0) > MAX_NODES))
    return err(`The files name more than ${MAX_NODES} nodes.`);
  const clusters: Pick<ReturnType<typeof observeCluster>, 'hosts' | 'troubles'>[] = [];
  const heard = new Set<ToolOutput>();
  const notes: string[] = [];
  const unread = [...unplaced];
  const files = new Set<string | undefined>();
  const groups = groupByCluster(all).map((group) => ({ group, isRest: false }));
  for (const [index, { group, isRest }] of groups.entries()) {
    const cluster = describeCluster(group, isRest ? [] : free, STAND_IN_ID + 1 + index * 2 * MAX_NODES);
    if (cluster.nodes.length > MAX_NODES) return err(`The files name more than ${MAX_NODES} nodes.`);
    const { placed, rest } = placeHosts(cluster);
    const observed = observeCluster(cluster, placed, nowMs);
    if (placed.length > 0) files.add(cluster.file?.text);
    if (placed.length > 0) clusters.push(observed);
    for (const output of placed.flatMap(({ earlier, outputs }) => [...earlier, ...outputs])) heard.add(output);
    notes.push(...observed.notes);
    unread.push(...observed.unread);
    // A host that fits no node is shown by itself, so that its fault is not lost.
    for (const host of rest) {
      const hasState = host.quorumText !== '' || host.roster !== null || host.stopped.length > 0;
      if (!isRest && tellsState(host) && (hasState || placed.length === 0) && !runsExample(cluster)) {
        groups.push({ group: [{ ...host, confs: [], conf: null }], isRest: true });
        continue;
      }
      notes.push(whyUnused(host));
    }
  }
  // The first cluster shows the trouble of the outputs that fit no node.
  const unnamed = listUnplacedTrouble(
    excerpts.flatMap(({ outputs }) => outputs).filter((output) => !heard.has(output)),
  );
  const hosts = clusters.flatMap((cluster, index) => {
    const troubles = [...cluster.troubles, ...(index === 0 ? unnamed : [])];
    return cluster.hosts.map((host) => withTroubles(host, troubles));
  });
  if (hosts.length === 0)
    return err(
      notes[0] ?? 'The files have no status of a node. Add the output of "corosync-quorumtool -s" or "pvecm status".',
    );
  if (free.some(({ text }) => !files.has(text)))
    notes.push('A copy of corosync.conf is not used, because it is older, incomplete or of another cluster.');
  const date =
    all
      .filter(dateOf)
      .sort((a, b) => timeOf(a) - timeOf(b))
      .map(dateOf)
      .at(-1) ?? null;
  return ok({ hosts, date, notes: [...new Set(notes), ...describeUnused(excerpts, unread)] });
}
