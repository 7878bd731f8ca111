/** Turns reports and pasted status output into observations. Every fact that they lack stays unknown. Pure. */
import { isOldDialect, model, parse, type CorosyncConf } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { versionOf } from '../../conf/read-model.ts';
import { isExample, toMembers } from '../../health/observation/configured-cluster.ts';
import { absent, known, NOT_COLLECTED, unreadable, valueOf } from '../../health/observation/observation.ts';
import type { Observation } from '../../health/observation/observation.ts';
import type { Major } from '../../health/observation/versions.ts';
import type { Excerpt } from '../../intake/reports.ts';
import { err, ok, type Result } from '../../result.ts';
import { nodeId } from '../../totem/ids.ts';
import { describeEngine } from '../observation/read-engine.ts';
import { readObservation } from '../observation/read-observation.ts';
import { readCfgTool, type QuorumTool } from '../observation/read-tools.ts';
import { toAnswers } from './report-answers.ts';
import { listSentHosts, type SentConf } from './sent-hosts.ts';
import { fieldOf, findLocalId, findMemberships, groupByCluster, listNodes, readConf, readHost } from './sent-nodes.ts';
import type { Node, ReadHost } from './sent-nodes.ts';

interface PartialHost {
  readonly name: string;
  readonly observation: Observation;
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
/** A file for 256 nodes with eight links is smaller. A damaged one is parsed many times. */
const MAX_CONF_LENGTH = 128 * 1024;
const NO_CONF = model(parse(''));
export const UNNAMED_CLUSTER = 'Unnamed cluster';

/** These facts are the same for all hosts of one cluster. */
interface Cluster {
  readonly hosts: readonly ReadHost[];
  readonly name: string;
  readonly file: SentConf | undefined;
  readonly conf: CorosyncConf | null;
  readonly nodes: readonly Node[];
}

const newestOf = (confs: readonly SentConf[]): SentConf | undefined =>
  confs
    .toSorted(
      (a, b) => Number(b.isFragment) - Number(a.isFragment) || (versionOf(a.text) ?? 0) - (versionOf(b.text) ?? 0),
    )
    .at(-1);

function describeCluster(hosts: readonly ReadHost[], free: readonly SentConf[]): Cluster {
  const ownName = hosts.find(({ clusterName }) => clusterName !== null)?.clusterName ?? null;
  const fitting = free.filter(
    ({ text }) => ownName === null || (readConf(text).totem.clusterName ?? ownName) === ownName,
  );
  const file = newestOf([...hosts.flatMap(({ confs }) => confs), ...fitting]);
  const running = hosts.find(({ cmap }) => cmap.size > 0)?.conf;
  const conf = running ?? (file === undefined ? null : readConf(file.text));
  const name = ownName ?? conf?.totem.clusterName ?? UNNAMED_CLUSTER;
  return { hosts, name, file, conf, nodes: listNodes(conf, hosts) };
}

/** Corosync 3 prints the ring id with a dot, and calls its rings links. */
function findMajor({ file, hosts }: Cluster): Major | null {
  const texts = hosts.flatMap(({ linksText, quorumText }) => [linksText, quorumText]).join('\n');
  if (/^(?:LINK ID|Ring ID:\s+\w+\.|Local node ID \d+,)/m.test(texts)) return 3;
  return /^RING ID/m.test(texts) || isOldDialect(file?.text ?? '') ? 2 : null;
}

/** Only `pvecm` prints the name of the cluster, and node ids in hexadecimal without being asked. */
const isProxmoxOutput = ({ outputs, source }: ReadHost): boolean =>
  source === 'pvereport' ||
  outputs.some(
    ({ command, text }) => /pvecm|\/etc\/pve/.test(command) || /^(?:Config Version:|Node ID:\s+0x)/m.test(text),
  );

/** Without corosync.conf, the table of members still shows a QDevice and its votes. */
function findDevice(conf: CorosyncConf | null, hosts: readonly ReadHost[]): CorosyncConf['quorum']['device'] {
  const [, given = '0', most = given] = hosts.flatMap(
    ({ quorumText }) => /^(?:0x0+|0)\s+(\d+)\s+Qdevice(?: \(votes (\d+)\))?/m.exec(quorumText) ?? [],
  );
  if (conf?.quorum.device) return conf.quorum.device;
  return most === '0' ? null : { host: '(address unknown)', port: 0, algorithm: '', votes: Number(most) };
}

function observeHost(host: ReadHost, cluster: Cluster, tool: QuorumTool | undefined, nowMs: number): PartialHost | [] {
  const { failure, linksText, parts, quorumText, source } = host;
  const conf = host.conf?.nodelist.length ? host.conf : cluster.conf;
  const nodes = conf === cluster.conf ? cluster.nodes : listNodes(conf, cluster.hosts);
  const localId = findLocalId(host, nodes);
  const own = nodes.find((node) => node.nodeId === localId);
  if (own === undefined || isExample(nodes)) return [];
  // A prompt may be shortened or made up, so it must not differ from the name of the node.
  const nodeName = own.name ?? own.addresses[0]?.address ?? `node ${own.nodeId}`;
  const name = source === 'status output' ? nodeName : (host.hostname ?? nodeName);

  const answers = toAnswers(parts, host.cmap);
  for (const { isFragment, isShared, text } of host.confs)
    if (!isFragment) answers.set(isShared ? 'tree-conf' : 'conf', { kind: 'said', code: 0, text });
  const read = readObservation(answers, nowMs);
  const unknown = unreadable(failure ?? NOT_COLLECTED, nowMs);
  const isStopped = valueOf(read.processes)?.includes('corosync') === false;
  const major = findMajor(cluster);
  const transports = cluster.hosts.flatMap(
    (other) => fieldOf(other.quorumText, 'Transport') ?? /, transport (\w+)/.exec(other.linksText)?.[1] ?? [],
  );
  const versions = [quorumText, ...cluster.hosts.map((other) => other.quorumText)].flatMap(
    (text) => fieldOf(text, 'Config Version') ?? [],
  );
  const settings = {
    clusterName: cluster.name,
    configVersion: (host.cmap.size > 0 ? null : Number(versions[0])) || (conf?.totem.configVersion ?? 0),
    transport: transports[0] ?? conf?.totem.transport ?? (conf !== null && major === 3 ? 'knet' : ''),
  };
  const ids = nodes.map((node) => node.nodeId);
  const toolLinks = readCfgTool(linksText, conf === null ? [] : ids);
  const base = conf ?? NO_CONF;
  const engine =
    tool &&
    describeEngine(
      { cmap: new Map(), tool, knet: [], toolLinks, major, needsProvider: false },
      { ...base, nodelist: nodes, quorum: { ...base.quorum, device: findDevice(conf, cluster.hosts) } },
    );
  const faults = toolLinks.flatMap(({ fault, link }) => (fault === null ? [] : { link, fault }));
  const isProxmox = cluster.hosts.some(isProxmoxOutput);
  const hasAllLinks = Boolean(conf?.nodelist.length) && cluster.file?.isFragment !== true;
  const members = toMembers(nodes, own.nodeId);
  const observation: Observation = {
    ...read,
    partial: known({ isProxmox, major, hasAllLinks, links: toolLinks }, nowMs),
    system: known({ hostname: name, os: '', hasSystemd: true }, nowMs),
    configured: known({ ...settings, engine: 'corosync', localNode: nodeId(own.nodeId), members }, nowMs),
    engine: engine ? known({ ...engine, ...settings }, nowMs) : isStopped ? absent(nowMs) : unknown,
    ringFaults: toolLinks.length > 0 ? known(faults, nowMs) : unreadable(NOT_COLLECTED, nowMs),
    statistics: unreadable(NOT_COLLECTED, nowMs),
    ...(isProxmox && {
      pacemaker: absent(nowMs),
      proxmoxHa: unreadable(NOT_COLLECTED, nowMs),
      guests: unreadable(NOT_COLLECTED, nowMs),
    }),
  };
  return { name, observation, conf: (newestOf(host.confs) ?? cluster.file)?.text ?? null };
}

const nameOf = ({ hostname, localId, ownWord }: ReadHost): string =>
  hostname ?? ownWord ?? (localId === null ? 'an unnamed node' : `node ${localId}`);

/** Begins a sentence about an output that cannot be used, so that the reader still learns its votes. */
const describeVotes = ({ tool }: ReadHost): string =>
  tool?.votes
    ? `shows ${tool.votes.total} of ${tool.votes.expected} votes and ${tool.quorate ? '' : 'no '}quorum, but it `
    : '';

function whyUnused(host: ReadHost): string {
  const { conf, failure, hostname, parts, source, tool } = host;
  const subject = `The ${source}${hostname === null ? '' : ` of ${hostname}`}`;
  if (conf !== null && isExample(conf.nodelist)) return `${subject} has only the example configuration of Corosync.`;
  if (conf !== null && hostname !== null) return `${subject} has a corosync.conf that does not list this host.`;
  if (failure !== null) return `${subject} only says "${failure}". Add the corosync.conf of that node.`;
  if (source !== 'status output' && tool === null && parts.conf === undefined)
    return `${subject} has neither a corosync.conf nor the status of Corosync. The host may be in no cluster.`;
  const votes = describeVotes(host);
  return `${subject} ${votes}does not say which node it comes from. Copy all of it, including "Node ID" and "Membership information".`;
}

function listNotes(
  { file, hosts }: Cluster,
  outdated: readonly ReadHost[],
  tools: ReadonlyMap<ReadHost, unknown>,
): string[] {
  const note = (some: readonly ReadHost[], describe: (names: string) => string): string[] =>
    some.length === 0 ? [] : [describe(listed(some.map(nameOf)))];
  const cut = hosts.filter((host) => host.tool !== null && !tools.has(host) && !outdated.includes(host));
  return [
    ...note(
      hosts.filter((host) => host.hasChanged && !outdated.includes(host)),
      (names) => `The outputs of ${names} show several states, and only the last one is used.`,
    ),
    ...note(outdated, (names) => `The output of ${names} is older than the others, and is not used.`),
    ...cut.map((host) => `The output of ${nameOf(host)} ${describeVotes(host)}lacks rows of "Membership information".`),
    ...(file?.isFragment ? ['The copy of corosync.conf is incomplete or damaged, so only the editor checks it.'] : []),
  ];
}

/** The error is for the user. `nowMs` stands for the time of every fact. */
export function observeExcerpts(excerpts: readonly Excerpt[], nowMs: number): Result<PartialCapture, string> {
  if (excerpts.reduce((sum, { outputs }) => sum + Math.max(1, outputs.length), 0) > MAX_OUTPUTS)
    return err(`The files have more than ${MAX_OUTPUTS} outputs. Keep only the last ones of each node.`);
  const confs = excerpts.flatMap(({ outputs, parts }) => [
    parts.conf ?? '',
    ...outputs.flatMap(({ kind, text }) => (kind === 'conf' ? text : [])),
  ]);
  if (confs.some(({ length }) => length > MAX_CONF_LENGTH))
    return err('A copy of corosync.conf is larger than 128 KiB. Open it by itself in the editor.');
  const { confs: free, hosts: sent } = listSentHosts(excerpts);
  if (sent.length > MAX_HOSTS) return err(`A capture can have at most ${MAX_HOSTS} nodes.`);
  // The only copy beside the output of one host is the file of that host.
  const [only] = sent.length === 1 && free.length === 1 ? free : [];
  const all = sent
    .map((host) => readHost(host))
    .map((host) => (only && host.confs.length === 0 ? { ...host, confs: [only] } : host));
  const hosts: PartialHost[] = [];
  const notes: string[] = [];
  const files = new Set<string | undefined>();
  for (const group of groupByCluster(all)) {
    const cluster = describeCluster(group, free);
    if (cluster.nodes.length > MAX_NODES) return err(`The files name more than ${MAX_NODES} nodes.`);
    const { outdated, tools } = findMemberships(group, cluster.nodes, cluster.file?.isFragment === false);
    files.add(cluster.file?.text);
    for (const host of group) {
      const current = outdated.includes(host) ? { ...host, confs: [], conf: null, linksText: '' } : host;
      const observed = [observeHost(current, cluster, tools.get(host), nowMs)].flat();
      hosts.push(...observed);
      if (observed.length === 0) notes.push(whyUnused(host));
    }
    notes.push(...listNotes(cluster, outdated, tools));
  }
  if (hosts.length === 0) return err(notes[0] ?? 'The files have no status of a node.');
  if (free.some(({ text }) => !files.has(text)))
    notes.push('A copy of corosync.conf is not used, because it is older, incomplete or of another cluster.');
  const date = all.flatMap(({ quorumText }) => fieldOf(quorumText, 'Date') ?? []).at(-1) ?? null;
  return ok({ hosts, date, notes: [...new Set(notes)] });
}
