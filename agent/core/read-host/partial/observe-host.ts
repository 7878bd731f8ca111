/** Makes the observation of one host from its report or its pasted output. Every fact that they lack stays unknown. Pure. */
import { familyOf } from '../../conf/address.ts';
import { isOldDialect, model, parse, type CorosyncConf } from '../../conf/index.ts';
import { shortName, toMembers } from '../../health/observation/configured-cluster.ts';
import { valueOf } from '../../health/observation/observation.ts';
import { UNKNOWN_QDEVICE, type PartialFacts } from '../../health/observation/partial-facts.ts';
import type { Major } from '../../health/observation/versions.ts';
import { nodeId } from '../../totem/ids.ts';
import { readNetwork } from '../full-check/network-questions.ts';
import { describeEngine } from '../observation/read-engine.ts';
import { readObservation } from '../observation/read-observation.ts';
import { readCfgTool } from '../observation/read-tools.ts';
import { listDaemons, listStorages, readPacemakerFacts, readProxmoxFacts } from './manager-facts.ts';
import type { Membership, PlacedHost } from './memberships.ts';
import { toAnswers } from './report-answers.ts';
import type { SentConf } from './sent-hosts.ts';
import { fieldOf, findNode, listNodes, type Node, type ReadHost } from './sent-nodes.ts';
import { notShown, shown, shownAbsent, withoutAbsences, type ShownObservation } from './shown-facts.ts';

/** These facts are the same for all hosts of one cluster. */
export interface Cluster {
  readonly hosts: readonly ReadHost[];
  readonly name: string;
  readonly file: SentConf | undefined;
  readonly conf: CorosyncConf | null;
  readonly nodes: readonly Node[];
}

const NO_CONF = model(parse(''));

/** Corosync 3 prints the ring id with a dot, and calls its rings links. */
function findMajor({ file, hosts }: Cluster): Major | null {
  const texts = hosts.flatMap(({ linksText, quorumText }) => [linksText, quorumText]).join('\n');
  if (/^(?:LINK ID|Ring ID:\s+\w+\.|Local node ID \d+,)/m.test(texts)) return 3;
  return /^RING ID/m.test(texts) || isOldDialect(file?.text ?? '') ? 2 : null;
}

/** Only `pvecm` prints the name of the cluster, and node ids in hexadecimal without being asked. */
const isProxmoxOutput = ({ ha, outputs, source, stopped }: ReadHost): boolean =>
  source === 'pvereport' ||
  ha !== null ||
  stopped.includes('pmxcfs') ||
  outputs.some(
    ({ command, kind, text }) =>
      /pvecm|\/etc\/pve/.test(command) || kind === 'packages' || /^(?:Config Version:|Node ID:\s+0x)/m.test(text),
  );

/** Without corosync.conf, the table of members still shows a QDevice and its votes. */
function findDevice(conf: CorosyncConf | null, hosts: readonly ReadHost[]): CorosyncConf['quorum']['device'] {
  const [, given = '0', most = given] = hosts.flatMap(
    ({ quorumText }) => /^(?:0x0+|0)\s+(\d+)\s+Qdevice(?: \(votes (\d+)\))?/m.exec(quorumText) ?? [],
  );
  if (conf?.quorum.device) return conf.quorum.device;
  return most === '0' ? null : { host: UNKNOWN_QDEVICE, port: 0, algorithm: '', votes: Number(most) };
}

function readSettings(host: ReadHost, cluster: Cluster, conf: CorosyncConf | null) {
  const transports = cluster.hosts.flatMap(
    (other) => fieldOf(other.quorumText, 'Transport') ?? /, transport (\w+)/.exec(other.linksText)?.[1] ?? [],
  );
  const versions = [host, ...cluster.hosts].flatMap(({ quorumText }) => fieldOf(quorumText, 'Config Version') ?? []);
  return {
    clusterName: cluster.name,
    configVersion: (host.cmap.size > 0 ? null : Number(versions[0])) || (conf?.totem.configVersion ?? 0),
    transport: transports[0] ?? conf?.totem.transport ?? (conf !== null && findMajor(cluster) === 3 ? 'knet' : ''),
  };
}

