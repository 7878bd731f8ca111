/** Lists the nodes that the files name, and gives each host the members that its outputs prove. Pure. */
import { familyOf } from '../../conf/address.ts';
import { model, parse, type ConfNode, type CorosyncConf } from '../../conf/index.ts';
import { recoverRunningConf } from '../../conf/running-conf.ts';
import { fixSyntax, shortName } from '../../health/observation/configured-cluster.ts';
import { readCmap } from '../../tool-output/read-cmap.ts';
import { majorityOf } from '../../quorum/majority.ts';
import { readCfgTool, type QuorumTool } from '../observation/read-tools.ts';
import { readHostStatus, toSentConf, type HostStatus, type SentConf, type SentHost } from './sent-hosts.ts';

export type Node = ConfNode & { readonly nodeId: number };

export interface ReadHost extends SentHost, HostStatus {
  readonly confs: readonly SentConf[];
  readonly cmap: ReadonlyMap<string, string>;
  /** The configuration that it runs, or else its own file. */
  readonly conf: CorosyncConf | null;
  readonly clusterName: string | null;
}

export const fieldOf = (text: string, name: string): string | null =>
  new RegExp(`^${name}:[ \\t]+(.+)$`, 'm').exec(text)?.[1] ?? null;

/** Without ids in the file, Corosync 2 takes the IPv4 address of the first ring (corosync.conf(5), nodeid). */
export function readConf(text: string): CorosyncConf {
  const conf = model(parse(fixSyntax(text)));
  const highest = /^[ \t]*clear_node_high_bit:\s*yes/m.test(text) ? 2 ** 31 : 2 ** 32;
  const deriveId = (address = ''): number | null =>
    /^(?:\d+\.){3}\d+$/.test(address)
      ? address.split('.').reduce((sum, byte) => sum * 256 + Number(byte), 0) % highest
      : null;
  const nodelist = conf.nodelist.map((node) => ({
    ...node,
    nodeId: node.nodeId ?? deriveId(node.addresses[0]?.address),
  }));
  return { ...conf, nodelist };
}

export function readHost(host: SentHost): ReadHost {
  const { outputs, parts, source } = host;
  const status = readHostStatus(host);
  const confs = [
    ...(parts.conf === undefined ? [] : [{ text: parts.conf, isShared: source === 'pvereport', isFragment: false }]),
    ...outputs.filter(({ kind }) => kind === 'conf').map(toSentConf),
  ];
  const cmap = readCmap(parts.cmap ?? '');
  const text = cmap.has('nodelist.node.0.ring0_addr') ? recoverRunningConf(cmap, []) : confs.at(-1)?.text;
  const conf = text === undefined ? null : readConf(text);
  const named = outputs.flatMap(({ kind, text: own }) => (kind === 'quorum' ? (fieldOf(own, 'Name') ?? []) : []));
  return { ...host, ...status, confs, cmap, conf, clusterName: named.at(-1) ?? conf?.totem.clusterName ?? null };
}

/** Two hosts with one node id are in different clusters, as a host is before it joins. */
export function groupByCluster(hosts: readonly ReadHost[]): ReadHost[][] {
  const fits = (a: ReadHost, b: ReadHost): boolean =>
    (a.clusterName === null || b.clusterName === null || a.clusterName === b.clusterName) &&
    (a.localId === null || a.localId !== b.localId);
  const groups: ReadHost[][] = [];
  for (const host of hosts) {
    const group = groups.find((others) => others.every((other) => fits(host, other)));
    if (group === undefined) groups.push([host]);
    else group.push(host);
  }
  return groups;
}

const isCalled = ({ addresses, name }: ConfNode, word: string): boolean =>
  [name ?? '', ...addresses.map(({ address }) => address)].some(
    (own) => own === word || (familyOf(word) === null && shortName(own) === shortName(word)),
  );

export const findLocalId = ({ cmap, hostname, localId }: ReadHost, nodes: readonly Node[]): number | null =>
  localId ??
  (Number(cmap.get('runtime.votequorum.this_node_id')) || null) ??
  nodes.find((node) => hostname !== null && isCalled(node, hostname))?.nodeId ??
  null;

/** The nodes of `conf`, and those that only the tools of `hosts` name. */
export function listNodes(conf: CorosyncConf | null, hosts: readonly ReadHost[]): Node[] {
  const rows = hosts.flatMap((host) => host.rows);
  const nodes = new Map<number, Node>();
  for (const node of conf?.nodelist ?? []) {
    const nodeId = node.nodeId ?? rows.find(({ name }) => isCalled(node, name))?.nodeId;
    if (nodeId !== undefined) nodes.set(nodeId, { ...node, nodeId });
  }
  const listed = new Set(nodes.keys());
  const add = (nodeId: number, word: string | null, link = 0, votes?: number): void => {
    const node = nodes.get(nodeId) ?? { nodeId, name: null, votes: 1, addresses: [] };
    const isAddress = word !== null && familyOf(word) !== null;
    const isNew = isAddress && !listed.has(nodeId) && !node.addresses.some((own) => own.link === link);
    // A nodelist without names calls its nodes by their first addresses, as Pacemaker does.
    const takesName = !isAddress && (!listed.has(nodeId) || familyOf(node.addresses[0]?.address ?? '') !== null);
    nodes.set(nodeId, {
      nodeId,
      name: node.name ?? (takesName ? word || null : null),
      votes: listed.has(nodeId) ? node.votes : (votes ?? node.votes),
      addresses: isNew ? [...node.addresses, { link, address: word }].sort((a, b) => a.link - b.link) : node.addresses,
    });
  };
  for (const { linksText, localId } of hosts)
    for (const { address, link, peers } of readCfgTool(linksText)) {
      if (localId !== null) add(localId, familyOf(address) === null ? null : address, link);
      for (const peer of peers) add(peer.nodeId, peer.address ?? null, link);
    }
  for (const { name, nodeId, votes } of rows) add(nodeId, name, 0, votes);
  for (const { hostname, localId } of hosts) if (localId !== null) add(localId, hostname);
  return [...nodes.values()].sort((a, b) => a.nodeId - b.nodeId);
}

