/** The rules at the head of each chain. They ask for more than addresses and ports, so each has its own text for nft(8). */
import type { Direction } from '../conf/index.ts';
import { isMarked } from '../guests/marks.ts';
import type { FirewallPlan } from './plan.ts';

export interface FirstRule {
  readonly conditions: readonly string[];
  readonly action: 'ACCEPT' | 'DROP';
  readonly packets: string;
  readonly why: string;
}

/** Combinations of flags that no correct TCP packet has. The iptables rules of Proxmox VE drop the same ones. */
export const BAD_FLAGS = [
  '& (fin | syn | rst | psh | ack | urg) == (fin | psh | urg)',
  '& (fin | syn | rst | psh | ack | urg) == 0x0',
  '& (syn | rst) == (syn | rst)',
  '& (fin | syn) == (fin | syn)',
];

const KNOWN: FirstRule = {
  conditions: ['ct state established,related'],
  action: 'ACCEPT',
  packets: 'packets of open connections',
  why: 'The rules apply only to the first packet of a connection.',
};

const BRIDGED: FirstRule = {
  conditions: [isMarked('bridged')],
  action: 'ACCEPT',
  packets: 'bridged packets, if a guest on this node has its firewall enabled',
  why: 'The node does not route these packets. The guest firewall rules apply to them.',
};

const loopback = (side: 'iifname' | 'oifname'): FirstRule => ({
  conditions: [`${side} "lo"`],
  action: 'ACCEPT',
  packets: 'all traffic on lo',
  why: 'Loopback traffic is always allowed.',
});

const INVALID: FirstRule = {
  conditions: ['ct state invalid'],
  action: 'DROP',
  packets: 'packets that do not belong to a tracked connection',
  why: 'The option nf_conntrack_allow_invalid is 0.',
};

/** enable_host_firewall in Firewall.pm does not ask nf_conntrack_allow_invalid. */
const INVALID_ON_PROXMOX: FirstRule = { ...INVALID, why: 'Proxmox VE always blocks these packets on a node.' };

const SMURFS: FirstRule = {
  conditions: ['fib saddr type broadcast', 'ip saddr 224.0.0.0/4'],
  action: 'DROP',
  packets: 'packets from a broadcast or multicast address',
  why: 'The nosmurfs option is enabled.',
};

const FLAGS: FirstRule = {
  conditions: BAD_FLAGS.map((flags) => `tcp flags ${flags}`),
  action: 'DROP',
  packets: 'TCP packets with invalid flags',
  why: 'The tcpflags option is enabled.',
};

export function firstRules(
  { dropsBadFlags, dropsInvalid, dropsSmurfs, onProxmox }: FirewallPlan,
  direction: Direction,
): FirstRule[] {
  const filters = direction === 'in' ? [...(dropsSmurfs ? [SMURFS] : []), ...(dropsBadFlags ? [FLAGS] : [])] : [];
  const self = loopback(direction === 'in' ? 'iifname' : 'oifname');
  if (onProxmox === true) return direction === 'forward' ? [] : [self, INVALID_ON_PROXMOX, KNOWN, ...filters];
  if (direction === 'forward') return [KNOWN, BRIDGED];
  return [KNOWN, self, ...(direction === 'in' && dropsInvalid ? [INVALID] : []), ...filters];
}
