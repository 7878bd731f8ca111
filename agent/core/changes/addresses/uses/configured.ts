/** Judges the storages, resources, fence devices and cluster networks by their configuration, so also those without a connection. Pure. */
import { isInNetwork } from '../../../conf/datacenter.ts';
import { deviceOf } from '../../../conf/index.ts';
import { contains, subnetOf } from '../cidr.ts';
import { listTransferNetworks } from '../outcomes.ts';
import type { LinkPlan } from '../plan-links.ts';
import type { KnownNode } from '../plan-moves.ts';
import { canStart } from '../../../conf/floating-address.ts';
import {
  findMove,
  findReach,
  isLeftBehind,
  listAddressesAfter,
  listOwnAddresses,
  type MovingCluster,
  type Reach,
} from '../reach.ts';
import { resolveServer, type Server } from '../servers.ts';
import type { Storing } from '../store-address.ts';
import * as RULES from './rules.ts';
import type { Rule, Use } from './rules.ts';

/** Null where the trial's tests are enough. */
const SERVER_RULES: Readonly<Record<Server['kind'], Readonly<Record<Exclude<Reach, 'unaffected'>, Rule | null>>>> = {
  storage: {
    'old-address': RULES.STORAGE,
    unreachable: RULES.NO_ROUTE,
    'left-behind': RULES.LEFT_BEHIND,
    'new-source': RULES.STORAGE_CLIENT,
  },
  fence: {
    'old-address': RULES.FENCE,
    unreachable: RULES.NO_ROUTE,
    'left-behind': RULES.LEFT_BEHIND,
    'new-source': null,
  },
  qdevice: {
    'old-address': RULES.QDEVICE,
    unreachable: RULES.QDEVICE,
    'left-behind': RULES.LEFT_BEHIND,
    'new-source': null,
  },
  resource: {
    'old-address': RULES.RESOURCE,
    unreachable: RULES.OTHER_RESOURCE,
    'left-behind': RULES.OTHER_RESOURCE,
    'new-source': null,
  },
};

function findServerRule(cluster: MovingCluster, node: KnownNode, server: Server, address: string): Rule | null {
  const { host, isDisabled, kind } = server;
  const reach = findReach(cluster, node, address);
  // A server that is off does not answer the probe for a free address.
  const isTaken = cluster.moves.some(({ isPresent, to }) => !isPresent && to.address === address);
  if (isTaken) return RULES.TAKEN;
  if (reach === 'unaffected' || (isDisabled && reach === 'new-source')) return null;
  if (isDisabled) return RULES.DISABLED;
  // An agent resolves a name at each call, so it may well follow /etc/hosts.
  const mayFollow = reach === 'old-address' && host !== address && (kind === 'resource' || kind === 'fence');
  return mayFollow ? RULES.OTHER_RESOURCE : SERVER_RULES[kind][reach];
}

export function listServerUses(cluster: MovingCluster, node: KnownNode, servers: readonly Server[]): Use[] {
  const { name, network } = node;
  return servers.flatMap((server): Use[] => {
    const { host, isDisabled, user } = server;
    const addresses = resolveServer(network, server);
    if (addresses.length === 0 && !isDisabled && cluster.moves.some(({ from }) => from !== null)) {
      const describe = (nodes: string): string => `${user} uses ${host}, which does not resolve on ${nodes}`;
      return [{ rule: RULES.UNKNOWN, subject: `${user} (${host})`, node: name, describe }];
    }
    return addresses.flatMap((address) => {
      const rule = findServerRule(cluster, node, server, address);
      const place = host === address ? address : `${host} at ${address}`;
      return rule === null
        ? []
        : { rule, subject: `${user} (${place})`, node: name, describe: () => `${user} uses ${place}` };
    });
  });
}

