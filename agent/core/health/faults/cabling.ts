/**
 * Rules for the hardware under the links. Those for bonds follow "Corosync Over Bonds" in the Proxmox VE administration guide. A node
 * whose devices or switches are unknown gives no finding.
 */
import { listed } from '../../conf/named-node.ts';
import type { Facts } from '../cluster/facts.ts';
import type { Evidence, Finding, Severity } from '../finding.ts';
import {
  flattenDevices,
  isCutBy,
  listNics,
  listSwitches,
  switchKey,
  type Device,
  type NodeCabling,
} from '../topology/cabling.ts';
import { findCabling } from '../topology/node-cabling.ts';
import { reportFault, type Occurrence } from './fault.ts';
import type { FaultId } from '../finding-ids.ts';

export interface CabledNode extends NodeCabling {
  readonly nodeId: number;
  readonly name: string;
  /** The number of its configured links. `links` has only those whose device is known. */
  readonly linkCount: number;
}

type CablingRule = (nodes: readonly CabledNode[]) => Occurrence[];

const MAX_LISTED = 6;

/** `links`: those of the node that it is about. */
type Seen = Evidence & { readonly links: readonly number[] };

/** One finding for all nodes on which something was seen. */
function onCabledNodes(
  seen: readonly Seen[],
  describe: (nodes: string) => readonly [lead: string, detail?: string],
  remedy: string,
): Occurrence[] {
  const nodes = [...new Set(seen.map(({ node }) => node))];
  if (nodes.length === 0) return [];
  const [message, detail] = describe(nodes.length > MAX_LISTED ? `${nodes.length} nodes` : listed(nodes));
  const evidence = seen.slice(0, MAX_LISTED).map(({ node, text }) => ({ node, text }));
  const links = [...new Set(seen.flatMap((found) => found.links))].sort((a, b) => a - b);
  return [{ message, ...(detail && { detail }), nodes, links, evidence, remedy }];
}

/** `describe` returns what is wrong with a bond, or null. */
const inspectBonds = (nodes: readonly CabledNode[], describe: (bond: Device) => string | null): Seen[] =>
  nodes.flatMap(({ links, name: node }) =>
    links.flatMap(({ device, link }) =>
      flattenDevices(device).flatMap((lower) => {
        const text = lower.kind === 'bond' ? describe(lower) : null;
        return text === null ? [] : { node, links: [link], text: `Link ${link} uses ${lower.name}, which ${text}.` };
      }),
    ),
  );

const balancingBonds: CablingRule = (nodes) =>
  onCabledNodes(
    inspectBonds(nodes, ({ bond }) => (bond?.mode.startsWith('balance-') ? `has mode ${bond.mode}` : null)),
    (names) => [
      `A link uses a load-balancing bond on ${names}.`,
      'If one member stops passing packets, only some nodes lose contact, and the whole cluster may be fenced.',
    ],
    'Use active-backup, or 802.3ad with a fast LACP rate, or give the link a NIC of its own.',
  );

const slowLacp: CablingRule = (nodes) =>
  onCabledNodes(
    inspectBonds(nodes, ({ bond }) => (bond?.lacpRate === 'slow' ? 'has lacp_rate slow' : null)),
    (names) => [
      `A link uses an LACP bond with the slow rate on ${names}.`,
      'The bond needs 90 s to drop a silent member, and nodes may be fenced before that.',
    ],
    'Set the LACP rate to fast on the nodes (bond-lacp-rate fast) and on the switch. The bond then needs 3 s.',
  );

const thinBonds: CablingRule = (nodes) =>
  onCabledNodes(
    inspectBonds(nodes, ({ below }) => {
      const dead = below.filter(({ hasCarrier }) => !hasCarrier).map(({ name }) => name);
      // Without any working member the link is down, which faults/links.ts reports.
      if (below.length - dead.length >= 2 || (dead.length > 0 && dead.length === below.length)) return null;
      return dead.length > 0
        ? `has no carrier on ${listed(dead)}`
        : `has ${below.length === 0 ? 'no' : 'only one'} member`;
    }),
    (names) => [`A bond under a link has fewer than two working members on ${names}, so it is not redundant.`],
    'Check the cable and the switch port of the missing member, and whether its NIC has a new name. Otherwise add a second NIC to the bond.',
  );

