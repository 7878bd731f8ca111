/** Finds a ring that stays whole and does not get its messages through, as when a path loses only large packets. */
import type { Details } from '../finding.ts';

/** A node that cannot deliver its messages sends each of them again about once a second (seen on Corosync 3.1.7). */
export const MANY_PER_SECOND = 4;

/** A reading of Corosync's counter of retransmits. */
export interface RetransmitCount {
  readonly atS: number;
  readonly count: number;
}

/** The lower rate of the last two intervals, because a ring under load has single bursts. Null with fewer than three readings. */
function lastingRate(readings: readonly RetransmitCount[]): number | null {
  const [first, second, third] = readings.slice(-3);
  if (first === undefined || second === undefined || third === undefined) return null;
  const rate = (from: RetransmitCount, to: RetransmitCount): number =>
    (to.count - from.count) / Math.max(1, to.atS - from.atS);
  return Math.min(rate(first, second), rate(second, third));
}

/** `series`: the readings of the live observation, and those of a health check. */
export function manyRetransmits(
  nodes: readonly { readonly name: string; readonly series: readonly (readonly RetransmitCount[])[] }[],
): (Details & { readonly message: string })[] {
  const evidence = nodes.flatMap(({ name, series }) => {
    const rate = Math.round(Math.max(...series.map((readings) => lastingRate(readings) ?? 0)));
    return rate < MANY_PER_SECOND ? [] : { node: name, text: `stats.srp.mcast_retx is rising by ${rate} per second.` };
  });
  if (evidence.length === 0) return [];
  const remedy =
    'A link is losing packets, possibly only large ones. Compare the MTU of its interfaces and switch ports.';
  return [{ message: 'The cluster keeps retransmitting messages, so writes may hang.', evidence, remedy }];
}
