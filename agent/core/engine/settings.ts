/** The settings of the bundled engine in corosync.conf. */
import {
  bundledLinks,
  bundledTimers,
  bundledTransport,
  findEngineErrors,
  model,
  multicastGroup,
  parse,
  restingHost,
  type BundledLink,
  type BundledTransport,
  type ConfNode,
  type CorosyncConf,
  type QuorumDevice,
  remembered,
} from '../conf/index.ts';
import { quorumSettingsOf, type QuorumSettings } from '../quorum/quorum.ts';
import { err, ok, type Result } from '../result.ts';
import { nodeId, type NodeId } from '../totem/ids.ts';
import type { LinkMode } from '../totem/links/link-types.ts';
import type { RingTimeouts } from '../totem/ring-types.ts';

export interface EngineNode {
  readonly nodeId: NodeId;
  readonly name: string | null;
  readonly votes: number;
  readonly addresses: readonly { readonly link: number; readonly address: string }[];
}

/** The settings of a link, or of a ring of the redundant ring protocol. Times in milliseconds. */
export interface LinkSettings extends Omit<BundledLink, 'mcastaddr'> {
  /**
   * The multicast group for each family, because the family is known only when the addresses are resolved. Null unless
   * the transport is udp.
   */
  readonly group: { readonly ipv4: string; readonly ipv6: string } | null;
}

/** totem.ip_version: the families that a name is resolved to; the first one is preferred. */
export type IpVersion = 'ipv4' | 'ipv6' | 'ipv4-6' | 'ipv6-4';

export type Cipher = 'none' | 'aes128' | 'aes192' | 'aes256';

export interface EngineSettings {
  readonly clusterName: string;
  readonly configVersion: number;
  /** `udp`: multicast. `udpu`: unicast. `knet`: unicast over up to eight links. */
  readonly transport: BundledTransport;
  readonly nodes: readonly EngineNode[];
  /** UDP port of the first link. */
  readonly port: number;
  /** Sorted by number. */
  readonly links: readonly LinkSettings[];
  /** From link_mode or rrp_mode. */
  readonly linkMode: LinkMode;
  /** The value in the file; `none` where it has none. */
  readonly rrpMode: 'none' | 'passive' | 'active';
  readonly ipVersion: IpVersion;
  /** Bytes of the largest IP packet. */
  readonly netmtu: number;
  readonly crypto: Cipher;
  /** The key file that corosync.conf names. */
  readonly keyFile: string | null;
  /** The key in corosync.conf itself. */
  readonly key: string | null;
  /** Most messages in one rotation of the token, by all nodes and by one; null for the engine's defaults. */
  readonly windowSize: number | null;
  readonly maxMessages: number | null;
  readonly timeouts: RingTimeouts;
  readonly quorum: QuorumSettings;
  /** The host that votes for one of two halves; null without a QDevice. */
  readonly qdevice: Pick<QuorumDevice, 'host' | 'port'> | null;
  /** The host of a QDevice that an odd number of votes does not need; or null. */
  readonly restingQDevice: string | null;
}

/** corosync.conf(5): totem.netmtu. Bytes. */
const NETMTU = 1500;

/**
 * Errors with which a node starts anyway, though no such file may be written: the mistake concerns other nodes, and a
 * cluster may have run with it since before the rule existed.
 */
const TOLERATED_AT_START = new Set(['address-unreachable', 'votes-none', 'quorum-out-of-reach', 'dotted-place']);

/** Reads the settings, or returns the reasons why the engine refuses the file, one per line. */
export const engineSettings = remembered((text): Result<EngineSettings, string> => {
  const errors = findEngineErrors(text, { dialect: 'bundled' }).filter(({ rule }) => !TOLERATED_AT_START.has(rule));
  if (errors.length > 0) return err(errors.map((found) => `line ${found.line}: ${found.message}`).join('\n'));
  const document = parse(text);
  const conf = model(document);
  const nodes: EngineNode[] = [];
  for (const node of conf.nodelist) {
    if (node.nodeId === null) return err(`node ${node.name ?? '?'} has no nodeid`);
    if (node.addresses.length === 0) return err(`node ${node.name ?? node.nodeId} has no ring0_addr`);
    nodes.push({ nodeId: nodeId(node.nodeId), name: node.name, votes: node.votes, addresses: node.addresses });
  }
  if (nodes.length === 0) return err('the nodelist is empty');
  const transport = bundledTransport(document);
  if (transport === null) return err(`unknown transport ${conf.totem.transport}`);
  const links = linksOf(conf, transport);
  const { totem } = conf;
  return ok({
    clusterName: totem.clusterName ?? '',
    configVersion: totem.configVersion ?? 0,
    transport,
    nodes: nodes.sort((a, b) => a.nodeId - b.nodeId),
    port: links[0]?.port ?? 0,
    links,
    linkMode: linkModeOf(totem, transport),
    rrpMode: oneOf(totem.rrpMode, ['none', 'passive', 'active']) ?? 'none',
    ipVersion: ipVersionOf(totem),
    netmtu: totem.netmtu ?? NETMTU,
    crypto: cipherOf(totem),
    keyFile: totem.keyFile,
    key: totem.key,
    windowSize: totem.windowSize || null,
    maxMessages: totem.maxMessages || null,
    timeouts: bundledTimers(conf),
    quorum: quorumOf(conf, nodes),
    qdevice: conf.quorum.device,
    restingQDevice: restingHost(text),
  });
});

