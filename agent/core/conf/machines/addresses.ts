/** Validates the addresses and names of the nodelist against the hosts. */
import { addressBits, familyOf, networkOf, plainAddress, specialOf } from '../address.ts';
import { type CorosyncConf, linkOfKey } from '../model.ts';
import { listed } from '../named-node.ts';
import { whoIs } from '../rules/nodes.ts';
import { type Fix, type Report, replacing } from '../rules/report.ts';
import { type Entry, valueRange } from '../syntax.ts';
import type { Machine, MachineAddress, PlacedNode } from './machine.ts';

export interface Nodelist {
  readonly nodes: readonly PlacedNode[];
  readonly machines: readonly Machine[];
  /** The file that runs. */
  readonly running: CorosyncConf;
}

interface Given {
  readonly one: PlacedNode;
  readonly link: number;
  readonly entry: Entry;
  /** The file that runs has another address here. A mistake that is there already stops no other change. */
  readonly isNew: boolean;
}

const addressOn = (node: PlacedNode['node'] | undefined, link: number): string | null =>
  node?.addresses.find((one) => one.link === link)?.address ?? null;

const resolvedOn = (machine: Machine | null, word: string): readonly string[] | null =>
  familyOf(word) !== null ? [word] : (machine?.resolved?.find(({ name }) => name === word)?.addresses ?? null);

function ownOf(machine: Machine | null, addresses: readonly string[] | null): MachineAddress | undefined {
  const plain = new Set(addresses?.map(plainAddress));
  return machine?.addresses.find(({ address }) => plain.has(plainAddress(address)));
}

/** The address of a machine that a `ringX_addr` value stands for. */
export const findOwnAddress = (machine: Machine | null, word: string): MachineAddress | undefined =>
  machine === null ? undefined : ownOf(machine, resolvedOn(machine, word));

/** An address with the longest prefix is routed by itself, and is in no subnet. */
export const subnetOf = ({ address, prefix }: MachineAddress): string | null =>
  prefix === 0 || prefix >= (familyOf(address) === 6 ? 128 : 32) ? null : networkOf(address, prefix);

const isIn = (address: string, subnet: string): boolean =>
  familyOf(address) === (subnet.includes(':') ? 6 : 4) && networkOf(address, Number(subnet.split('/')[1])) === subnet;

/** The subnet in which most of the other nodes have their address of this link; null when there is none. */
function subnetOfLink({ nodes }: Pick<Nodelist, 'nodes'>, link: number, without: PlacedNode): string | null {
  const counts = new Map<string, number>();
  let all = 0;
  for (const { node, machine } of nodes.filter((one) => one !== without)) {
    const own = ownOf(machine, resolvedOn(machine, addressOn(node, link) ?? ''));
    const subnet = own === undefined ? null : subnetOf(own);
    if (own !== undefined) all += 1;
    if (subnet !== null) counts.set(subnet, (counts.get(subnet) ?? 0) + 1);
  }
  return [...counts].find(([, count]) => count * 2 > all)?.[0] ?? null;
}

/** The node's addresses that no other link uses: first those in the subnet of the link, then the most similar to `near`. */
export function addressesFor(
  list: Pick<Nodelist, 'nodes'>,
  one: PlacedNode,
  link: number,
  near: string,
): MachineAddress[] {
  const subnet = subnetOfLink(list, link, one);
  const used = new Set(one.node.addresses.flatMap((own) => (own.link === link ? [] : plainAddress(own.address))));
  const wanted = addressBits(near);
  const distance = ({ address }: MachineAddress): number => {
    const own = addressBits(address);
    return own === null || own.family !== wanted?.family ? 2 ** 129 : Number(own.bits ^ wanted.bits);
  };
  const isOutside = ({ address }: MachineAddress): number => Number(subnet === null || !isIn(address, subnet));
  return (one.machine?.addresses ?? [])
    .filter(({ address }) => !used.has(plainAddress(address)))
    .sort((a, b) => isOutside(a) - isOutside(b) || distance(a) - distance(b));
}