export function listFloatingUses(cluster: MovingCluster, node: KnownNode): Use[] {
  const { name, network } = node;
  const { device, from = null, to } = findMove(cluster, node) ?? {};
  if (from === null || to === undefined) return [];
  const before = listOwnAddresses(network);
  const after = listAddressesAfter(cluster, node);
  const ofResources = network.resources.flatMap(({ floating, id, isDisabled }) =>
    (floating?.addresses ?? []).flatMap((address): Use[] => {
      const reach = findReach(cluster, node, address);
      const isLost = floating !== null && canStart(floating, address, before) && !canStart(floating, address, after);
      const use = {
        subject: `the resource ${id} (${address})`,
        node: name,
        describe: () => `the resource ${id} has ${address}`,
      };
      if (!isLost && !isLeftBehind(reach) && reach !== 'old-address') return [];
      if (isDisabled) return [{ ...use, rule: RULES.DISABLED }];
      if (reach === 'old-address') return [{ ...use, rule: RULES.RESOURCE }];
      const describe = (nodes: string): string =>
        `the resource ${id} could no longer start ${address} on ${nodes}, unless it has nic=${device} and cidr_netmask=${floating?.prefix ?? from.prefix}`;
      return [isLost ? { ...use, rule: RULES.STRANDED, describe } : { ...use, rule: RULES.FLOATING }];
    }),
  );
  const aliases = before
    .filter(({ address }) => address !== from.address && contains(from, address) && !contains(to, address))
    .map(({ address }) => ({ subject: `${address} on ${name}`, describe: () => `${name} also has ${address}` }));
  return [...ofResources, ...aliases.map((alias) => ({ ...alias, rule: RULES.FLOATING, node: name }))];
}

/** A program that applies a new network configuration deletes the addresses that it does not know. */
export function listReloadUses(cluster: MovingCluster, node: KnownNode, storing: Storing | undefined): Use[] {
  if (storing?.kind !== 'manual' || storing.program === 'the network scripts') return [];
  const { program } = storing;
  const { device } = findMove(cluster, node) ?? {};
  // "netplan apply" configures all interfaces again.
  const reloaded = listOwnAddresses(node.network).filter((own) => program === 'netplan' || own.device === device);
  return node.network.resources.flatMap(({ floating, id, isDisabled }) => {
    const isHit = reloaded.some((own) =>
      floating?.nic ? floating.nic === own.device : floating?.addresses.some((address) => contains(own, address)),
    );
    const describe = (nodes: string): string =>
      `the reload of ${program} in the last step can remove the address of ${id} on ${nodes}`;
    return isHit && !isDisabled ? { rule: RULES.RELOAD, subject: `the resource ${id}`, node: node.name, describe } : [];
  });
}

export function listTransferUses(cluster: MovingCluster, node: KnownNode): Use[] {
  const { from = null, to } = findMove(cluster, node) ?? {};
  if (from === null || to === undefined) return [];
  return listTransferNetworks(cluster, node.network).flatMap(({ cidr, key }): Use[] => {
    const use = { subject: `the ${key} network ${cidr}`, node: node.name };
    if (!isInNetwork(from.address, cidr)) return [];
    if (!listAddressesAfter(cluster, node).some(({ address }) => isInNetwork(address, cidr))) {
      const describe = (nodes: string): string =>
        `${nodes} would leave ${use.subject}, so the line "${key}:" needs network=${subnetOf(to)}`;
      return [{ ...use, rule: RULES.LOST_NETWORK, describe }];
    }
    const hasTwo = cluster.manager === 'proxmox' && isInNetwork(to.address, cidr);
    return hasTwo
      ? [{ ...use, rule: RULES.TWO_ADDRESSES, describe: (nodes) => `${use.subject} changes on ${nodes}` }]
      : [];
  });
}

export const listNameServerUses = (cluster: MovingCluster, node: KnownNode): Use[] =>
  node.network.nameServers.flatMap((server) => {
    const reach = findReach(cluster, node, server);
    const describe = (nodes: string): string => `${server} is a name server of ${nodes}`;
    return reach === 'old-address' || isLeftBehind(reach)
      ? { rule: RULES.NAME_SERVER, subject: server, node: node.name, describe }
      : [];
  });

/** The programs that read the addresses of the links from Corosync. */
export function listLinkUses(
  { conf, isNewLink, link }: MovingCluster & LinkPlan,
  { name: node, network }: KnownNode,
): Use[] {
  if (link === null || isNewLink) return [];
  const use = (rule: Rule, describe: Use['describe']): Use[] => [{ rule, subject: node, node, describe }];
  const version = link === 0 && deviceOf(conf) !== null ? network.qdeviceVersion : null;
  return [
    ...(network.runsDlm ? use(RULES.DLM, (nodes) => `dlm_controld runs on ${nodes}`) : []),
    ...(version === '' ? use(RULES.UNKNOWN_QDEVICE_CLIENT, (nodes) => `its version is unknown on ${nodes}`) : []),
    // Commit d99c195 of corosync-qdevice ended that.
    ...(/^(\d+:)?(2\.|3\.0\.0\b)/.test(version ?? '')
      ? use(RULES.OLD_QDEVICE_CLIENT, (nodes) => `version ${version} of corosync-qdevice runs on ${nodes}`)
      : []),
  ];
}