const bondInsteadOfLink: CablingRule = (nodes) =>
  onCabledNodes(
    inspectBonds(
      nodes.filter(({ linkCount }) => linkCount === 1),
      () => 'is its only path',
    ),
    (names) => [
      `The only link uses a bond on ${names}.`,
      'A bond does not replace a second link: a member that keeps its carrier but passes no packets interrupts the cluster.',
    ],
    'Add a second link on a separate NIC and switch.',
  );

const dynamicAddresses: CablingRule = (nodes) =>
  onCabledNodes(
    nodes.flatMap(({ links, name: node }) =>
      links.flatMap(({ device, isDynamic, link }) =>
        isDynamic
          ? { node, links: [link], text: `The address of link ${link} on ${device.name} has a limited lifetime.` }
          : [],
      ),
    ),
    (names) => [
      `A link address comes from DHCP or SLAAC on ${names}.`,
      'The link fails if the address expires or changes.',
    ],
    'Configure the address statically. In a cloud, keep DHCP, and reserve the address with the provider instead.',
  );

const sharedSwitches: CablingRule = (nodes) =>
  listSwitches(nodes.flatMap(({ links }) => links.map(({ device }) => device))).flatMap((shared) =>
    onCabledNodes(
      nodes
        .filter(({ linkCount, links }) => linkCount > 1 && links.length === linkCount)
        .filter(({ links, nodeId }) => links.every(({ device }) => isCutBy([switchKey(shared)], nodeId, device)))
        .map(({ links, name: node }) => {
          const nics = new Set(
            links
              .flatMap(({ device }) => listNics(device))
              .flatMap(({ name, neighbor }) => (neighbor?.id === shared.id ? `${name} (port ${neighbor.port})` : [])),
          );
          return {
            node,
            links: links.map(({ link }) => link),
            text: `LLDP reports ${shared.name} on ${listed([...nics])}.`,
          };
        }),
      (names) => [`All links of ${names} depend on the switch ${shared.name}, so they fail together.`],
      'Connect one of the links to another switch.',
    ),
  );

/** A node counts as miswired if it has two links on each other's switches, and no fewer nodes have them the other way around. */
const swappedCables: CablingRule = (nodes) => {
  const findSwitch = ({ links }: CabledNode, wanted: number) => {
    const [only, another] = listSwitches(links.filter(({ link }) => link === wanted).map(({ device }) => device));
    return another === undefined ? only : undefined;
  };
  const numbers = [...new Set(nodes.flatMap(({ links }) => links.map(({ link }) => link)))];
  const pairs = numbers.flatMap((a) => numbers.filter((b) => a < b).map((b) => [a, b] as const));
  return pairs.flatMap(([a, b]) => {
    const wired = nodes.flatMap((node) => {
      const first = findSwitch(node, a);
      const second = findSwitch(node, b);
      return first && second && first.id !== second.id ? { node: node.name, first, second } : [];
    });
    const countWith = (first: string, second: string): number =>
      wired.filter((other) => other.first.id === first && other.second.id === second).length;
    const odd = wired.filter(({ first, second }) => countWith(second.id, first.id) >= countWith(first.id, second.id));
    return onCabledNodes(
      odd.map(({ first, node, second }) => ({
        node,
        links: [a, b],
        text: `Link ${a} is on ${first.name} port ${first.port}, and link ${b} on ${second.name} port ${second.port}.`,
      })),
      (names) => [
        odd.length === wired.length
          ? `The cables of links ${a} and ${b} appear to be swapped on some of ${names}: the nodes use opposite switches.`
          : `The cables of links ${a} and ${b} appear to be swapped on ${names}: each link is on the switch that the other nodes use for the other link.`,
      ],
      'Connect each link to the same switch on all nodes. Move one cable at a time, and only while the other link works.',
    );
  });
};

