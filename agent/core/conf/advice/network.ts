/** Design advice on the links and their encryption. */
import { familyOf, networkOf, specialOf } from '../address.ts';
import { findUsableLinks } from '../consequences/network.ts';
import { nameNodes } from '../consequences/tolerance.ts';
import { transportOf } from '../defaults.ts';
import { encryptionOf } from '../encryption.ts';
import { findOwnAddress, subnetOf } from '../machines/addresses.ts';
import { placedNodes, type PlacedNode } from '../machines/machine.ts';
import { findStorageLinks, STORAGE_RISK } from '../machines/storage-networks.ts';
import { linksOf, model } from '../model.ts';
import { listed } from '../named-node.ts';
import { switchingToKnet } from '../rules/totem.ts';
import { entryAt, sectionsAt, type ConfDocument } from '../syntax.ts';
import type { DesignFacts, Weakness } from './advice.ts';

const nameOf = ({ node }: PlacedNode): string => node.name ?? node.addresses[0]?.address ?? `node ${node.nodeId}`;
const nameAll = (nodes: readonly PlacedNode[]): string => nameNodes(nodes.map((node) => ({ name: nameOf(node) })));
const findLine = (node: PlacedNode | undefined, link: number | undefined): number | null =>
  node?.section.entries.findLast(({ name }) => name === `ring${link}_addr`)?.line ?? null;

export function reviewLinks(document: ConfDocument, facts: DesignFacts): Weakness[] {
  const nodes = placedNodes(document, facts.machines ?? []);
  const links = findUsableLinks(document, facts.dialect);
  if (nodes.length === 1 || (nodes.length === 0 && links.length === 0)) return [];
  const redundancy =
    links.length < 2
      ? (checkPartialLinks(document, nodes) ?? describeSingleLink(document, facts, nodes, links))
      : (checkSharedNic(nodes, links) ?? checkSharedSubnet(nodes, links));
  return [redundancy, checkStorageNetwork(document, facts), checkHostNames(facts, nodes)].filter(
    (weakness) => weakness !== null,
  );
}

function describeSingleLink(
  document: ConfDocument,
  { dialect }: DesignFacts,
  nodes: readonly PlacedNode[],
  [link]: readonly number[],
): Weakness | null {
  if (link === undefined) return null;
  const transport = transportOf({ document, dialect });
  const canAdd = dialect === 'bundled' || (dialect === 'corosync3' && transport === 'knet');
  return {
    rule: 'single-link',
    line: findLine(nodes[0], link) ?? sectionsAt(document, 'totem.interface')[0]?.line ?? null,
    message: 'All cluster traffic uses one link.',
    why: 'A NIC failure isolates a node, and a switch failure stops the cluster. A bond does not replace a second link: it can keep using a member that passes no traffic.',
    remedy: canAdd
      ? 'Add a second link on a separate NIC and switch.'
      : dialect === 'corosync2'
        ? 'Add a second ring with "rrp_mode: passive" on a separate NIC and switch.'
        : `Change the transport from ${transport} to knet and add a second link.`,
    isSinglePointOfFailure: true,
    actions: canAdd ? ['add-link'] : [],
    coveredBy: ['worse-links', 'links-need-knet'],
  };
}

function checkPartialLinks(document: ConfDocument, nodes: readonly PlacedNode[]): Weakness | null {
  const single = nodes.filter(({ node }) => node.addresses.length === 1);
  const [first] = single;
  const missing = linksOf(document).find((link) => link !== first?.node.addresses[0]?.link);
  if (first === undefined || missing === undefined) return null;
  return {
    rule: 'node-single-link',
    line: first.section.line,
    message: `${nameAll(single)} ${single.length === 1 ? 'has' : 'have'} only one link.`,
    why: 'When that link fails, the node is cut off from the cluster.',
    remedy: `Give every node a ring${missing}_addr.`,
    isSinglePointOfFailure: true,
    coveredBy: ['link-missing', 'address-missing', 'worse-links'],
  };
}

/** The value that `read` gives for all links of a node; null when they differ, or one is unknown. */
function findShared(
  node: PlacedNode,
  links: readonly number[],
  read: (address: string) => string | null,
): string | null {
  let shared: string | null = null;
  for (const { address, link } of node.node.addresses) {
    if (!links.includes(link)) continue;
    const value = read(address);
    if (value === null || (shared !== null && value !== shared)) return null;
    shared = value;
  }
  return shared;
}

const nameLinks = (links: readonly number[]): string => `Links ${listed(links.map(String))}`;

