/** Chooses the address of a new node on each link of an adopted cluster, whose nodelist may have host names. Pure. */
import { offer, type LinkAddress } from '../../../../agent/core/changes/join/new-node.ts';
import { familyOf, isInSubnet, plainAddress } from '../../../../agent/core/conf/address.ts';
import type { ConfNode } from '../../../../agent/core/conf/index.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { isLoopback } from '../../../../agent/core/conf/valid-names.ts';
import type { OwnAddress } from '../../../../agent/rpc/api.ts';
import { err, ok, type Result } from '../../../../agent/core/result.ts';

/** The IP addresses of host names, as one host resolves them. */
export type Resolved = ReadonlyMap<string, readonly string[]>;

export interface JoiningHost {
  readonly name: string;
  /** The address by which the app reaches it. */
  readonly sshAddress: string;
  readonly own: readonly OwnAddress[];
  /** Its source address for packets to each address of the members. */
  readonly sources: ReadonlyMap<string, string>;
  /** The addresses that the administrator has chosen. */
  readonly requested?: readonly LinkAddress[];
}

export interface Lookups {
  readonly onMembers: readonly Resolved[];
  readonly onNewHosts: readonly Resolved[];
}

interface ChosenAddress extends LinkAddress {
  /** The IP address, also where `address` is a host name. */
  readonly numeric: string;
}

const isName = (address: string): boolean => familyOf(address) === null;
const shortName = (name: string): string => name.split('.')[0] ?? name;
const onLink = (nodelist: readonly ConfNode[], link: number) =>
  nodelist.flatMap(({ addresses, name }) =>
    addresses.filter((entry) => entry.link === link).map(({ address }) => ({ name, address })),
  );
const listLinks = (nodelist: readonly ConfNode[]): number[] =>
  [...new Set(nodelist.flatMap(({ addresses }) => addresses.map(({ link }) => link)))].sort((a, b) => a - b);

export const listHostNames = (nodelist: readonly Pick<ConfNode, 'addresses'>[]): string[] =>
  nodelist.flatMap(({ addresses }) => addresses.map(({ address }) => address)).filter(isName);

/** Debian resolves a host's own name to 127.0.1.1, which is of no use to another host. */
export function resolveAddress(address: string, lookups: readonly Resolved[]): string[] {
  if (!isName(address)) return [address];
  return [...new Set(lookups.flatMap((resolved) => resolved.get(address) ?? []))].filter((ip) => !isLoopback(ip));
}

/** The names that follow the pattern of the members: beside web1-ring1.example.com, web4 gets web4-ring1.example.com. */
function deriveNames(nodelist: readonly ConfNode[], link: number, newName: string): string[] {
  const members = onLink(nodelist, link);
  if (!members.every(({ address }) => isName(address))) return [];
  const derived = members.flatMap(({ address, name }) => {
    const part = shortName(name ?? address);
    return address.includes(part) ? address.replace(part, () => shortName(newName)) : [];
  });
  return [...new Set(derived)];
}

/** The host names to look up for a new node, on every node. */
export const listCandidateNames = (nodelist: readonly ConfNode[], newName: string): string[] =>
  listLinks(nodelist).flatMap((link) => deriveNames(nodelist, link, newName));

/** `taken`: the IP addresses of other hosts that join at the same time. */
export function chooseLinkAddresses(
  nodelist: readonly ConfNode[],
  host: JoiningHost,
  { onMembers, onNewHosts }: Lookups,
  taken: readonly string[] = [],
): Result<ChosenAddress[], string> {
  const links = listLinks(nodelist);
  const peersOn = (link: number): string[] =>
    onLink(nodelist, link).flatMap(({ address }) => resolveAddress(address, onMembers));
  const used = new Set([...taken, ...links.flatMap(peersOn)]);
  const free = offer(host.sshAddress, host.own).filter(({ address }) => !used.has(address));
  const isFree = (address: string | undefined): boolean => free.some((own) => own.address === address);
  const findInSubnet = (link: number): string | undefined =>
    free.find(({ address, prefix }) => peersOn(link).some((peer) => isInSubnet(peer, address, prefix)))?.address;
  const { requested = [] } = host;
  const extra = requested.find(({ link }) => !links.includes(link));
  if (extra !== undefined)
    return err(`The cluster has no link ${extra.link}. Join without ${extra.address}, and add the link afterwards.`);
  const chosen: ChosenAddress[] = [];
  for (const link of links) {
    const peers = peersOn(link);
    const written = onLink(nodelist, link).map(({ address }) => address);
    if (peers.length === 0)
      return err(`The members cannot resolve ${listed(written)}, which they use as addresses on link ${link}.`);
    const wanted = requested.find((entry) => entry.link === link)?.address;
    if (wanted !== undefined) {
      const answers = [...onMembers, ...onNewHosts].map((resolved) => resolved.get(wanted)?.[0]);
      const ips = isName(wanted) ? answers : [wanted];
      const own = free.find(({ address }) => ips.every((ip) => plainAddress(ip ?? '') === plainAddress(address)));
      if (own === undefined || chosen.some(({ numeric }) => numeric === own.address))
        return err(
          isName(wanted)
            ? `${wanted} does not resolve to the same unused address of ${host.name} on every node. Correct /etc/hosts or DNS.`
            : `${wanted} is not an unused, permanent address of ${host.name}. Configure it there, or choose another one.`,
        );
      if (!peers.some((peer) => familyOf(peer) === familyOf(own.address)))
        return err(`${wanted} uses a different IP version than the member addresses on link ${link}.`);
      chosen.push({ link, numeric: own.address, address: isName(wanted) ? wanted : own.address });
      continue;
    }
    // Corosync takes the first address of a name, so every node must get this host's addresses and no other.
    const named = deriveNames(nodelist, link, host.name).flatMap((name) => {
      const answers = [...onMembers, ...onNewHosts].map((resolved) => resolved.get(name) ?? []);
      const [first] = answers[0] ?? [];
      const isAgreed = answers.every((ips) => ips[0] === first && ips.every(isFree));
      return first !== undefined && isAgreed ? { name, numeric: first } : [];
    });
    const reserved = [
      ...chosen.map(({ numeric }) => numeric),
      ...requested.flatMap(({ address }) => resolveAddress(address, onMembers)),
      ...links.filter((other) => other !== link).map(findInSubnet),
    ];
    const routed = [...peers.map((peer) => host.sources.get(peer)), ...(link === links[0] ? [free[0]?.address] : [])];
    const isUsable = (address: string | undefined): boolean =>
      isFree(address) &&
      !reserved.includes(address) &&
      peers.some((peer) => familyOf(peer) === familyOf(address ?? ''));
    const numeric = named.map((entry) => entry.numeric).find(isUsable) ?? findInSubnet(link) ?? routed.find(isUsable);
    if (numeric === undefined)
      return err(
        `${host.name} needs an address in the network of link ${link} (the members use ${written.join(', ')}) or a separate route to that network, but has neither. Add an address or a route first.`,
      );
    chosen.push({ link, numeric, address: named.find((entry) => entry.numeric === numeric)?.name ?? numeric });
  }
  return ok(chosen);
}

/** The members' host names that a new host resolves to no address, or to another one than the members do. */
export const findUnresolved = (
  nodelist: readonly ConfNode[],
  onMembers: readonly Resolved[],
  own: Resolved,
): string[] =>
  listHostNames(nodelist).filter((name) => !resolveAddress(name, onMembers).includes(own.get(name)?.[0] ?? ''));
