/**
 * Answers whether a packet would pass, and which line decides. It uses the same matches from which the rules for nft(8) are
 * made.
 */
import { isWithin } from './addresses.ts';
import type { Action, Direction, Match } from './resolve.ts';
import type { AddressMatch } from './set-members.ts';
import type { PortRange } from './protocols.ts';

export interface Packet {
  readonly direction: Direction;
  readonly source: string;
  readonly target: string;
  readonly protocol: number;
  /** Null for protocols without ports. */
  readonly port: number | null;
  /** The port of the sender; missing when that is not known. */
  readonly fromPort?: number;
  readonly icmpType: number | null;
  /** 0 when it is missing. */
  readonly icmpCode?: number;
  /** The interface on which the packet arrives or leaves; missing when that is not known. */
  readonly iface?: string | undefined;
}

export interface PacketVerdict {
  readonly action: Action;
  /** The rule that decides; null for the policy. */
  readonly by: Match | null;
  /**
   * An earlier rule that may decide instead. It applies to one interface, or to one port of the sender, and the question does
   * not say which.
   */
  readonly unless: Match | null;
}

export function wouldPass(matches: readonly Match[], policy: Action, packet: Packet): PacketVerdict {
  let unless: Match | null = null;
  for (const match of matches) {
    if (!isAbout(match, packet)) continue;
    const isPortKnown = (match.traffic?.fromPorts ?? null) === null || packet.fromPort !== undefined;
    if ((match.iface === null || packet.iface !== undefined) && isPortKnown)
      return { action: match.action, by: match, unless };
    unless ??= match;
  }
  return { action: policy, by: null, unless };
}

function isAbout({ direction, iface, source, target, traffic }: Match, packet: Packet): boolean {
  if (direction !== packet.direction) return false;
  if (iface !== null && packet.iface !== undefined && iface !== packet.iface) return false;
  if (!hasAddress(source, packet.source) || !hasAddress(target, packet.target)) return false;
  if (traffic === null) return true;
  if (traffic.protocol !== packet.protocol) return false;
  if (traffic.icmpType !== null && traffic.icmpType !== packet.icmpType) return false;
  if (traffic.icmpCode !== undefined && traffic.icmpCode !== (packet.icmpCode ?? 0)) return false;
  if (traffic.fromPorts !== null && packet.fromPort !== undefined && !hasPort(traffic.fromPorts, packet.fromPort))
    return false;
  return traffic.toPorts === null || hasPort(traffic.toPorts, packet.port);
}

const hasAddress = (side: AddressMatch | null, address: string): boolean =>
  side === null || (isWithin(side.within, address) && !isWithin(side.except, address));

const hasPort = (ranges: readonly PortRange[], port: number | null): boolean =>
  port !== null && ranges.some(({ first, last }) => first <= port && port <= last);
