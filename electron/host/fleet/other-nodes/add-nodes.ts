/** Offers the other nodes of a cluster, and adds them as hosts with the login of the first. */
import type { OtherNodes, LastingQuestion } from '../../api.ts';
import { saveLine } from '../../saving.ts';
import { accountOf, routeLabel, serverLabel } from '../../ssh/credentials.ts';
import { readKnownHosts, recordsOf } from '../../ssh/known-hosts.ts';
import type { Fleet } from '../fleet.ts';
import { isSameHost } from '../jump-hosts.ts';
import type { RemoteHost } from '../remote-host.ts';
import { findNodes, type FoundNode, type FoundNodes } from './find-nodes.ts';

/** The last offer of each first node. The page only names nodes, so it cannot make the app trust another key. */
const offers = new WeakMap<RemoteHost, FoundNodes>();

export async function offerOtherNodes(fleet: Fleet, clusterId: string): Promise<OtherNodes> {
  const found = await findNodes(fleet, clusterId);
  for (const host of hostsOf(fleet, clusterId)) offers.delete(host);
  offers.set(found.first, found);
  return {
    first: { hostId: found.first.id, name: found.first.entry.name },
    nodes: found.nodes.map(({ nodeId, name, entry, resolved, isThroughFirst, key }) => {
      return { nodeId, name, address: entry.address, login: accountOf(resolved), isThroughFirst, key };
    }),
  };
}

const hostsOf = (fleet: Fleet, clusterId: string): RemoteHost[] =>
  fleet.hosts().flatMap((host) => (host.clusterId === clusterId ? fleet.host(host.id) : []));

export async function addOtherNodes(fleet: Fleet, clusterId: string, nodeIds: readonly number[]): Promise<void> {
  const [offered] = hostsOf(fleet, clusterId).flatMap((host) => offers.get(host) ?? []);
  const found = offered ?? (await findNodes(fleet, clusterId));
  const chosen = [...new Set(nodeIds)].map((nodeId) => {
    const node = found.nodes.find((one) => one.nodeId === nodeId);
    if (node === undefined)
      throw new Error(`Node ${nodeId} is already in the host list, or is not a node of this cluster.`);
    if (node.key.kind === 'differs')
      throw new Error(
        `The host key of ${node.name} differs from the one recorded in its cluster (${node.key.source}). The node may have been reinstalled, or someone may be intercepting the connection. No node was added.`,
      );
    return node;
  });
  const isNew = ({ entry }: FoundNode): boolean => !fleet.hosts().some(({ host }) => isSameHost(host, entry));
  for (const node of chosen.filter(isNew)) {
    await trustClusterKeys(fleet, node);
    await addWithSecrets(fleet, found, node);
  }
  offers.delete(found.first);
}

/**
 * For a node that is reached directly, a key that the user has recorded wins: the host then shows that its key has changed. For one
 * behind the first node, the keys count on that route only, so a cluster cannot vouch for a machine elsewhere.
 */
async function trustClusterKeys({ options }: Fleet, node: FoundNode): Promise<void> {
  const { knownHostsFile, visit } = options;
  const { resolved, records, isThroughFirst } = node;
  const hostEntry = (isThroughFirst ? routeLabel(resolved) : null) ?? serverLabel(resolved);
  const own = await recordsOf(readKnownHosts([knownHostsFile, ...resolved.knownHostsFiles]), hostEntry);
  if (own.length > 0 && !isThroughFirst) return;
  const trusted = records.filter(({ key }) => !records.some((one) => one.revoked && one.key === key));
  const lines = trusted.flatMap(({ key, keyType }) =>
    own.some((one) => one.key === key) ? [] : `${hostEntry} ${keyType} ${key}`,
  );
  for (const line of new Set(lines)) saveLine(visit?.clusterKeysFile ?? knownHostsFile, line);
}

/** The new host sends a password only after its key was verified, as every host does. */
async function addWithSecrets(fleet: Fleet, { first, login }: FoundNodes, node: FoundNode): Promise<void> {
  const forNode = (question: LastingQuestion): LastingQuestion[] => {
    if (question.kind === 'passphrase' || question.target !== accountOf(login)) return [question];
    // The user may have verified the key of another machine with this address, which would get the password unasked.
    if (node.mayBeStranger === true) return [];
    return node.resolved.user === login.user ? [{ kind: question.kind, target: accountOf(node.resolved) }] : [];
  };
  const remembered = fleet.remembered.isAvailable ? await fleet.remembered.of(first.id) : [];
  const host = fleet.host(fleet.add(node.entry));
  host.nodeName = node.name;
  for (const { question, value } of first.secrets.all()) {
    for (const own of forNode(question)) host.secrets.give(own, value);
  }
  for (const { question, value } of remembered) {
    for (const own of forNode(question)) fleet.remembered.keep(host.id, own, await fleet.remembered.seal(value));
  }
}