export function checkMachineAddresses(list: Nodelist, report: Report): void {
  for (const one of list.nodes) {
    const id = one.machine?.nodeId ?? one.node.nodeId;
    const before = list.running.nodelist.find(({ nodeId }) => nodeId === id);
    for (const { link, address } of one.node.addresses) {
      const entry = one.section.entries.findLast(({ name }) => linkOfKey(name) === link);
      // Other rules report addresses that no host can have. A node does not report its link-local addresses.
      if (entry === undefined || specialOf(address) !== null || /^(fe80:|169\.254\.)/i.test(address)) continue;
      const given = { one, link, entry, isNew: plainAddress(addressOn(before, link) ?? '') !== plainAddress(address) };
      if (familyOf(address) === null && checkResolved(list, given, report)) continue;
      if (checkOwned(list, given, report) || !given.isNew) continue;
      checkSubnet(list, given, report);
      checkNextBoot(list, given, report);
    }
    checkHostName(one, report);
  }
}

const fixTo = ({ entry }: Given, right: MachineAddress | undefined): Fix | null =>
  right === undefined ? null : replacing(`Change to ${right.address}`, valueRange(entry), right.address);

const rightFor = (list: Nodelist, { one, link, entry }: Given): MachineAddress | undefined =>
  addressesFor(list, one, link, entry.value)[0];

/** True when it has reported a mistake. */
function checkResolved(list: Nodelist, given: Given, report: Report): boolean {
  const { one, entry, isNew } = given;
  const answers = list.nodes.flatMap(({ machine }) => {
    const addresses = resolvedOn(machine, entry.value);
    return machine === null || addresses === null ? [] : [{ name: machine.name, addresses, machine }];
  });
  const reportName = (rule: string, words: string, why: string, isSure = true): true => {
    const message = `${entry.name} ${entry.value} ${words}.`;
    const fix = fixTo(given, rightFor(list, given));
    (isNew && isSure ? report.error : report.warn)({ rule, at: valueRange(entry), message, why, fix });
    return true;
  };
  const unable = answers.filter(({ addresses }) => addresses.length === 0).map(({ name }) => name);
  if (unable.length > 0) {
    const why = 'Every node must be able to resolve every name. IP addresses are safer.';
    return reportName('name-unresolved', `cannot be resolved on ${listed(unable)}`, why);
  }
  const isLoopback = ({ addresses }: (typeof answers)[number]): boolean =>
    addresses.every((address) => specialOf(address) === 'loopback');
  // The lab without root has all its nodes on loopback addresses.
  const isOneMachine = list.running.nodelist.some((node) => specialOf(node.addresses[0]?.address ?? '') === 'loopback');
  const local = answers.find(isLoopback);
  if (local !== undefined) {
    const words = `resolves to ${local.addresses[0]} on ${local.name}, which no other node can reach`;
    return isOneMachine || reportName('name-loopback', words, 'Fix /etc/hosts on that node, or use the IP address.');
  }
  const first = answers.find(({ machine }) => machine === one.machine) ?? answers[0];
  const known = new Set(first?.addresses.map(plainAddress));
  const other = answers.find(({ addresses }) => !addresses.some((address) => known.has(plainAddress(address))));
  if (first === undefined || other === undefined) return false;
  const words = `resolves to ${first.addresses[0]} on ${first.name}, but to ${other.addresses[0]} on ${other.name}`;
  return reportName(
    'name-differs',
    words,
    'Each node resolves the name locally and drops packets that do not come from the resolved address.',
  );
}

