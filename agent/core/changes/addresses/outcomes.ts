/** What must still work without the old addresses. The trial rolls back if one of these outcomes is lost. Pure. */
import { isInNetwork, listNetworks, readTransfers } from '../../conf/datacenter.ts';
import type { DependentAnswer } from '../dependents/change.ts';
import type { NodeNetwork } from './node-network.ts';
import type { KnownCluster, KnownNode } from './plan-moves.ts';
import { canStart } from '../../conf/floating-address.ts';
import { findMove, findReach, listOwnAddresses, type MovingCluster } from './reach.ts';
import { isUsedOn, listServers, resolveServer } from './servers.ts';
import { listStorageSessions } from './uses/connections.ts';

/** A test that runs on a node. */
export interface Probe {
  /** `port` opens a new connection, because an open one or a cache can hide that the server is gone. */
  readonly kind: 'port' | 'storage' | 'mount' | 'fence';
  /** The host and the port, the ID, or the mount point. */
  readonly args: readonly string[];
  /** Such as `the storage nas`. */
  readonly subject: string;
}

export const listTransferNetworks = ({ manager }: Pick<KnownCluster, 'manager'>, { datacenter }: NodeNetwork) =>
  listNetworks(readTransfers(datacenter), manager === 'proxmox');

/** A node that keeps its address has none, because the plan refuses if its servers change theirs. */
export function listProbes(cluster: MovingCluster, node: KnownNode): Probe[] {
  if (findMove(cluster, node) === undefined) return [];
  const { name, network } = node;
  const servers = listServers(cluster, node).filter(({ isDisabled }) => !isDisabled);
  const probe = (kind: Probe['kind'], subject: string, ...args: string[]): Probe => ({ kind, subject, args });
  const probes = [
    ...servers.flatMap((server) => {
      const { host, id, kind, port, user } = server;
      const addresses = resolveServer(network, server);
      const isAffected = addresses.some((address) => findReach(cluster, node, address) !== 'unaffected');
      if (kind === 'fence') return id !== null && isAffected ? probe('fence', user, id) : [];
      return port === null ? [] : probe('port', user, host, `${port}`);
    }),
    ...listStorageSessions(node)
      .filter(
        ({ address }) =>
          !servers.some((server) => server.port !== null && resolveServer(network, server).includes(address)),
      )
      .map(({ address, port, protocol }) => probe('port', `the ${protocol} session`, address, `${port}`)),
    ...network.storages
      .filter((storage) => isUsedOn(storage, name) && (storage.isShared || servers.some(({ id }) => id === storage.id)))
      .map(({ id }) => probe('storage', `the storage ${id}`, id)),
    ...network.mounts.flatMap(({ isMounted, target }) =>
      isMounted ? probe('mount', `the mount ${target}`, target) : [],
    ),
  ];
  return [...new Map(probes.map((found) => [JSON.stringify(found), found])).values()];
}

export function describeFailure({ args, kind, subject }: Probe, nodes: string): string {
  if (kind === 'port') return `the server of ${subject}, ${args.join(':')}, is unreachable from ${nodes}`;
  return `${subject} is ${kind === 'storage' ? 'not active' : 'not responding'} on ${nodes}`;
}

/**
 * Returns a clause for each floating address and cluster network that the node has lost. The configuration is that of `now`, because it
 * may have been edited since the plan.
 */
export function listLostNetworks(cluster: MovingCluster, node: KnownNode, now: NodeNetwork): string[] {
  const before = listOwnAddresses({ ...now, addresses: listOwnAddresses(node.network) });
  const after = listOwnAddresses(now);
  const stranded = now.resources.flatMap(({ floating, id, isDisabled }) =>
    floating === null || isDisabled
      ? []
      : floating.addresses
          .filter((address) => canStart(floating, address, before) && !canStart(floating, address, after))
          .map((address) => `the resource ${id} has no network for ${address}`),
  );
  const planned = findMove(cluster, node)?.to ?? [];
  const missing = listTransferNetworks(cluster, now)
    .filter(({ cidr }) => [before, planned].flat().some(({ address }) => isInNetwork(address, cidr)))
    .filter(({ cidr }) => !after.some(({ address }) => isInNetwork(address, cidr)))
    .map(({ cidr, key }) => `the ${key} network ${cidr} has no address`);
  return [...now.unsearched.map((what) => `${what} cannot be read`), ...stranded, ...missing];
}

/** The row of the plan that names the outcomes; none for a cluster that has none. */
export function describeOutcomes(cluster: MovingCluster): DependentAnswer[] {
  const subjects = cluster.moves.flatMap(({ node }) => [
    ...listProbes(cluster, node).map(({ subject }) => subject),
    ...node.network.resources.flatMap(({ floating, id, isDisabled }) =>
      floating && !isDisabled ? `the network of ${id}` : [],
    ),
    ...listTransferNetworks(cluster, node.network).map(({ key }) => `the ${key} network`),
  ]);
  const detail = `The change is rolled back if a node loses ${[...new Set(subjects)].join(', or ')}.`;
  return subjects.length === 0 ? [] : [{ id: 'outcomes', title: 'Tests', verdict: 'follows', detail }];
}
