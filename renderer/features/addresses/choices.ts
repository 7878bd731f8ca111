/** The addresses that the nodes of a cluster can have on a link, and the request that follows from a choice. Pure. */
import { BUNDLED } from '../../../agent/core/conf/engines.ts';
import { plainAddress } from '../../../agent/core/conf/index.ts';
import type { ClusterView, HostView, LiveRequest } from '../../../electron/host/api.ts';
import { machineOf, offersFor, type Offer } from './address-offers.ts';

export interface Row {
  readonly nodeId: number;
  readonly name: string;
  /** Its present address on the link; null on a new one. */
  readonly now: string | null;
  readonly offers: readonly Offer[];
  /** A warning about the offers; null when nothing is odd. */
  readonly hint: string | null;
}

/** One row for each node. `link`: null for a new one. */
export const rowsFor = (cluster: ClusterView, hosts: readonly HostView[], link: number | null): Row[] =>
  cluster.members.map((member) => {
    const machine = machineOf(member, cluster, hosts);
    const hint =
      machine.addresses === null
        ? 'Not connected: interfaces unknown.'
        : machine.old
          ? 'Unreachable: showing last known interfaces.'
          : null;
    return {
      nodeId: member.nodeId,
      name: member.name,
      offers: offersFor(machine, link),
      hint,
      now: member.addresses.find((one) => one.link === link)?.address ?? null,
    };
  });

export const linksOf = ({ members }: ClusterView): number[] =>
  [...new Set(members.flatMap(({ addresses }) => addresses.map(({ link }) => link)))].sort((a, b) => a - b);

/** The number of a new link; null when no more are possible. With udp and udpu there are two rings, and Corosync has one there. */
export function newLink(cluster: ClusterView): number | null {
  const { engine, transport } = cluster;
  const most = transport === 'knet' ? 8 : engine === BUNDLED ? 2 : 1;
  const used = linksOf(cluster);
  return Array.from({ length: most }, (_, link) => link).find((link) => !used.includes(link)) ?? null;
}

/** Networks in which every node has exactly one free address, with those addresses by node id. */
export function commonNetworks(rows: readonly Row[]): ReadonlyMap<string, ReadonlyMap<number, string>> {
  const found = new Map<string, ReadonlyMap<number, string>>();
  for (const network of new Set(rows.flatMap(({ offers }) => offers.map((one) => one.network)))) {
    const own = rows.map(({ nodeId, offers }) => ({ nodeId, there: offers.filter((one) => one.network === network) }));
    const isNew = rows.some(({ now }, index) => own[index]?.there.some(({ address }) => address === now) !== true);
    if (!isNew || own.some(({ there }) => there.length !== 1)) continue;
    found.set(network, new Map(own.map(({ nodeId, there }) => [nodeId, there[0]?.address ?? ''])));
  }
  return found;
}

/** Null while nothing is chosen, or an address of a new link is missing. */
export function requestFrom(
  link: number | null,
  created: number | null,
  rows: readonly Row[],
  chosen: ReadonlyMap<number, string>,
): LiveRequest | null {
  const changed = rows.filter(({ nodeId, now }) => {
    const next = chosen.get(nodeId) ?? '';
    return next !== '' && (now === null || plainAddress(next) !== plainAddress(now));
  });
  const addresses = Object.fromEntries(changed.map(({ name, nodeId }) => [name, chosen.get(nodeId) ?? '']));
  if (changed.length === 0) return null;
  if (link !== null) return { kind: 'readdress', link, addresses };
  return created === null || changed.length < rows.length
    ? null
    : { kind: 'add-link', link: created, addresses, priority: null };
}
