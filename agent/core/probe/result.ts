/** The result of a network test: one cell for each host, each other host and each link. Pure; the desktop uses it too. */
import type { Cell, ProbeResult, Worth } from '../health/network/facts.ts';
import { lastsMs, packetsOf, pathsFrom, type ProbePlan } from './plan.ts';
import type { Heard, HostReport, Latency } from './report.ts';

/** A host that is held up for no longer loses nothing: its queues are long enough. Milliseconds. */
const HARMLESS_MS = 200;
/** A host that is late for a larger share of the time delays more than a few packets. */
const HARMLESS_SHARE = 0.01;
/** So many packets are enough for a finding. In a shorter test, half of its packets are. */
const ENOUGH = 50;

export function resultOf(plan: ProbePlan, reports: readonly HostReport[]): ProbeResult {
  const of = new Map(reports.map((report) => [report.host, report]));
  const heard = (by: number, from: number, link: number): Heard | undefined =>
    of.get(by)?.heard.find((one) => one.from === from && one.link === link);
  const cells = plan.hosts.flatMap(({ id: from }) =>
    pathsFrom(plan, from).map(({ to: { id: to }, link }): Cell => {
      const there = heard(to, from, link);
      const back = heard(from, to, link);
      const both = [of.get(from), of.get(to)];
      const lostHere = both.reduce((sum, report) => sum + (report?.lostHere ?? 0), 0);
      // Two hosts that have not heard of each other by any way only have their clocks as proof of having been there together.
      const isOld = there?.hasAll === undefined || back?.hasAll === undefined || areStrangers(there, back);
      const counted = there === undefined || back === undefined ? 0 : countedOf(there, back, isOld);
      const known = there !== undefined && back !== undefined && counted > 0;
      // `to` was there all the time, because `from` hears it, and got nothing at all.
      const isDeaf = isOld && there?.clockMs === null && (back?.clockMs ?? null) !== null && both[0]?.isFinal === true;
      // Sizes and the port of the engine are tested a few times only.
      const hasAll = there?.hasAll !== false && lostHere < LOOKS_ENOUGH;
      const atPort = there?.atEnginePort ?? null;
      const hasLooked = (back?.engineLooks ?? LOOKS_ENOUGH) >= LOOKS_ENOUGH && (hasAll || atPort !== 0);
      const sure = atPort === 0 && !hasLooked ? 0 : counted;
      const worth = isOld ? oldWorthOf(plan, ...both) : worthOf(plan, sure, lostHere, ...both);
      return {
        from,
        to,
        link,
        counted,
        worth,
        loss: isDeaf ? 1 : known ? lossOf(there.packets, counted, lostHere) : null,
        latency: (worth.kind === 'late' ? undisturbed(back, there) : back?.latency) ?? null,
        largest: known && hasAll && back.sent > 0 ? { sent: back.sent, arrived: there.largest } : null,
        multicast: known ? multicastOf(there, isOld ? there.expected : counted, lostHere) : null,
        reachesEngine: atPort === null || (atPort === 0 && !hasLooked) ? null : atPort > 0,
        engineHears: there?.engineHears ?? null,
        // A host that does not report on that port does not answer on it either.
        ...(back?.areAcksBlocked === true && there?.areAcksBlocked !== undefined && { areAcksBlocked: true }),
      };
    }),
  );
  // A clock that was read long before or after its packet left is no measurement.
  const whole = reports.filter((report) => oldWorthOf(plan, report).kind !== 'unfinished');
  return {
    cells,
    absent: plan.hosts.flatMap(({ id }) => (of.has(id) ? [] : [id])),
    clocks: whole.flatMap(({ host }) => {
      const seen = whole.flatMap((other) => other.heard.find(({ from }) => from === host)?.clockMs ?? []);
      return seen.length === 0 ? [] : [{ host, offsetMs: middle(seen) }];
    }),
    links: reports.flatMap(({ host, links }) => links.map((link) => ({ host, ...link }))),
  };
}

/** Both hosts have measured the same round trips. When one of them was busy, the other may have better samples. */
function undisturbed(...both: readonly (Heard | undefined)[]): Latency | null | undefined {
  const usable = both.flatMap((one) => (one?.latency?.least === undefined ? [] : one.latency));
  return usable.toSorted((a, b) => a.p99 - b.p99)[0] ?? both[0]?.latency;
}

