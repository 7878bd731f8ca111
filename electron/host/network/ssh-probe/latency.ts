/** Computes round trips from the timestamps of two one-way streams, as NTP does (RFC 5905, section 8). Pure. */
import type { Cell } from '../../../../agent/core/health/network/facts.ts';
import type { Arrival } from './protocol.ts';

/** The clocks drift apart, so a packet is paired only with one that was sent back soon after it arrived. */
const MAX_HOLD_US = 2_000_000;

export interface Timing {
  readonly latency: NonNullable<Cell['latency']>;
  /** The receiver's clock minus the sender's. */
  readonly offsetMs: number;
}

/** Both lists are in the order of sending. Null without a pair. */
export function computeTiming(outbound: readonly Arrival[], inbound: readonly Arrival[]): Timing | null {
  const samples: { roundTripUs: number; offsetUs: number }[] = [];
  let next = 0;
  for (const { sentUs, receivedUs } of outbound) {
    while ((inbound[next]?.sentUs ?? Infinity) < receivedUs) next += 1;
    const back = inbound[next];
    if (back === undefined || back.sentUs - receivedUs > MAX_HOLD_US) continue;
    // Each packet is used once, so that one delayed packet does not count as many.
    next += 1;
    const there = receivedUs - sentUs;
    const home = back.receivedUs - back.sentUs;
    samples.push({ roundTripUs: Math.max(0, there + home), offsetUs: (there - home) / 2 });
  }
  const sorted = samples.toSorted((a, b) => a.roundTripUs - b.roundTripUs);
  const [fastest] = sorted;
  if (fastest === undefined) return null;
  const percentile = (share: number): number => sorted[Math.ceil(sorted.length * share) - 1]?.roundTripUs ?? 0;
  const steps = samples.slice(1).map(({ roundTripUs }, at) => Math.abs(roundTripUs - (samples[at]?.roundTripUs ?? 0)));
  const jitter = Math.round(steps.reduce((sum, step) => sum + step, 0) / Math.max(1, steps.length));
  return {
    latency: { median: percentile(0.5), p99: percentile(0.99), max: percentile(1), jitter },
    offsetMs: fastest.offsetUs / 1000,
  };
}
