/** Finds the rules that no packet reaches, because one earlier rule decides about all of their packets. */
import type { Traffic } from './macros.ts';
import type { PortRange } from './protocols.ts';
import type { Match } from './resolve.ts';
import type { AddressMatch } from './set-members.ts';
import { holds, holdsAll, spansOf } from './spans.ts';

/**
 * Comparing each rule with all earlier ones takes time in the square of their number. After this many steps, which is after about
 * a thousand rules, only a rule that matches everything hides others.
 */
const MAX_STEPS = 1_000_000;
const FAMILIES = [4, 6] as const;

/** Returns for each match the earlier one that hides it, or null. */
export function shadowsOf(matches: readonly Match[]): (Match | null)[] {
  let steps = 0;
  const hasAddresses = (outer: AddressMatch | null, inner: AddressMatch | null, family: 4 | 6): boolean => {
    if (outer === null || outer === inner) return true;
    if (inner === null) return holdsAll(outer, family);
    const spans = spansOf(outer, family);
    return spansOf(inner, family).every((span) => {
      steps += 1;
      return holds(spans, span);
    });
  };
  const hasPorts = (outer: readonly PortRange[] | null, inner: readonly PortRange[] | null): boolean =>
    outer === null ||
    (inner?.every(({ first, last }) => {
      steps += outer.length;
      return steps < MAX_STEPS && outer.some((one) => one.first <= first && last <= one.last);
    }) ??
      false);
  const hasTraffic = (outer: Traffic | null, inner: Traffic | null): boolean =>
    outer === null ||
    (outer.protocol === inner?.protocol &&
      (outer.icmpType === null || outer.icmpType === inner.icmpType) &&
      (outer.icmpCode === undefined || outer.icmpCode === inner.icmpCode) &&
      hasPorts(outer.toPorts, inner.toPorts) &&
      hasPorts(outer.fromPorts, inner.fromPorts));
  const reached: Match[] = [];
  const whole = new Map<Match['direction'], Match>();
  return matches.map((inner) => {
    const { direction, iface, source, target, traffic } = inner;
    const families = FAMILIES.filter((family) =>
      [source, target].every((side) => side === null || spansOf(side, family).length > 0),
    );
    const hides = (outer: Match): boolean => {
      steps += 1;
      return (
        outer.direction === direction &&
        (outer.iface === null || outer.iface === iface) &&
        hasTraffic(outer.traffic, traffic) &&
        families.every((one) => hasAddresses(outer.source, source, one) && hasAddresses(outer.target, target, one))
      );
    };
    const first = steps < MAX_STEPS && families.length > 0 ? reached.find(hides) : undefined;
    const shadow = first ?? whole.get(direction) ?? null;
    if (shadow === null) reached.push(inner);
    if (shadow === null && matchesAll(inner)) whole.set(direction, inner);
    return shadow;
  });
}

export const matchesAll = ({ iface, source, target, traffic }: Match): boolean =>
  [iface, source, target, traffic].every((part) => part === null);
