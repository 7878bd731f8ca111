/** Reads the network of every node, for the dialog and for a plan. Changes nothing. */
import { isPlainIpv4 } from '../../../../agent/core/conf/address.ts';
import { setTimeout as sleep } from 'node:timers/promises';
import { listOldTexts } from '../../../../agent/core/changes/addresses/address-uses.ts';
import { contains } from '../../../../agent/core/changes/addresses/cidr.ts';
import { readNodeNetwork } from '../../../../agent/core/changes/addresses/node-network.ts';
import { findLinks } from '../../../../agent/core/changes/addresses/plan-links.ts';
import type { AddressChangeRequest, KnownNode } from '../../../../agent/core/changes/addresses/plan-moves.ts';
import { listServers } from '../../../../agent/core/changes/addresses/servers.ts';
import { namesToResolve, parse } from '../../../../agent/core/conf/index.ts';
import { quote, quoteAll } from '../../../../agent/core/shell-word.ts';
import type { NodeInterfaces } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { notConnected } from '../../fleet/remote-host.ts';
import { ADDRESS_FACTS_SHELL } from '../../node-scripts/scripts.ts';
import { TrialHost } from '../adopted/trial/trial-host.ts';
import type { AddressCluster, AddressMember } from './address-cluster.ts';

const ASK_MS = 120_000;

async function ask(fleet: Fleet, { hostId, name, nodeId }: AddressMember, calls: string): Promise<string> {
  const { ssh } = fleet.host(hostId);
  if (ssh === null) throw new Error(notConnected(name));
  return new TrialHost(name, nodeId, ssh).shell(`${ADDRESS_FACTS_SHELL}\n${calls}\nexit 0`, ASK_MS);
}

function askBasics(fleet: Fleet, { conf, members }: AddressCluster, ...more: string[]): Promise<string[]> {
  const names = namesToResolve(parse(conf));
  const calls = `print_network\nprint_setup\nprint_resolved "$(uname -n)" ${quoteAll(names)}`;
  return Promise.all(members.map((member) => ask(fleet, member, [calls, ...more].join('\n'))));
}

const toKnownNodes = (members: readonly AddressMember[], outputs: readonly string[]): KnownNode[] =>
  members.map(({ name, nodeId }, index) => ({ name, nodeId, network: readNodeNetwork(outputs[index] ?? '') }));

export async function listInterfaces(fleet: Fleet, cluster: AddressCluster): Promise<NodeInterfaces[]> {
  const nodes = toKnownNodes(cluster.members, await askBasics(fleet, cluster));
  return nodes.map((node) => {
    const { addresses, nics, routes } = node.network;
    const gateways = routes.flatMap(({ gateway, words }) => (words[0] === 'default' ? (gateway ?? []) : []));
    return {
      nodeId: node.nodeId,
      name: node.name,
      addresses: addresses.map((from) => ({
        ...from,
        link: findLinks(cluster.conf, [{ node, from }], nodes)[0] ?? null,
        gateway: gateways.find((gateway) => contains(from, gateway)) ?? null,
      })),
      freeNics: nics.flatMap(({ isFree, name }) => (isFree ? name : [])),
    };
  });
}

/** Health tests the logins between the nodes, for this long at most. Only a session that outlasts such a test needs a confirmation. */
const LOGIN_TEST_MS = 6000;

function hasLoginBetween(nodes: readonly KnownNode[]): boolean {
  const addresses = nodes.flatMap(({ network }) => network.addresses.map(({ address }) => address));
  return nodes.some(({ network }) =>
    network.sockets.some(({ peer, program }) => program === 'ssh' && addresses.includes(peer.address)),
  );
}

/** Also searches every node for the old addresses, resolves the names of its servers, and asks whether a host has the new ones. */
export async function readNetworks(
  fleet: Fleet,
  cluster: AddressCluster,
  request: AddressChangeRequest,
): Promise<KnownNode[]> {
  const { members } = cluster;
  const basics = await askBasics(fleet, cluster, 'print_services');
  const nodes = toKnownNodes(members, basics);
  const wanted = request.nodes.map((entry) => {
    const { addresses = [] } = nodes.find(({ nodeId }) => nodeId === entry.nodeId)?.network ?? {};
    const from = addresses.find(({ address }) => 'from' in entry && address === entry.from) ?? null;
    return { nodeId: entry.nodeId, to: entry.to, from, device: 'device' in entry ? entry.device : from?.device };
  });
  const texts = listOldTexts(
    wanted.flatMap(({ from }) => from?.address ?? []),
    nodes,
  );
  const hosts = nodes.flatMap((node) => listServers({ conf: cluster.conf, nodes }, node).map(({ host }) => host));
  const names = [...new Set(hosts.filter((host) => !isPlainIpv4(host)))];
  const searchNode = async (member: AddressMember, index: number): Promise<string> => {
    const { device, to = '' } = wanted.find(({ nodeId }) => nodeId === member.nodeId) ?? {};
    const address = to.trim().replace(/\/.*/, '');
    const probe =
      device !== undefined && isPlainIpv4(address) ? `! is_taken ${quote(device)} ${quote(address)} || echo taken` : '';
    return `${basics[index]}\n${await ask(fleet, member, `print_resolved ${quoteAll(names)}\nprint_uses ${quoteAll(texts)}\n${probe}`)}`;
  };
  const search = async (): Promise<KnownNode[]> => toKnownNodes(members, await Promise.all(members.map(searchNode)));
  const found = await search();
  if (!hasLoginBetween(found)) return found;
  await sleep(LOGIN_TEST_MS);
  return search();
}