const qdeviceOnLink: CablingRule = (nodes) =>
  onCabledNodes(
    nodes.flatMap(({ links, name: node, qdevice }) => {
      const nics = qdevice === null ? [] : listNics(qdevice.device).map(({ name }) => name);
      const shared = links.find(
        ({ device }) =>
          device.name === qdevice?.device.name || listNics(device).some(({ name }) => nics.includes(name)),
      );
      return shared === undefined
        ? []
        : {
            node,
            links: [shared.link],
            text: `The route to the QDevice uses ${qdevice?.device.name}, and link ${shared.link} uses ${shared.device.name}.`,
          };
    }),
    (names) => [
      `The route to the QDevice shares an interface with a link on ${names}.`,
      'One failure can take away both the link and the QDevice vote.',
    ],
    'Route to the QDevice through a NIC that no link uses. An open connection keeps its old address, so then restart the QDevice client on one node at a time.',
  );

const cabledNodes = new WeakMap<Facts, CabledNode[]>();

/** The links of a single node carry no traffic. */
function listCabledNodes(facts: Facts): CabledNode[] {
  const { nodes } = facts;
  return cabledNodes.getOrInsertComputed(facts, () =>
    nodes.flatMap((node) => {
      const cabling = nodes.length > 1 ? findCabling(node, nodes) : null;
      return cabling === null
        ? []
        : { ...cabling, nodeId: node.nodeId, name: node.name, linkCount: node.addresses.length };
    }),
  );
}

const entry = (id: FaultId, severity: Severity, rule: CablingRule, explanation: string, fixSummary: string) =>
  ({
    id,
    check: 'quorum',
    needs: ['cabling'],
    severity,
    impact: 'advice',
    explanation,
    fixSummary,
    rule,
    find: (_hosts: unknown, facts: Facts) => rule(listCabledNodes(facts)),
  }) as const;

export const CABLING_FAULTS = [
  entry(
    'swapped-cables',
    'warning',
    swappedCables,
    'Two links of a node are on each other’s switches.',
    'Connect each link to the same switch on all nodes. Move one cable at a time, and only while the other link works.',
  ),
  entry(
    'shared-switch',
    'warning',
    sharedSwitches,
    'All links of a node depend on one switch.',
    'Connect one of the links to another switch.',
  ),
  entry(
    'bond-mode',
    'warning',
    balancingBonds,
    'A link uses a load-balancing bond.',
    'Use active-backup, or 802.3ad with the fast LACP rate, or give the link its own NIC.',
  ),
  entry(
    'bond-lacp-slow',
    'warning',
    slowLacp,
    'A link uses an LACP bond with the slow rate.',
    'Set the LACP rate to fast on the nodes (`bond-lacp-rate fast`) and on the switch. The bond then drops a silent member after 3 seconds instead of 90.',
  ),
  entry(
    'bond-members',
    'warning',
    thinBonds,
    'A bond under a link has fewer than two working members.',
    'Check the cable and the switch port of the missing member, or add a second NIC to the bond.',
  ),
  entry(
    'address-dynamic',
    'warning',
    dynamicAddresses,
    'The address of a link comes from DHCP or SLAAC.',
    'Configure the address statically. In a cloud, keep DHCP and reserve the address with the provider.',
  ),
  entry(
    'bond-only-link',
    'info',
    bondInsteadOfLink,
    'A bond is used in place of a second link.',
    '[Add a second link](guides/add-link.md) on another NIC and switch. A bond does not notice a member that has a carrier but passes no packets.',
  ),
  entry(
    'qdevice-route',
    'info',
    qdeviceOnLink,
    'The route to the QDevice shares an interface with a link.',
    'Route to the QDevice through a NIC that no link uses. Then restart the QDevice client on one node at a time.',
  ),
];

export const findCablingFaults = (nodes: readonly CabledNode[]): Finding[] =>
  CABLING_FAULTS.flatMap((fault) => fault.rule(nodes).map((found) => reportFault(fault, found)));