const toRow = ({ nodeId, votes }: Node): QuorumTool['members'][number] => ({
  nodeId,
  votes,
  name: '',
  local: false,
  device: null,
});

/** Without its table, an output still tells the members when it counts one node, or all of them. */
function completeTable(host: ReadHost, nodes: readonly Node[], isWholeList: boolean): QuorumTool | null {
  const { quorumText, tool } = host;
  if (tool === null || tool.members.length > 0) return tool;
  const count = Number(fieldOf(quorumText, 'Nodes'));
  const all = isWholeList && count === nodes.length ? nodes : [];
  const members = count === 1 ? nodes.filter(({ nodeId }) => nodeId === findLocalId(host, nodes)) : all;
  // Only the table says for which nodes a QDevice votes.
  return members.length === 0 ? null : { ...tool, members: members.map(toRow) };
}

/** An older crm report has no output of corosync-quorumtool. Pacemaker names the members, and the CIB says whether they have quorum. */
function readPacemakerMembers({ conf, parts }: ReadHost, nodes: readonly Node[]): QuorumTool | null {
  const names = parts.members?.trim().split(/\s+/) ?? [];
  const members = nodes.filter((node) => names.some((name) => isCalled(node, name)));
  const hasQuorum = /<cib [^<>]*have-quorum="(\w+)"/.exec(parts.cib ?? '')?.[1];
  if (!conf || conf.quorum.device !== null || hasQuorum === undefined || members.length !== names.length) return null;
  const sum = (some: readonly Node[]): number => some.reduce((all, { votes }) => all + votes, 0);
  const isPair = nodes.length === 2 && /^[ \t]*two_node:\s*1/m.test(parts.conf ?? '');
  const votes = {
    expected: sum(nodes),
    highestExpected: sum(nodes),
    total: sum(members),
    quorum: isPair ? 1 : majorityOf(sum(nodes)),
  };
  const quorate = hasQuorum === '1' || hasQuorum === 'true';
  // Otherwise Corosync counts other votes than the file has.
  if (members.length === 0 || quorate !== votes.total >= votes.quorum) return null;
  const flags = [...(quorate ? ['Quorate' as const] : []), ...(isPair ? ['2Node' as const] : [])];
  return { provider: null, localNode: null, ringId: null, quorate, votes, flags, members: members.map(toRow) };
}

/** People copy the outputs of their nodes one after the other, within minutes. */
const SAME_TIME_MS = 30 * 60_000;

const timeOf = ({ quorumText }: ReadHost): number => Date.parse(`${fieldOf(quorumText, 'Date') ?? '?'} UTC`);
const idsOf = ({ members }: QuorumTool): number[] => members.map(({ nodeId }) => nodeId).sort((a, b) => a - b);

export interface Memberships {
  /** The state of each host whose partition is known, from its own output or from that of another member. */
  readonly tools: ReadonlyMap<ReadHost, QuorumTool>;
  /** Their outputs are from before a change that another output shows. Both together would look like a split brain. */
  readonly outdated: readonly ReadHost[];
}

export function findMemberships(hosts: readonly ReadHost[], nodes: readonly Node[], isWholeList: boolean): Memberships {
  const newestFirst = hosts
    .flatMap((host) => {
      const tool = completeTable(host, nodes, isWholeList) ?? readPacemakerMembers(host, nodes);
      return tool === null ? [] : { host, tool };
    })
    .reverse()
    .sort((a, b) => (b.tool.ringId?.sequence ?? 0) - (a.tool.ringId?.sequence ?? 0));
  const latestMs = Math.max(...newestFirst.map(({ host }) => timeOf(host)).filter(Number.isFinite));
  const recent = newestFirst.filter(({ host }) => !(latestMs - timeOf(host) > SAME_TIME_MS));
  const partitions: QuorumTool[] = [];
  for (const { tool } of recent)
    if (!partitions.some((other) => idsOf(other).some((id) => idsOf(tool).includes(id)))) partitions.push(tool);
  const tools = new Map<ReadHost, QuorumTool>();
  for (const host of hosts) {
    const localNode = findLocalId(host, nodes);
    const tool = partitions.find((partition) => idsOf(partition).includes(localNode ?? 0));
    if (tool !== undefined && host.failure === null) tools.set(host, { ...tool, localNode });
  }
  const outdated = newestFirst.filter(({ host, tool }) => {
    const shown = tools.get(host);
    return shown === undefined ? findLocalId(host, nodes) !== null : idsOf(shown).join() !== idsOf(tool).join();
  });
  return { tools, outdated: outdated.map(({ host }) => host) };
}
