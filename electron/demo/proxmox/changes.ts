/** The effects of a creation, a removal, a rename and a change of addresses on the simulated cluster. */
import { contains, type Cidr } from '../../../agent/core/changes/addresses/cidr.ts';
import type { Move } from '../../../agent/core/changes/addresses/plan-moves.ts';
import { newConf, removeKey, setConfigVersion } from '../../../agent/core/conf/index.ts';
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import type { CreateRequest } from '../../../agent/rpc/api.ts';
import type { SimulatedCluster } from './cluster.ts';
import { INTERFACES } from './network.ts';
import type { Server } from './servers.ts';

/** The partition of `server` runs this file at once, with a higher version than before. */
export function installConf(cluster: SimulatedCluster, server: Server, conf: string): void {
  const version = Math.max(versionOf(conf) ?? 0, (versionOf(server.sharedConf ?? '') ?? 0) + 1);
  const text = setConfigVersion(conf, version);
  for (const member of cluster.partitionOf(server)?.members ?? [])
    Object.assign(member, { diskConf: text, sharedConf: text, runningConf: text, expectedVotes: null });
}

export function createCluster(server: Server, { clusterName, links, nodeId, votes }: CreateRequest): void {
  const nodes = [{ name: server.name, nodeId: nodeId ?? 1, votes, addresses: links }];
  const priorities = new Map(links.flatMap(({ link, priority }) => (priority === null ? [] : [[link, priority]])));
  const extraTotem = { token_coefficient: '125' };
  const written = newConf({ clusterName, transport: 'knet', nodes, secauth: 'on', priorities, extraTotem });
  const text = removeKey(written, 'totem', 'transport');
  const key = `the key of ${clusterName}`;
  Object.assign(server, { key, diskConf: text, sharedConf: text, runningConf: text, hasGuests: false });
}

export function renameServer(cluster: SimulatedCluster, from: string, to: string, conf: string): void {
  const server = cluster.server(from);
  for (const guest of cluster.guests) if (guest.node === from) guest.node = to;
  server.name = to;
  installConf(cluster, server, conf);
}

/** The guests of the node leave with it. `conf`: the file of the other nodes; null if they no longer list it. */
export function separateServer(cluster: SimulatedCluster, name: string, member: string, conf: string | null): void {
  const cleared = {
    hasGuests: false,
    key: null,
    diskConf: null,
    sharedConf: null,
    runningConf: null,
    isWatchdogArmed: false,
  };
  if (conf !== null) installConf(cluster, cluster.server(member), conf);
  Object.assign(cluster.server(name), cleared);
  cluster.guests = cluster.guests.filter(({ node }) => node !== name);
}

function setAddress(server: Server, network: number, { address, prefix }: Cidr): void {
  server.addresses = Object.assign([...server.addresses], { [network]: address });
  server.prefixes = Object.assign([...server.prefixes], { [network]: prefix });
}

/** A spare host follows the cluster into a new subnet, so that it can still join. */
function moveSpare({ servers }: SimulatedCluster, spare: Server, network: number, subnet: Cidr): void {
  const present = spare.addresses[network];
  if (present !== undefined && contains(subnet, present)) return;
  const taken = servers.flatMap(({ addresses }) => addresses);
  const [, start = '', last = ''] = /^(.*\.)(\d+)$/.exec(subnet.address) ?? [];
  const address = Array.from({ length: 254 }, (_, step) => `${start}${((Number(last) + step) % 254) + 1}`).find(
    (candidate) => !taken.includes(candidate),
  );
  if (address !== undefined) setAddress(spare, network, { address, prefix: subnet.prefix });
}

export function moveServers(cluster: SimulatedCluster, moves: readonly Move[], conf: string): void {
  for (const { device, node, to } of moves) setAddress(cluster.server(node.name), INTERFACES.indexOf(device), to);
  const last = moves.at(-1);
  if (last === undefined) return;
  installConf(cluster, cluster.server(last.node.name), conf);
  for (const spare of cluster.servers.filter(({ diskConf }) => diskConf === null))
    moveSpare(cluster, spare, INTERFACES.indexOf(last.device), last.to);
}
