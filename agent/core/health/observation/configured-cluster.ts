/** Finds the cluster that a host's corosync.conf describes. A damaged file still makes the host a node, and never a standalone host. */
import { engineErrorsOf } from '../../conf/diagnose.ts';
import { applyEdits, model, parse, remembered, syntaxErrorOf, type ConfNode, type Dialect } from '../../conf/index.ts';
import { proxmoxName } from '../../conf/named-node.ts';
import { isLoopback } from '../../conf/valid-names.ts';
import { nodeId } from '../../totem/ids.ts';
import type { MemberStatus } from './engine-status.ts';
import type { ClusterSettings } from './observation.ts';

type ListedNode = Pick<ConfNode, 'addresses' | 'name' | 'nodeId' | 'votes'>;

const MAX_FIXES = 10;
const MAX_NODE_ID = 0xffffffff;

/** Applies the editor's quick fixes for syntax errors. Other fixes change settings, which is the administrator's decision. */
export function fixSyntax(text: string, dialect: Dialect = 'corosync3'): string {
  let fixed = text;
  for (let round = 0; round < MAX_FIXES; round++) {
    const fix = syntaxErrorOf(engineErrorsOf(fixed, dialect))?.fix ?? null;
    if (fix === null) break;
    fixed = applyEdits(fixed, fix.edits);
  }
  return fixed;
}

/** Ignores the braces: a key that comes again begins the next node. */
function salvageNodes(text: string): ListedNode[] {
  const entries: Map<string, string>[] = [];
  for (const [, key = '', value = ''] of text.matchAll(/^[ \t]*(name|nodeid|ring\d_addr)[ \t]*:[ \t]*([\w.:-]+)/gm)) {
    if (entries.at(-1)?.has(key) !== false) entries.push(new Map());
    entries.at(-1)?.set(key, value);
  }
  return entries
    .map((entry) => ({
      name: entry.get('name') ?? null,
      nodeId: Number(entry.get('nodeid')) || null,
      votes: 1,
      addresses: [...entry].flatMap(([key, address]) =>
        key.startsWith('ring') ? { link: Number(key[4]), address } : [],
      ),
    }))
    .filter(({ addresses }) => addresses.length > 0);
}

const countUsable = (nodes: readonly ListedNode[]): number =>
  nodes.filter((node) => node.nodeId !== null && node.addresses.length > 0).length;

const readLeniently = remembered((text) => {
  const { nodelist, totem } = model(parse(fixSyntax(text)));
  const salvaged = salvageNodes(text);
  return {
    totem,
    name: totem.clusterName ?? /^[ \t]*cluster_name[ \t]*:[ \t]*([\w.-]+)/m.exec(text)?.[1] ?? null,
    nodes: countUsable(salvaged) > countUsable(nodelist) ? salvaged : nodelist,
  };
});

/** Debian's package comes with a cluster of one node at 127.0.0.1, and starts Corosync on it. */
export function isExample(nodes: readonly Pick<ListedNode, 'addresses'>[], networks: readonly string[] = []): boolean {
  const addresses = nodes.flatMap((node) => node.addresses.map(({ address }) => address));
  const used = addresses.length > 0 ? addresses : networks;
  return used.length > 0 && used.every(isLoopback);
}

export const toMembers = (nodes: readonly ListedNode[], localId: number): MemberStatus[] =>
  nodes
    .flatMap(({ addresses, name, nodeId: id, votes }): MemberStatus | [] =>
      id === null || !Number.isInteger(id) || id < 1 || id > MAX_NODE_ID
        ? []
        : { nodeId: nodeId(id), name, votes, addresses, state: 'absent', local: id === localId },
    )
    .sort((a, b) => a.nodeId - b.nodeId);

export const shortName = (name: string): string => (/^[\d.]+$/.test(name) ? name : name.replace(/\..*/, ''));

/** Corosync 3 speaks knet unless it is told otherwise, and older releases multicast (corosync.conf(5) of each). */
export const defaultTransport = (major: number | null): string => (major === 1 || major === 2 ? 'udp' : 'knet');

interface Host {
  readonly hostname: string;
  readonly addresses: readonly string[];
  readonly major: number | null;
}

/** `texts`: the copies of the file, the most authoritative first. Null on a standalone host. */
export function readConfiguredCluster(texts: readonly string[], host: Host): ClusterSettings | null {
  const copies = texts.filter((text) => /^[ \t]*[^#\s]/m.test(text)).map(readLeniently);
  const conf = copies.find(({ nodes }) => countUsable(nodes) > 0) ?? copies[0];
  if (conf === undefined) return null;
  const { name, nodes, totem } = conf;
  const networks = totem.interfaces.flatMap(({ bindnetaddr }) => bindnetaddr ?? []);
  if (isExample(nodes, networks)) return null;
  // Corosync also looks for its host name first (find_local_node in exec/totemconfig.c).
  const own =
    nodes.find((node) => shortName(proxmoxName(node) ?? '') === shortName(host.hostname)) ??
    nodes.find(({ addresses }) => addresses.some(({ address }) => host.addresses.includes(address)));
  const members = toMembers(nodes, own?.nodeId ?? 0);
  return {
    engine: 'corosync',
    clusterName: name ?? 'corosync',
    configVersion: totem.configVersion ?? 0,
    transport: totem.transport ?? defaultTransport(host.major),
    // A host that its own file does not list gets an id that no node has.
    localNode: members.find(({ local }) => local)?.nodeId ?? nodeId(MAX_NODE_ID),
    members,
  };
}
