/** The checks and the command of "pvecm create". pvecm writes corosync.conf first, and never checks that Corosync can use it. Pure. */
import { familyOf, plainAddress } from '../../../../agent/core/conf/address.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { checkClusterName, checkNodeAddress, isLoopback } from '../../../../agent/core/conf/valid-names.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import type { CreateRequest } from '../../../../agent/rpc/api.ts';
import { quoteAll } from '../../../../agent/core/shell-word.ts';
import type { Check } from '../../api.ts';
import { failIf, passOrFail } from './checks.ts';

export interface CreationFacts {
  readonly name: string;
  /** Of Proxmox VE. */
  readonly version: string | null;
  readonly isMounted: boolean;
  /** /etc/pve/corosync.conf exists, or the local file describes a cluster. */
  readonly isInCluster: boolean;
  /** The IP addresses of its NICs. */
  readonly addresses: readonly string[];
  /** The addresses of the host names among the links, and under the key '' those of the node's own name. */
  readonly resolved: ReadonlyMap<string, readonly string[]>;
}

/** knet has 16 bits for a node id. */
const MAX_NODE_ID = 65_535;

export const formatCreateCommand = ({ clusterName, links, nodeId, votes }: CreateRequest): string =>
  quoteAll([
    'pvecm',
    'create',
    clusterName,
    ...links.flatMap(({ address, link, priority }) => [
      `--link${link}`,
      priority === null ? address : `${address},priority=${priority}`,
    ]),
    ...(nodeId === null ? [] : ['--nodeid', String(nodeId)]),
    ...(votes === 1 ? [] : ['--votes', String(votes)]),
  ]);

/** `address`: '' for the node's own name, which pvecm uses when no link is given. */
function whyNotLocal({ addresses, name, resolved }: CreationFacts, address: string): string | null {
  const valid = address === '' ? null : checkNodeAddress(address);
  if (valid?.ok === false) return fullSentence(valid.error);
  const found = familyOf(address) === null ? (resolved.get(address) ?? []) : [address];
  const subject = address === '' ? `The host name ${name}` : address;
  if (found.length === 0) return `${subject} does not resolve on ${name}. Enter an IP address.`;
  const own = addresses.map((candidate) => plainAddress(candidate));
  if (found.some((candidate) => isLoopback(candidate)))
    return `${subject} is a loopback address, which no other node can reach. Enter an address of a NIC.`;
  return found.some((candidate) => own.includes(plainAddress(candidate)))
    ? null
    : `${subject} is not an address of ${name}, which has ${listed(addresses)}.`;
}

function whyNotLinks(facts: CreationFacts, { links }: CreateRequest): string | null {
  if (new Set(links.map(({ link }) => link)).size < links.length) return 'Two links have the same number.';
  if (new Set(links.map(({ address }) => plainAddress(address))).size < links.length)
    return 'Two links have the same address.';
  const addresses = links.length === 0 ? [''] : links.map(({ address }) => address);
  return addresses.flatMap((address) => whyNotLocal(facts, address) ?? []).join(' ') || null;
}

function whyNotHost({ isInCluster, isMounted, name, version }: CreationFacts): string | null {
  if (Number.parseInt(version ?? '6', 10) < 6)
    return `${name} runs Proxmox VE ${version} with Corosync 2, which this app cannot configure. Run "pvecm create" there, or upgrade the host.`;
  if (!isMounted) return `/etc/pve is not mounted on ${name}. Run "systemctl start pve-cluster" there.`;
  return isInCluster ? `${name} already has a corosync.conf. Separate the host from its cluster first.` : null;
}

export function checkCreation(facts: CreationFacts, request: CreateRequest): Check[] {
  const { clusterName, linkMode, nodeId, votes } = request;
  const name = checkClusterName(clusterName);
  return [
    passOrFail(
      'host',
      'Standalone host',
      whyNotHost(facts),
      `${facts.name} is not in a cluster. Its guests and settings are kept.`,
    ),
    ...failIf('name', 'Cluster name', name.ok ? null : fullSentence(name.error)),
    passOrFail(
      'links',
      'Links',
      whyNotLinks(facts, request),
      `Every link uses an address that belongs to ${facts.name}.`,
    ),
    ...failIf(
      'link-mode',
      'Link mode',
      linkMode === 'active'
        ? 'pvecm always writes link_mode: passive. Create the cluster in that mode, then change the mode under Configuration.'
        : null,
    ),
    ...failIf('votes', 'Votes', votes >= 1 ? null : 'The first node needs at least one vote to be quorate.'),
    ...failIf(
      'node-id',
      'Node ID',
      (nodeId ?? 1) <= MAX_NODE_ID ? null : `With knet, a node ID must be at most ${MAX_NODE_ID}.`,
    ),
  ];
}