export function observeHost(host: PlacedHost, cluster: Cluster, membership: Membership | undefined, nowMs: number) {
  const conf = host.conf?.nodelist.length ? host.conf : cluster.conf;
  const listed = conf === cluster.conf ? cluster.nodes : listNodes(conf, cluster.hosts);
  const nodes = listed.some((node) => node.nodeId === host.nodeId) ? listed : cluster.nodes;
  const own = nodes.find((node) => node.nodeId === host.nodeId);
  // A prompt may be shortened or made up, so it must not differ from the name of the node.
  const nodeName = own?.name ?? own?.addresses[0]?.address ?? `node ${host.nodeId}`;
  const name = host.source === 'status output' || host.isProxy ? nodeName : (host.hostname ?? nodeName);

  const ringNames = nodes.flatMap(({ addresses }) =>
    addresses.flatMap(({ address }) => (familyOf(address) ? [] : address)),
  );
  const answers = toAnswers(host, [shortName(name), ...ringNames]);
  const read = withoutAbsences(readObservation(answers, nowMs));
  const unknown = notShown(nowMs);
  const daemons = listDaemons(host);
  const isUnlisted = valueOf(read.processes)?.includes('corosync') === false;
  const stop = daemons['corosync']?.sign ?? (isUnlisted ? 'The list of processes lacks Corosync.' : undefined);
  const major = findMajor(cluster);
  const settings = readSettings(host, cluster, conf);
  const toolLinks = readCfgTool(host.linksText, conf === null ? [] : nodes.map((node) => node.nodeId));
  const base = conf ?? NO_CONF;
  const tool = membership && { ...membership.tool, localNode: host.nodeId };
  // Without a whole table, nothing tells whether a QDevice votes.
  const hasTable = tool?.members.some((row) => row.name !== '' || row.device !== null) === true;
  const device = hasTable ? findDevice(conf, cluster.hosts) : null;
  const engine =
    tool &&
    describeEngine(
      { cmap: new Map(), tool, knet: [], toolLinks, major, needsProvider: false },
      { ...base, nodelist: nodes, quorum: { ...base.quorum, device } },
    );
  const faults = toolLinks.flatMap(({ fault, link }) => (fault === null ? [] : { link, fault }));
  const isProxmox = cluster.hosts.some(isProxmoxOutput);
  const hasNodelist = Boolean(conf?.nodelist.length) && cluster.file?.isFragment !== true;
  const { nics = [], stacks = [] } = readNetwork(answers, []) ?? {};
  const named = host.roster?.isQuorate === true && tool?.quorate === true ? host.roster.nodes : [];
  const partial: PartialFacts = {
    isProxmox,
    major,
    hasAllLinks: hasNodelist,
    links: toolLinks,
    daemons,
    troubles: [],
    unsure: membership?.unsure ?? [],
    offline: named.flatMap((entry) => (entry.isMember === false && !findNode(nodes, entry) ? entry.name : [])),
    ...((tool === undefined ? !hasNodelist : tool.votes?.quorum === 0) && { lacksVotes: true }),
    ...(membership?.basis === 'assumed' && { lacksQuorumState: true }),
    network: { nics, stacks },
    storages: host.isProxy ? [] : listStorages(host, cluster.hosts),
  };
  const members = toMembers(nodes, host.nodeId);
  const observation: ShownObservation = {
    ...read,
    partial: shown(partial, nowMs),
    system: shown({ hostname: name, os: '', hasSystemd: true }, nowMs),
    configured: shown({ ...settings, engine: 'corosync', localNode: nodeId(host.nodeId), members }, nowMs),
    engine: engine ? shown({ ...engine, ...settings }, nowMs) : stop === undefined ? unknown : shownAbsent(stop, nowMs),
    ringFaults: toolLinks.length > 0 ? shown(faults, nowMs) : unknown,
    statistics: unknown,
    ...(isProxmox
      ? readProxmoxFacts(host, nodeName, nodes, cluster.hosts, nowMs)
      : readPacemakerFacts(host, read, nodes, nowMs)),
  };
  return { name, observation };
}
