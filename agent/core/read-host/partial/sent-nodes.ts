/** Lists the nodes that the files name, and finds the node of each host. Pure. */
import { familyOf } from '../../conf/address.ts';
import { model, parse, type ConfNode, type CorosyncConf } from '../../conf/index.ts';
import { recoverRunningConf } from '../../conf/running-conf.ts';
import { fixSyntax, shortName } from '../../health/observation/configured-cluster.ts';
import { isStandInId, UNNAMED_NODE } from '../../health/observation/partial-facts.ts';
import type { Daemon } from '../../intake/known-errors.ts';
import type { ToolOutput } from '../../intake/tool-outputs.ts';
import { readCmap } from '../../tool-output/read-cmap.ts';
import { readCfgTool } from '../observation/read-tools.ts';
import { findStopped, keepLastState, sortByDate } from './host-timeline.ts';
import { readManagerStatus, type ManagerStatus } from './manager-status.ts';
import { readHostStatus, toSentConf, type HostStatus, type SentConf, type SentHost } from './sent-hosts.ts';

export type Node = ConfNode & { readonly nodeId: number };

export interface ReadHost extends SentHost, HostStatus, ManagerStatus {
  readonly stopped: readonly Daemon[];
  /** A later output of this host contradicts these. */
  readonly earlier: readonly ToolOutput[];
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

/** `pvecm nodes` does not replace `pvecm status`, nor `corosync-cfgtool -n` the same tool with -s. */
function isSameQuestion(a: ToolOutput, b: ToolOutput): boolean {
  const subjectOf = ({ text }: ToolOutput): string | undefined =>
    /\S+\.service - |^Total votes|^(?:LINK|RING) ID/m.exec(text)?.[0];
  return a.kind === b.kind && subjectOf(a) === subjectOf(b);
}

export function readHost(sent: SentHost): ReadHost {
  const host = { ...sent, outputs: keepLastState(sortByDate(sent.outputs)) };
  const { outputs, parts, source } = host;
  const status = readHostStatus(host);
  const stopped = outputs.flatMap((output) => findStopped(output) ?? []);
  const confs = [
    ...(parts.conf === undefined ? [] : [{ text: parts.conf, isShared: source === 'pvereport', isFragment: false }]),
    ...outputs.filter(({ kind }) => kind === 'conf').map(toSentConf),
  ];
  const cmap = readCmap(parts.cmap ?? '');
  const text = cmap.has('nodelist.node.0.ring0_addr') ? recoverRunningConf(cmap, []) : confs.at(-1)?.text;
  const conf = text === undefined ? null : readConf(text);
  const named = outputs.flatMap(({ kind, text: own }) => (kind === 'quorum' ? (fieldOf(own, 'Name') ?? []) : []));
  const ofPcs = outputs.flatMap(({ text: own }) => /^\s*Cluster name: (\S+)/.exec(own)?.[1] ?? []);
  const clusterName = named.at(-1) ?? conf?.totem.clusterName ?? ofPcs.at(-1) ?? null;
  const manager = readManagerStatus(outputs, parts.members);
  const hasChanged =
    status.hasChanged ||
    outputs.length < sent.outputs.length ||
    (source === 'status output' && manager.replaced.some(({ kind }) => kind === 'pacemaker'));
  // A later output that is cut off does not replace the one that gives the facts.
  const isReplaced = (output: ToolOutput, index: number): boolean =>
    ['quorum', 'links', 'unit'].includes(output.kind) &&
    ![status.linksText, status.quorumText].some((used) => used.includes(output.text)) &&
    outputs.slice(index + 1).some((later) => isSameQuestion(output, later));
  const earlier = [
    ...sent.outputs.filter((output) => !outputs.includes(output)),
    ...outputs.filter(isReplaced),
    ...manager.replaced,
  ];
  return { ...host, ...status, ...manager, hasChanged, earlier, stopped, confs, cmap, conf, clusterName };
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

/** The node that an entry of Pacemaker or of the HA manager stands for. */
export const findNode = (nodes: readonly Node[], entry: { name: string; nodeId?: number | null }): Node | undefined =>
  nodes.find(({ nodeId }) => nodeId === entry.nodeId && !isStandInId(nodeId)) ??
  nodes.find(({ name }) => name === entry.name) ??
  nodes.find((node) => isCalled(node, entry.name));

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
  for (const { name, nodeId = 0 } of hosts.flatMap(({ roster }) => roster?.nodes ?? []))
    if (nodes.has(nodeId)) add(nodeId, name);
  for (const { hostname, localId } of hosts) if (localId !== null) add(localId, hostname);
  return [...nodes.values()].sort((a, b) => a.nodeId - b.nodeId);
}

interface NamedNode {
  readonly name: string;
  readonly nodeId?: number;
  /** It is in no table of members, so it is none of the nodes that such a table has by address. */
  readonly isOut: boolean;
}

/**
 * Adds the nodes that are known only by name, unless they may be among those that are known only by id. `firstId`: the first free
 * stand-in for a node id.
 */
export function withNamedNodes(nodes: readonly Node[], hosts: readonly ReadHost[], firstId: number): Node[] {
  const hasQuorum = hosts.some(({ tool }) => tool?.quorate === true);
  const entries = hosts.flatMap(({ hostname, localId, outputs, quorumText, roster, stopped }): NamedNode[] => {
    const named = (roster?.nodes ?? []).map(({ isMember, ...entry }) => ({
      ...entry,
      isOut: roster?.isQuorate === false ? hasQuorum && isMember === true : isMember === false,
    }));
    // Other prompts may be those of any machine.
    const hasTrouble = outputs.some(
      ({ kind, troubles }) => troubles.length > 0 && (kind !== 'message' || hosts.length === 1),
    );
    const isNode = roster !== null || quorumText !== '' || stopped.length > 0 || hasTrouble;
    if (named.length > 0 || localId !== null || hostname === null || !isNode) return named;
    return [{ name: hostname, isOut: stopped.includes('corosync') }];
  });
  const areNamed = nodes.every(({ name }) => name !== null);
  const expected = Math.max(0, ...hosts.map(({ tool }) => tool?.votes?.expected ?? 0));
  const hasAll = hosts.some(({ linksText }) => /^\s*nodeid:?\s+\d+:/m.test(linksText));
  const room = hasAll ? 0 : expected === 0 ? Infinity : nodes.reduce((rest, { votes }) => rest - votes, expected);
  const added: Node[] = [];
  for (const entry of entries.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))) {
    if ((areNamed || entry.isOut) && findNode([...nodes, ...added], entry) === undefined)
      added.push({ nodeId: entry.nodeId ?? firstId + added.length, name: entry.name, votes: 1, addresses: [] });
  }
  const all = added.length > room ? [...nodes] : [...nodes, ...added];
  return all.length > 0 ? all : [{ nodeId: firstId, name: UNNAMED_NODE, votes: 1, addresses: [] }];
}
