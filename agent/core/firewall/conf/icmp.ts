/** The names of ICMP messages that Proxmox VE takes. They are those of iptables: `iptables -p icmp -h`, `ip6tables -p icmpv6 -h`. */
import { ICMP } from './protocols.ts';

export interface IcmpKind {
  /** Null matches every type. */
  readonly icmpType: number | null;
  /** Missing matches every code of the type. */
  readonly icmpCode?: number;
}

type Named = readonly [name: string, type: number, code?: number];

const OF_IPV4: readonly Named[] = [
  ['echo-reply', 0],
  ['destination-unreachable', 3],
  ['network-unreachable', 3, 0],
  ['host-unreachable', 3, 1],
  ['protocol-unreachable', 3, 2],
  ['port-unreachable', 3, 3],
  ['fragmentation-needed', 3, 4],
  ['source-route-failed', 3, 5],
  ['network-unknown', 3, 6],
  ['host-unknown', 3, 7],
  ['network-prohibited', 3, 9],
  ['host-prohibited', 3, 10],
  ['TOS-network-unreachable', 3, 11],
  ['TOS-host-unreachable', 3, 12],
  ['communication-prohibited', 3, 13],
  ['host-precedence-violation', 3, 14],
  ['precedence-cutoff', 3, 15],
  ['source-quench', 4],
  ['redirect', 5],
  ['network-redirect', 5, 0],
  ['host-redirect', 5, 1],
  ['TOS-network-redirect', 5, 2],
  ['TOS-host-redirect', 5, 3],
  ['echo-request', 8],
  ['router-advertisement', 9],
  ['router-solicitation', 10],
  ['time-exceeded', 11],
  ['ttl-zero-during-transit', 11, 0],
  ['ttl-zero-during-reassembly', 11, 1],
  ['parameter-problem', 12],
  ['ip-header-bad', 12, 0],
  ['required-option-missing', 12, 1],
  ['timestamp-request', 13],
  ['timestamp-reply', 14],
  ['address-mask-request', 17],
  ['address-mask-reply', 18],
];

const OF_IPV6: readonly Named[] = [
  ['destination-unreachable', 1],
  ['no-route', 1, 0],
  ['communication-prohibited', 1, 1],
  ['beyond-scope', 1, 2],
  ['address-unreachable', 1, 3],
  ['port-unreachable', 1, 4],
  ['failed-policy', 1, 5],
  ['reject-route', 1, 6],
  ['packet-too-big', 2],
  ['time-exceeded', 3],
  ['ttl-zero-during-transit', 3, 0],
  ['ttl-zero-during-reassembly', 3, 1],
  ['parameter-problem', 4],
  ['bad-header', 4, 0],
  ['unknown-header-type', 4, 1],
  ['unknown-option', 4, 2],
  ['echo-request', 128],
  ['echo-reply', 129],
  ['router-solicitation', 133],
  ['router-advertisement', 134],
  ['neighbor-solicitation', 135],
  ['neighbour-solicitation', 135],
  ['neighbor-advertisement', 136],
  ['neighbour-advertisement', 136],
  ['redirect', 137],
];

/** `protocol` is ICMP or ICMPv6. Returns null for a text that is neither a name nor the number of a type. */
export function readIcmpKind(protocol: number, text: string): IcmpKind | null {
  if (text === 'any') return { icmpType: null };
  const [, icmpType, icmpCode] = (protocol === ICMP ? OF_IPV4 : OF_IPV6).find(([name]) => name === text) ?? [];
  if (icmpType !== undefined) return icmpCode === undefined ? { icmpType } : { icmpType, icmpCode };
  return /^[0-9]{1,3}$/.test(text) && Number(text) < 256 ? { icmpType: Number(text) } : null;
}