export const ipVersionOf = ({ ipVersion }: CorosyncConf['totem']): IpVersion =>
  oneOf(ipVersion, ['ipv4', 'ipv6', 'ipv4-6', 'ipv6-4']) ?? 'ipv6-4';

type ListedNodes = Pick<EngineSettings, 'clusterName' | 'configVersion' | 'nodes'> & {
  readonly transport: string;
  readonly port: number | undefined;
};

/** The nodes of a file, even an invalid one: Corosync checks its file itself. */
export const listedNodes = remembered((text): ListedNodes => {
  const conf = model(parse(text));
  const nodes = conf.nodelist.flatMap((node): EngineNode[] =>
    node.nodeId === null || node.nodeId < 1 ? [] : [{ ...node, nodeId: nodeId(node.nodeId) }],
  );
  return {
    clusterName: conf.totem.clusterName ?? '',
    configVersion: conf.totem.configVersion ?? 0,
    transport: conf.totem.transport ?? 'knet',
    port: bundledLinks(conf, 'knet')[0]?.port,
    nodes: nodes.sort((a, b) => a.nodeId - b.nodeId),
  };
});

function linksOf(conf: CorosyncConf, transport: BundledTransport): LinkSettings[] {
  const name = conf.totem.clusterName ?? '';
  return bundledLinks(conf, transport).map(({ mcastaddr, ...link }): LinkSettings => {
    if (transport !== 'udp') return { ...link, group: null };
    const group = (family: 4 | 6): string => mcastaddr ?? multicastGroup(name, link.link, family);
    return { ...link, group: { ipv4: group(4), ipv6: group(6) } };
  });
}

/** The passive mode of redundant rings uses them in turn (Koch et al. 2002), which knet calls rr. */
function linkModeOf({ linkMode, rrpMode }: CorosyncConf['totem'], transport: BundledTransport): LinkMode {
  if (transport === 'knet') return oneOf(linkMode, ['passive', 'active', 'rr']) ?? 'passive';
  return rrpMode === 'active' ? 'active' : rrpMode === 'passive' ? 'rr' : 'passive';
}

/**
 * `secauth: on` means aes256, as in Corosync 3. A crypto_hash without a cipher asks for authentication only; all ciphers
 * here encrypt and authenticate, so such a file gets both.
 */
function cipherOf({ secauth, cryptoCipher, cryptoHash }: CorosyncConf['totem']): Cipher {
  const given = oneOf(cryptoCipher, ['none', 'aes128', 'aes192', 'aes256']);
  if (given !== null && given !== 'none') return given;
  const authenticates = cryptoHash !== null && cryptoHash !== 'none';
  return authenticates || (secauth === 'on' && given === null) ? 'aes256' : 'none';
}

const oneOf = <T extends string>(text: string | null, values: readonly T[]): T | null =>
  values.find((value) => value === text) ?? null;

function quorumOf(conf: CorosyncConf, nodes: readonly EngineNode[]): QuorumSettings {
  return quorumSettingsOf(new Map(nodes.map((node) => [node.nodeId, node.votes])), conf.quorum);
}

/** Finds this machine in the nodelist: by host name first, because in a lab every loopback address is local. */
export function localNode<N extends Pick<ConfNode, 'name' | 'addresses'>>(
  nodes: readonly N[],
  hostname: string,
  localAddresses: ReadonlySet<string>,
): N | null {
  const short = hostname.split('.')[0];
  const named = nodes.find((node) => node.name !== null && (node.name === hostname || node.name === short));
  const addressed = nodes.find((node) => node.addresses.some(({ address }) => localAddresses.has(address)));
  return named ?? addressed ?? null;
}
