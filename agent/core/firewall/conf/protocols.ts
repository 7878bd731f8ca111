/** Names and numbers of protocols and ports, from protocols(5) and services(5). */
import { PROTOCOLS, SERVICES } from './netbase.ts';

export const ICMP = 1;
export const TCP = 6;
export const UDP = 17;
export const ICMPV6 = 58;
/** The protocols that have ports: tcp, dccp, udp, sctp, udplite. */
export const WITH_PORTS: readonly number[] = [6, 17, 33, 132, 136];

export function readProtocol(text: string): number | null {
  const known = Object.hasOwn(PROTOCOLS, text.toLowerCase()) ? PROTOCOLS[text.toLowerCase()] : undefined;
  if (known !== undefined) return known;
  return /^[0-9]{1,3}$/.test(text) && Number(text) < 256 ? Number(text) : null;
}

export const protocolName = (number: number): string =>
  Object.entries(PROTOCOLS).find(([, value]) => value === number)?.[0] ?? `protocol ${number}`;

export interface PortRange {
  readonly first: number;
  readonly last: number;
}

/** `22`, `ssh`, `80,443` and `5900:5999`; null for any other text. */
export function readPorts(text: string): PortRange[] | null {
  const ranges = text.split(',').map((part) => {
    const [from = '', to = from, more] = part.split(':');
    const first = readPort(from);
    const last = readPort(to);
    return more !== undefined || first === null || last === null || last < first ? null : { first, last };
  });
  return ranges.includes(null) ? null : ranges.filter((range) => range !== null);
}

function readPort(text: string): number | null {
  const known = Object.hasOwn(SERVICES, text.toLowerCase()) ? SERVICES[text.toLowerCase()] : undefined;
  if (known !== undefined) return known;
  return /^[0-9]{1,5}$/.test(text) && Number(text) < 65_536 ? Number(text) : null;
}