/** So many packets to the port of an engine prove that it is blocked when none arrives and others do. */
const LOOKS_ENOUGH = 8;

/**
 * The packets that would have arrived on a perfect network, however late the two hosts were. Those do not count that were sent
 * before the other listened, or so late that it may have stopped counting.
 */
function countedOf(there: Heard, back: Heard, isOld: boolean): number {
  const { sentTo } = back;
  if (sentTo === undefined) return there.expected;
  const { heardFrom = null, sureEnd } = sentTo;
  const listensFrom = there.listensFrom ?? 0;
  if (isOld || sureEnd === undefined) return Math.max(there.packets, sentTo.end - Math.max(sentTo.from, listensFrom));
  const from = heardFrom ?? (listensFrom === 0 ? 0 : listensFrom + ENOUGH);
  const end = there.hasAll ? sentTo.end : Math.max(sureEnd, there.knownSent ?? 0);
  return Math.max(there.packets, end - Math.max(sentTo.from, from));
}

const areStrangers = (there: Heard, back: Heard): boolean =>
  there.clockMs === null && back.clockMs === null && there.hasAll === false && back.hasAll === false;

/** Nothing that a host has lost by itself is held against the network. */
const lossOf = (packets: number, counted: number, lostHere: number): number =>
  packets === 0 ? 1 : Math.max(0, counted - packets - lostHere) / counted;

function worthOf(
  plan: ProbePlan,
  counted: number,
  lostHere: number,
  ...both: readonly (HostReport | undefined)[]
): Worth {
  const busyBy = (isBusy: (report: HostReport) => boolean): number[] =>
    both.flatMap((report) => (report !== undefined && isBusy(report) ? report.host : []));
  const late = busyBy(({ heldUpMs = 0, lateShare = 0 }) => heldUpMs > HARMLESS_MS || lateShare > HARMLESS_SHARE);
  if (counted < Math.min(ENOUGH, packetsOf(plan) / 2) || both.some((report) => report?.isFinal !== true))
    return { kind: 'unfinished', busy: late };
  if (lostHere > counted * HARMLESS_SHARE)
    return { kind: 'disturbed', busy: busyBy((report) => (report.lostHere ?? 0) > 0) };
  return late.length > 0 ? { kind: 'late', busy: late } : { kind: 'whole' };
}

/** For reports of release 8b31de8, which do not account for every packet. */
function oldWorthOf(plan: ProbePlan, ...both: readonly (HostReport | undefined)[]): Worth {
  const heldUp = (ms: number): number[] =>
    both.flatMap((report) => (report !== undefined && (report.heldUpMs ?? 0) > ms ? report.host : []));
  const standing = heldUp(Math.max(HARMLESS_MS, lastsMs(plan) / 2));
  if (standing.length > 0 || both.some((report) => report?.isFinal !== true))
    return { kind: 'unfinished', busy: standing };
  const busy = heldUp(HARMLESS_MS);
  return busy.length > 0 ? { kind: 'disturbed', busy } : { kind: 'whole' };
}

function multicastOf({ multicast }: Heard, counted: number, lostHere: number): Cell['multicast'] {
  if (multicast === null) return null;
  const { packets, ...times } = multicast;
  return { loss: lossOf(packets, counted, lostHere), ...times };
}

/** The median; the smaller of the two middle offsets, so that one wrong clock of three accuses no other. */
export function middle(offsets: readonly number[]): number {
  const sorted = offsets.toSorted((a, b) => a - b);
  const pair = [sorted[Math.floor((sorted.length - 1) / 2)] ?? 0, sorted[Math.floor(sorted.length / 2)] ?? 0];
  return pair.reduce((a, b) => (Math.abs(b) < Math.abs(a) ? b : a));
}

/** How much of the test is done, from 0 to 1, as the last packet that any host has expected tells. */
export function progressOf(plan: ProbePlan, reports: readonly HostReport[]): number {
  const expected = reports.flatMap(({ heard }) => heard.map((one) => one.expected));
  return Math.min(1, Math.max(0, ...expected) / packetsOf(plan));
}
