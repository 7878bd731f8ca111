/**
 * Writes the parts of a rule for nft(8), for any table. It takes only numbers and values that were read into a type, so no
 * word of a file can become a statement.
 */
import { ICMP, ICMPV6, type LogLevel, type LogLimit, type Match } from '../conf/index.ts';
import type { NamedSets } from './named-sets.ts';

/** Returns one condition for each address family of the rule. Each is empty or ends in a space. */
export function conditions(
  sets: NamedSets,
  match: Pick<Match, 'direction' | 'iface' | 'source' | 'target' | 'traffic'>,
): string[] {
  const { direction, iface, source, target } = match;
  const first = iface === null ? '' : `${direction === 'out' ? 'oifname' : 'iifname'} "${iface}" `;
  const last = trafficText(sets, match);
  if (source === null && target === null) return [`${first}${last}`];
  const protocol = match.traffic?.protocol;
  const families = ([4, 6] as const).filter((family) => protocol !== (family === 4 ? ICMPV6 : ICMP));
  return families.flatMap((family) => {
    const sides = (
      [
        [source, 'saddr'],
        [target, 'daddr'],
      ] as const
    ).map(([side, name]) => {
      if (side === null) return '';
      const elements = sets.addresses(side, family);
      return elements === null ? null : `${family === 4 ? 'ip' : 'ip6'} ${name} ${elements} `;
    });
    return sides.includes(null) ? [] : [`${first}${sides.join('')}${last}`];
  });
}

/** Protocols whose ports nft(8) names. */
const PORTS_OF: Readonly<Record<number, string>> = { 6: 'tcp', 17: 'udp', 33: 'dccp', 132: 'sctp', 136: 'udplite' };

export function trafficText(sets: NamedSets, { traffic }: Pick<Match, 'traffic'>): string {
  if (traffic === null) return '';
  const { fromPorts, icmpCode, icmpType, protocol, toPorts } = traffic;
  if (icmpType !== null) {
    const icmp = protocol === ICMP ? 'icmp' : 'icmpv6';
    return `${icmp} type ${icmpType} ${icmpCode === undefined ? '' : `${icmp} code ${icmpCode} `}`;
  }
  const name = PORTS_OF[protocol];
  if (name === undefined || (toPorts === null && fromPorts === null)) return `meta l4proto ${protocol} `;
  const from = fromPorts === null ? '' : `${name} sport ${sets.ports(fromPorts)} `;
  return `${from}${toPorts === null ? '' : `${name} dport ${sets.ports(toPorts)} `}`;
}

/** nft(8) has no escape for a quote, and takes 128 bytes in a comment and 127 in a prefix. */
const quoted = (text: string): string => `"${text.replaceAll(/[^\w .,:()'/-]/g, '').slice(0, 127)}"`;

export const commentText = (text: string): string => `comment ${quoted(text)}`;

/** `warning` is `warn` in nft(8). */
export function logText(limit: LogLimit, prefix: string, level: LogLevel): string {
  const first = limit === null ? '' : `limit rate ${limit.rate}/${limit.per} burst ${limit.burst} packets `;
  return `${first}log prefix ${quoted(prefix)} level ${level === 'warning' ? 'warn' : level}`;
}