/** True when it has reported a mistake. */
function checkOwned(list: Nodelist, given: Given, report: Report): boolean {
  const { one, entry, isNew } = given;
  const { machine } = one;
  const addresses = resolvedOn(machine, entry.value);
  if (addresses === null || ownOf(machine, addresses) !== undefined) return false;
  const owner = list.machines.find((other) => ownOf(other, addresses) !== undefined);
  const at = valueRange(entry);
  const word = `${entry.name} ${entry.value}${familyOf(entry.value) === null ? ` (${addresses[0]})` : ''}`;
  if (machine === null || machine.addresses.length === 0) {
    if (owner === undefined || !isNew) return false;
    const why = `Packets for ${whoIs(one)} would reach ${owner.name}.`;
    report.warn({ rule: 'address-of-other-node', at, message: `${word} is an address of ${owner.name}.`, why });
    return true;
  }
  const has = machine.addresses.map(({ address }) => address);
  const whose = owner === undefined ? '' : `It belongs to ${owner.name}. `;
  (isNew && machine.isCurrent ? report.error : report.warn)({
    rule: 'address-not-on-node',
    at,
    message: `${word} is not assigned to any interface of ${machine.name}.`,
    why: `${whose}${machine.name} ${machine.isCurrent ? 'has' : 'last had'} ${listed(has)}.`,
    fix: fixTo(given, rightFor(list, given)),
  });
  return true;
}

function checkSubnet(list: Nodelist, given: Given, report: Report): void {
  const { one, link, entry } = given;
  const subnet = subnetOfLink(list, link, one);
  const addresses = resolvedOn(one.machine ?? list.machines[0] ?? null, entry.value) ?? [];
  if (subnet === null || addresses.length === 0 || addresses.some((address) => isIn(address, subnet))) return;
  const right = rightFor(list, given);
  report.warn({
    rule: 'address-other-subnet',
    at: valueRange(entry),
    message: `${entry.name} ${entry.value} is outside ${subnet}, the subnet of link ${link}.`,
    why: `On this link, the other nodes can reach ${whoIs(one)} only through a router.`,
    fix: fixTo(given, right !== undefined && isIn(right.address, subnet) ? right : undefined),
  });
}

/** A trial proves that an address works now. The engine needs it at every boot too. */
function checkNextBoot({ machines }: Nodelist, { one: { machine }, entry }: Given, report: Report): void {
  const at = valueRange(entry);
  const asking = machines.filter(({ onlyInDns }) => onlyInDns?.includes(entry.value)).map(({ name }) => name);
  if (asking.length > 0)
    report.warn({
      rule: 'name-only-in-dns',
      at,
      message: `${entry.name} ${entry.value} is not in /etc/hosts on ${listed(asking)}, so the cluster needs DNS at every boot.`,
      why: 'A DNS server that runs on this cluster cannot start until the cluster has quorum. Use the IP address.',
    });
  const own = ownOf(machine, resolvedOn(machine, entry.value));
  const transient = machine?.transient?.find(({ address }) => address === own?.address);
  if (machine === null || transient === undefined) return;
  report.warn({
    rule: 'address-transient',
    at,
    message: transient.isLeased
      ? `${entry.name} ${entry.value} is assigned to ${machine.name} by DHCP and may change after a reboot.`
      : `${entry.name} ${entry.value} is not in the network configuration files on ${machine.name} and may be lost after a reboot.`,
    why: 'The node cannot rejoin without this address. Configure it as a static address on that node first.',
  });
}

function checkHostName({ machine, section }: PlacedNode, report: Report): void {
  const entry = section.entries.findLast(({ name }) => name === 'name');
  if (entry === undefined || machine?.hostname === undefined || entry.value === machine.name) return;
  const short = (name: string): string => name.split('.')[0] ?? '';
  if (short(entry.value) === short(machine.hostname)) return;
  report.warn({
    rule: 'name-not-host-name',
    at: valueRange(entry),
    message: `This node's host name is ${machine.hostname}, not ${entry.value}.`,
    why: 'A node uses its host name to find its nodelist entry and its files. Editing this file does not rename the host.',
    fix: replacing(`Change to ${short(machine.hostname)}`, valueRange(entry), short(machine.hostname)),
  });
}
