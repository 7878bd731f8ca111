/** Finds the name and the addresses that a restored or cloned guest has in common with other guests. Pure. */
import { plainAddress } from '../../conf/address.ts';
import type { GuestFile } from './guest-file.ts';
import { listed } from './lines.ts';
import { isOn, readProperties } from './properties.ts';

type Guest = Pick<GuestFile, 'conf' | 'kind' | 'vmid'>;

interface Claim {
  /** Equal for two guests that cannot both have it. */
  readonly key: string;
  readonly describe: (others: string) => string;
}

/** An address may be used again on another bridge or VLAN. */
const listAddresses = ({ conf: { options } }: Guest): Claim[] =>
  [...options].flatMap(([slot, value]) => {
    if (!/^net\d+$/.test(slot)) return [];
    const card = readProperties(value, '');
    if (!card.has('bridge')) return [];
    const ipSlot = card.has('ip') || card.has('ip6') ? slot : slot.replace('net', 'ipconfig');
    const settings = readProperties(options.get(ipSlot) ?? '', '');
    const claim = (owner: string, kind: string, address: string): Claim => ({
      key: [card.get('bridge'), card.get('tag'), address].join(),
      describe: (others) =>
        `${owner} has the same ${kind} address as ${others} (${address}): change the address before you run both guests`,
    });
    const macs = /[0-9A-F]{2}(?::[0-9A-F]{2}){5}(?=,|$)/i.exec(value.replace(/,(?:ip|gw)6=[^,]*/g, '')) ?? [];
    const ips = ['ip', 'ip6'].flatMap((key) => /^(.+)\/\d+$/.exec(settings.get(key) ?? '')?.[1] ?? []);
    return [
      ...macs.map((mac) => claim(slot, 'MAC', mac.toUpperCase())),
      ...ips.map((ip) => claim(ipSlot, 'IP', plainAddress(ip))),
    ];
  });

function listNames({ conf, kind }: Guest): Claim[] {
  const name = conf.options.get(kind === 'vm' ? 'name' : 'hostname');
  const describe = (others: string): string => `the guest has the same name as ${others} (${name})`;
  return name === undefined ? [] : [{ key: name.toLowerCase(), describe }];
}

function describeShared(guest: Guest, all: readonly Guest[], list: (guest: Guest) => Claim[]): string[] {
  // A template never runs.
  const others = all.filter(({ conf, vmid }) => vmid !== guest.vmid && !isOn(conf.options.get('template')));
  return list(guest).flatMap(({ describe, key }) => {
    const twins = others.filter((other) => list(other).some((claim) => claim.key === key));
    return twins.length === 0 ? [] : describe(listed(twins.map(({ vmid }) => `guest ${vmid}`)));
  });
}

/** A clause for each static IP address and each MAC address. `all` may include the guest itself. */
export const findSharedAddresses = (guest: Guest, all: readonly Guest[]): string[] =>
  describeShared(guest, all, listAddresses);

/** The clauses of `findSharedAddresses`, and one for a shared name. */
export const findSharedIdentity = (guest: Guest, all: readonly Guest[]): string[] => [
  ...findSharedAddresses(guest, all),
  ...describeShared(guest, all, listNames),
];