function checkSharedNic(nodes: readonly PlacedNode[], links: readonly number[]): Weakness | null {
  // A VLAN (eth0.10) and an alias (eth0:1) use the NIC of their parent.
  const findNic = (node: PlacedNode): string | null =>
    findShared(
      node,
      links,
      (address) => findOwnAddress(node.machine, address)?.interface?.replace(/[.:@].*/, '') ?? null,
    );
  const affected = nodes.filter((node) => ![null, 'lo'].includes(findNic(node)));
  const [first] = affected;
  if (first === undefined) return null;
  const nics = [...new Set(affected.flatMap((node) => findNic(node) ?? []))];
  const isBonded = nics.every((nic) => /^(bond|team)/.test(nic));
  return {
    rule: 'links-share-nic',
    line: findLine(first, links[1]),
    message: `${nameLinks(links)} share ${nics.length === 1 ? `interface ${nics.join()}` : 'one interface'} on ${affected.length === nodes.length ? 'every node' : nameAll(affected)}.`,
    why: isBonded
      ? 'A failure or congestion on that bond affects all of these links.'
      : 'The links fail together if that interface, its cable or its switch fails.',
    remedy: 'Put one link on a separate NIC and switch.',
    isSinglePointOfFailure: !isBonded,
    actions: ['add-link'],
    coveredBy: ['address-on-two-links'],
  };
}

function checkSharedSubnet(nodes: readonly PlacedNode[], links: readonly number[]): Weakness | null {
  const findSubnet = (node: PlacedNode, address: string): string | null => {
    const own = findOwnAddress(node.machine, address);
    if (own !== undefined && own.prefix > 0) return subnetOf(own);
    const family = familyOf(address);
    return family === null || specialOf(address) !== null ? null : networkOf(address, family === 4 ? 24 : 64);
  };
  const [first] = nodes;
  const findCommon = (node: PlacedNode): string | null =>
    findShared(node, links, (address) => findSubnet(node, address));
  if (first === undefined || !nodes.every((node) => findCommon(node) !== null)) return null;
  const isKnown = first.node.addresses.every(
    ({ address }) => (findOwnAddress(first.machine, address)?.prefix ?? 0) > 0,
  );
  return {
    rule: 'links-share-subnet',
    line: findLine(first, links[1]),
    message: `${nameLinks(links)} ${isKnown ? 'share' : 'appear to share'} subnet ${findCommon(first)}.`,
    why: `Linux normally sends all traffic for a subnet through one NIC, so the links would fail together.${isKnown ? '' : ' The subnet is an estimate, because the file does not contain netmasks.'}`,
    remedy: 'Put one link in a separate subnet, on its own NIC and switch.',
    isSinglePointOfFailure: true,
    actions: ['add-link'],
    coveredBy: ['address-on-two-links'],
  };
}

function checkStorageNetwork(document: ConfDocument, { machines = [] }: DesignFacts): Weakness | null {
  const shared = findStorageLinks(document, machines).find(({ isPreferred }) => isPreferred);
  if (shared === undefined) return null;
  const { entry, link, server, subnet } = shared;
  return {
    rule: 'storage-on-active-link',
    line: entry.line,
    message: `Link ${link} shares ${subnet} with the ${server.protocol} server ${server.address}.`,
    why: STORAGE_RISK,
    remedy: 'Assign the highest knet_link_priority to a link on a dedicated network, and keep this link as a fallback.',
    isSinglePointOfFailure: false,
    coveredBy: ['link-on-storage-network'],
  };
}

/** pcs writes host names by default, and the Proxmox VE guide advises against them. */
function checkHostNames({ proxmox }: DesignFacts, nodes: readonly PlacedNode[]): Weakness | null {
  if (proxmox !== true) return null;
  const findName = ({ node }: PlacedNode) => node.addresses.find(({ address }) => familyOf(address) === null);
  const first = nodes.find((node) => findName(node) !== undefined);
  if (first === undefined) return null;
  return {
    rule: 'link-uses-names',
    line: findLine(first, findName(first)?.link),
    message: `Link ${findName(first)?.link} uses host names instead of IP addresses.`,
    why: 'A later change to DNS or /etc/hosts can break the cluster at the next Corosync restart.',
    remedy: 'Replace each name with the address that it resolves to.',
    isSinglePointOfFailure: false,
    coveredBy: ['name-only-in-dns', 'name-unresolved', 'name-loopback', 'name-differs'],
  };
}

export function reviewEncryption(document: ConfDocument, { builds, dialect }: DesignFacts): Weakness[] {
  const { cipher, hash } = encryptionOf(model(document).totem, dialect, builds);
  if (cipher !== 'none') return [];
  const needsKnet = dialect === 'corosync3' && transportOf({ document, dialect }) !== 'knet';
  const place =
    entryAt(document, 'totem', 'crypto_cipher') ??
    entryAt(document, 'totem', 'secauth') ??
    sectionsAt(document, 'totem')[0];
  return [
    {
      rule: 'no-encryption',
      line: place?.line ?? null,
      message: 'Cluster traffic is not encrypted.',
      why: `Anyone on the cluster network can ${hash === 'none' ? 'read and forge' : 'read'} it.`,
      remedy: `${needsKnet ? 'Change the transport to knet, and turn' : 'Turn'} on encryption. Every node needs the same authkey, which an apply creates if necessary.`,
      isSinglePointOfFailure: false,
      fix: dialect === 'corosync2' ? null : switchingToKnet({ dialect, document }),
      coveredBy: ['no-crypto', 'encryption-differs', 'worse-security'],
    },
  ];
}
