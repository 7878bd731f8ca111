/** Decides how a node enters the nodelist: with which id, and with which address on each link that the members use. Pure. */
import { isInSubnet, specialOf } from '../../conf/address.ts';
import type { CorosyncConf } from '../../conf/index.ts';
import { dropTransientAddresses, listStableAddresses, type OwnAddress } from '../../conf/stable-addresses.ts';
import { err, ok, type Result } from '../../result.ts';
import { checkNodeAddress, checkNodeId, checkNodeName, checkVotes, isLoopback } from '../../conf/valid-names.ts';

export interface LinkAddress {
  readonly link: number;
  readonly address: string;
}

export interface AddNodeRequest {
  readonly name: string;
  /** Addresses that a person has chosen. On every other link, a member chooses one of `offered`. */
  readonly addresses: readonly LinkAddress[];
  /** The addresses of the new node's interfaces, the preferred one first. */
  readonly offered: readonly OwnAddress[];
  /** Null for the next one. */
  readonly nodeId: number | null;
  readonly votes: number;
  /** The person, where the caller knows more than the member. */
  readonly author?: string;
}

/** Facts that the members know besides corosync.conf. */
export interface KnownNodes {
  /** IP addresses by the host names that stand for addresses in the nodelist. */
  readonly resolved: ReadonlyMap<string, readonly string[]>;
  /** Ids that nodes have or had. A removed node may return with its old files, so that no other node may have its id. */
  readonly usedIds: readonly number[];
}

export interface NewPlace {
  readonly nodeId: number;
  readonly addresses: readonly LinkAddress[];
}

/** The node's place in the nodelist, or why it cannot be added. */
export function placeFor(conf: CorosyncConf, request: AddNodeRequest, known: KnownNodes): Result<NewPlace, string> {
  const { name, votes } = request;
  for (const rule of [checkNodeName(name), checkVotes(votes)]) if (!rule.ok) return rule;
  const sameName = conf.nodelist.find((node) => node.name === name);
  if (sameName !== undefined) {
    return err(`a node named ${name} is already in the cluster (node ${sameName.nodeId ?? 'without id'})`);
  }
  const addresses = chooseAddresses(conf, request, known.resolved);
  if (!addresses.ok) return addresses;
  for (const { address } of addresses.value) {
    const valid = checkNodeAddress(address);
    if (!valid.ok) return valid;
    const owner = conf.nodelist.find((node) => node.addresses.some((one) => one.address === address));
    if (owner !== undefined) return err(`the address ${address} already belongs to ${owner.name ?? 'another node'}`);
  }
  const nodeId = idFor(conf, request.nodeId, known.usedIds);
  return nodeId.ok ? ok({ nodeId: nodeId.value, addresses: addresses.value }) : nodeId;
}

function idFor(conf: CorosyncConf, wanted: number | null, used: readonly number[]): Result<number, string> {
  const present = conf.nodelist.map((node) => node.nodeId ?? 0);
  const id = wanted ?? Math.max(0, ...present, ...used) + 1;
  const valid = checkNodeId(id);
  if (!valid.ok) return valid;
  if (present.includes(id)) return err(`node id ${id} is taken`);
  return used.includes(id)
    ? err(`node id ${id} belonged to a node that was removed. IDs are not reused: omit --nodeid.`)
    : ok(id);
}

/** One address for every link on which members have one. */
function chooseAddresses(
  conf: Pick<CorosyncConf, 'nodelist'>,
  { name, addresses: given, offered }: Pick<AddNodeRequest, 'name' | 'addresses' | 'offered'>,
  resolved: KnownNodes['resolved'],
): Result<LinkAddress[], string> {
  const members = conf.nodelist.flatMap((node) => node.addresses);
  const used = [...new Set(members.map(({ link }) => link))].sort((a, b) => a - b);
  const extra = given.find(({ link }) => !used.includes(link));
  if (extra !== undefined) {
    return err(
      `the cluster does not use link ${extra.link}, only link ${used.join(', ')}. Omit ${extra.address}, or give every member an address on that link first.`,
    );
  }
  const free = offered.filter(({ address }) => !members.some((one) => one.address === address));
  const chosen: LinkAddress[] = [];
  for (const link of used) {
    const names = members.filter((one) => one.link === link).map(({ address }) => address);
    const numbers = names.flatMap((address) => resolved.get(address) ?? [address]);
    const near = free.find((own) => numbers.some((address) => isInSubnet(address, own.address, own.prefix)));
    // The members may be behind a router. The preferred address is then the best guess, but only for the first link.
    const address =
      given.find((one) => one.link === link)?.address ?? (near ?? (link === used[0] ? free[0] : undefined))?.address;
    if (address === undefined) {
      return err(
        `${name} has no address in the network of link ${link}, where the members have ${names.join(', ')}. Assign an address in that network first.`,
      );
    }
    chosen.push({ link, address });
  }
  return ok(chosen);
}

/** The whole network 127.0.0.0/8 belongs to every machine; a lab without root has its nodes there. */
const LOOPBACK_PREFIX = 8;

/** The addresses that a node offers for its links: `preferred` first, if it is an address of that node. */
export function offer(preferred: string | null, own: readonly OwnAddress[]): OwnAddress[] {
  const isUsable = ({ address }: OwnAddress): boolean => specialOf(address) === null && !address.startsWith('fe80:');
  const stable = listStableAddresses(own).filter(isUsable);
  // Some clouds give a host only a /32 address. So one stays when the host is reached by it, or has no other.
  const usable = dropTransientAddresses(own).filter(
    (entry) => isUsable(entry) && (stable.includes(entry) || stable.length === 0 || entry.address === preferred),
  );
  if (preferred === null) return usable;
  if (isLoopback(preferred)) return [{ address: preferred, prefix: LOOPBACK_PREFIX }, ...usable];
  const isPreferred = ({ address }: OwnAddress): boolean => address === preferred;
  return [...usable.filter(isPreferred), ...usable.filter((one) => !isPreferred(one))];
}
