/** Finds what befell a node itself when it was parted from the others: it was stopped, died, stood still, or was reset. */
import { withUpgrade } from './upgrades.ts';
import type { Entry } from '../log-file.ts';
import type { Silence } from '../timeline/coverage.ts';
import { isStart, SAME_MOMENT_MS, type View } from '../timeline/splits.ts';
import { byTime, within } from '../timeline/by-time.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { hasLines, type Lines, type Reason } from './episode.ts';
import { byWatchdog, fencedIn, ordersOn } from './fencing.ts';
import { findMissedMessages, stillDown } from './paths.ts';
import * as reasons from './reasons.ts';

/** A node's absence from the ring. */
export interface Absence {
  readonly node: string;
  /** The nodes that it was parted from. */
  readonly others: readonly string[];
  /** The line that shows it first. */
  readonly seen: Entry;
  /** When it was last seen in the ring. */
  readonly sinceMs: number;
  /** When the fault began, as far as the token and the links show it. */
  readonly onsetMs: number;
  /** When the ring changed. */
  readonly splitMs: number;
  /** Infinity while it is away. */
  readonly backMs: number;
  readonly views: readonly View[];
  /** A new ring shows the absence. Otherwise only the end of an engine does, which the other nodes notice later. */
  readonly isSeenInRing: boolean;
}

export interface Fate {
  readonly reason: Reason;
  readonly beginMs: number;
  /** When its engine ran again. */
  readonly runsMs: number;
}

type Shown = readonly Entry[];

/** The longest time from a fault to the new ring: the token and consensus timeouts of a large cluster. */
export const LONGEST_SPLIT_MS = 150_000;

/** A watchdog resets its node 10 s after it has expired (watchdog-mux.c), even if the node is back in the ring by then. */
const RESET_MS = 12_000;

/** A shutdown may wait this long for its guests before it stops the engine. */
const SHUTDOWN_MS = 600_000;

/** In a syslog, some lines of a boot come before the kernel's first one. */
export const BOOT_LINES_MS = 2_000;

/** The first line of the node's next life. */
function nextStart(timeline: Timeline, node: string, fromMs: number, toMs: number): Entry | undefined {
  return timeline.findAny(['boot', 'start'], node, fromMs, toMs).find(isStart);
}

/** The lines that show that the machine has started anew before this start of its engine, and not only the engine. */
function signsOfBoot(timeline: Timeline, fromMs: number, start: Entry): Entry[] {
  const { node, timeMs, sign } = start;
  if (sign.kind === 'boot') return [start];
  const isOwnProcess = sign.kind === 'start' && sign.isBundled === true;
  return timeline
    .find('start', node, fromMs, timeMs + 5_000)
    .filter(({ sign: { daemon } }) => daemon === 'supervisor' || (daemon === 'pmxcfs' && !isOwnProcess))
    .filter((one) =>
      timeline.findAny(['stop', 'died'], node, fromMs, one.timeMs).every((end) => end.sign.daemon !== one.sign.daemon),
    );
}

/** The lines of a shutdown in that time. One that is only a hint counts if it is among the last lines before a boot. */
export function shutdownsIn(timeline: Timeline, node: string, fromMs: number, toMs: number): Shown {
  return timeline.find('shutdown', node, fromMs, toMs).filter(({ sign, timeMs }) => {
    if (sign.isHint !== true) return true;
    const [boot] = timeline.find('boot', node, timeMs, timeMs + 86_400_000);
    return boot !== undefined && (timeline.lastLineMs(node, boot.timeMs - BOOT_LINES_MS) ?? 0) < timeMs + 10_000;
  });
}

/** The engine and systemd both log a stop, so the silence of either shows that there was none. */
export function withoutStop({ coverage }: Timeline, node: string, fromMs: number, toMs: number): Silence | null {
  return coverage.silence(node, 'engine', fromMs, toMs) ?? coverage.silence(node, 'system', fromMs, toMs);
}

/** pmxcfs and systemd both log it when Corosync ends. */
function withoutEnd({ coverage }: Timeline, node: string, fromMs: number, toMs: number): Silence | null {
  return coverage.silence(node, 'files', fromMs, toMs) ?? coverage.silence(node, 'system', fromMs, toMs);
}

/** The lines that show a boot without a shutdown after HA had stopped feeding the watchdog. */
export function resetByWatchdog(timeline: Timeline, node: string, fromMs: number, toMs: number): Entry[] {
  const [boot] = timeline.find('boot', node, fromMs, toMs);
  if (boot === undefined || shutdownsIn(timeline, node, fromMs - LONGEST_SPLIT_MS, boot.timeMs).length > 0) return [];
  // The kernel logs "watchdog did not stop!" in an orderly reboot too.
  const armed = timeline.find('watchdog', node, fromMs, boot.timeMs).filter(({ program }) => program !== 'kernel');
  const isFed = timeline.find('fed', node, armed.at(-1)?.timeMs ?? fromMs, boot.timeMs).length > 0;
  return armed.length > 0 && !isFed ? [...armed, boot] : [];
}

/** A fence device leaves no line on its target, so only the logs of the other nodes tell it from a power loss. */
export function bootWithoutShutdown(timeline: Timeline, lines: Lines, silence: Silence): Reason {
  const unheard = timeline.roster.names.filter((name) => !timeline.logs.has(name));
  const mayBeFenced =
    timeline.hasProgram('pacemakerd', 'pacemaker-controld', 'crmd') && (unheard.length > 0 || timeline.logs.size < 2);
  return mayBeFenced
    ? reasons.lostPowerOrFenced(lines, silence, unheard.slice(0, 1))
    : reasons.lostPower(lines, silence);
}

/** Corosync has stopped under a running Pacemaker, and the node then booted without a shutdown. */
function resetAfterStop(timeline: Timeline, node: string, fromMs: number, toMs: number): Reason | null {
  const [boot] = timeline.find('boot', node, fromMs, toMs);
  const stops = timeline.find('stop', node, fromMs - LONGEST_SPLIT_MS, boot?.timeMs ?? -Infinity);
  if (boot === undefined || stops.length === 0) return null;
  const shutdown = timeline.find('shutdown', node, fromMs - SHUTDOWN_MS, boot.timeMs);
  const silence = timeline.coverage.silence(node, 'system', fromMs, boot.timeMs, shutdown);
  const reason = silence && bootWithoutShutdown(timeline, [boot], silence);
  return reason?.causes.includes('fenced') === true ? reason : null;
}

function explainRefusal(timeline: Timeline, daemon: string, lines: Lines<'bad-config'>): Reason {
  const reason = reasons.badConfig(daemon, lines);
  return /Could not open \S*authkey/.test(lines[0].sign.why) ? withUpgrade(timeline, [lines[0].node], reason) : reason;
}

/** Says why a daemon has died, from the lines on its death and on memory. */
export function deathOf(
  timeline: Timeline,
  daemon: string,
  lines: Lines<'died' | 'out-of-memory' | 'bad-config'>,
): Reason {
  const refusals = lines.filter((line): line is Entry<'bad-config'> => line.sign.kind === 'bad-config');
  if (hasLines(refusals)) return explainRefusal(timeline, daemon, refusals);
  // Corosync's own last line says more than systemd's.
  const { sign, node, program, timeMs } =
    lines.find((line) => line.sign.kind === 'died' && line.sign.how.includes('assert')) ?? lines[0];
  if (sign.kind !== 'died' || lines.some((line) => line.sign.kind === 'out-of-memory'))
    return reasons.starved(daemon, lines);
  const hasKernel =
    timeline.hasProgram('kernel') && timeline.coverage.silence(node, 'system', timeMs - 500, timeMs) !== null;
  return program === 'systemd' && sign.how.includes('KILL') && !hasKernel
    ? reasons.killedSomehow(daemon, sign.how, lines)
    : reasons.crashed(daemon, sign.how, lines);
}

/** The engine has failed to start again while the node was away, unless `told` already says so. */
export function findRefusal(
  timeline: Timeline,
  node: string,
  fromMs: number,
  toMs: number,
  told: Reason,
): Reason | null {
  const engine = timeline.engineOf(node, fromMs);
  const lines = timeline
    .find('bad-config', node, fromMs, toMs)
    .filter(({ sign }) => sign.daemon === 'engine' || engine === 'engine');
  if (!hasLines(lines) || told.evidence.includes(lines[0])) return null;
  return explainRefusal(timeline, lines[0].sign.daemon === 'engine' ? engine : 'pmxcfs', lines);
}

function ended(
  timeline: Timeline,
  absence: Absence,
  fromMs: number,
  start: Entry | undefined,
): Omit<Fate, 'runsMs'> | null {
  const { node, splitMs, backMs } = absence;
  const engine = timeline.engineOf(node, splitMs);
  const toMs = Math.min(splitMs + SAME_MOMENT_MS, (start?.timeMs ?? Infinity) + 100);
  const isEngine = ({ sign }: Entry<'died' | 'out-of-memory' | 'stop'>): boolean =>
    sign.daemon === 'engine' || (engine === 'engine' && sign.daemon === 'pmxcfs');
  const starved = timeline.find('out-of-memory', node, fromMs, toMs + 1_000).filter(isEngine);
  const died = timeline.find('died', node, fromMs, toMs).filter(isEngine);
  const stops: Shown = timeline.find('stop', node, fromMs, toMs).filter(isEngine);
  const orphans = timeline.find('orphan', node, fromMs, toMs);
  const [first] = [...starved, ...died, ...stops, ...orphans].sort(byTime);
  if (first === undefined) return null;
  const beginMs = first.timeMs;
  const deaths = [...starved, ...died];
  if (hasLines(deaths) && (starved.length > 0 || stops.length === 0 || died[0] === first))
    return { beginMs, reason: deathOf(timeline, engine, deaths) };
  if (!hasLines(stops)) {
    const silence = withoutStop(timeline, node, beginMs - 1_000, beginMs);
    const shutdown = shutdownsIn(timeline, node, Math.max(absence.sinceMs, beginMs - SHUTDOWN_MS), beginMs + 10_000);
    if (hasLines(shutdown)) return { beginMs, reason: reasons.shutDown(start !== undefined, shutdown) };
    if (silence !== null) return { beginMs, reason: reasons.endedWithoutStop(engine, [first], silence) };
    return { beginMs, reason: reasons.unexplained(`its ${engine} exited`, [first], 'their engines exited') };
  }
  const untilMs = start?.timeMs ?? Math.min(backMs, beginMs + SHUTDOWN_MS);
  const shutdown = shutdownsIn(timeline, node, beginMs - SHUTDOWN_MS, untilMs).filter(
    ({ timeMs }) => timeMs > absence.sinceMs,
  );
  // A boot after the stop does not show a clean shutdown, because the node may have been fenced.
  const boot = start?.sign.kind === 'boot' ? [start] : [];
  const isBack = start !== undefined || backMs < Infinity;
  return {
    beginMs,
    reason:
      shutdown.length > 0
        ? reasons.shutDown(isBack, [...stops, ...shutdown, ...boot])
        : { ...reasons.stopped(engine, isBack && boot.length === 0, stops), ...(isBack && { remedy: null }) },
  };
}

function paused(timeline: Timeline, { node, onsetMs, splitMs, backMs }: Absence): Fate | null {
  const stalls = timeline
    .find('stall', node, onsetMs, Math.min(backMs, timeline.endMs) + 5_000)
    .filter(({ sign, timeMs }) => timeMs - sign.ms <= splitMs && timeMs - sign.ms < onsetMs + 3_000);
  const rings = timeline
    .find('ring', node, onsetMs, backMs + SAME_MOMENT_MS)
    .filter(({ sign, timeMs }) => (sign.stalledMs ?? 0) > 0 && timeMs - (sign.stalledMs ?? 0) <= splitMs + 500);
  const [longest] = [
    ...stalls.map((line) => ({ ms: line.sign.ms, line })),
    ...rings.map((line) => ({ ms: line.sign.stalledMs ?? 0, line })),
  ].sort((a, b) => b.ms - a.ms);
  if (longest === undefined) return null;
  const { ms, line } = longest;
  const tokenMs = stalls.find(({ sign }) => sign.tokenMs !== undefined)?.sign.tokenMs;
  const reason = reasons.stalled(timeline.engineOf(node, splitMs), ms, tokenMs, [line, ...stalls, ...rings]);
  return { reason, beginMs: line.timeMs - ms, runsMs: line.timeMs };
}

/** The engine has logged neither its end nor the split, and then its start. */
function vanished(
  timeline: Timeline,
  { node, onsetMs, splitMs, sinceMs, seen, isSeenInRing }: Absence,
  start: Entry,
): Reason {
  const engine = timeline.engineOf(node, splitMs);
  const fromMs = Math.max(sinceMs, onsetMs - LONGEST_SPLIT_MS);
  const boot = signsOfBoot(timeline, Math.max(sinceMs, onsetMs - 1_000), start);
  const panics = timeline.find('panic', node, fromMs, start.timeMs);
  if (hasLines(panics) && boot.length > 0) return reasons.panicked([...panics, ...boot]);
  const shutdown = shutdownsIn(timeline, node, fromMs, start.timeMs);
  if (hasLines(shutdown)) return reasons.shutDown(true, [...shutdown, start]);
  const told: Shown = timeline
    .find('watchdog', node, start.timeMs, start.timeMs + 60_000)
    .filter(({ sign }) => sign.state === 'caused-boot');
  if (hasLines(told)) return byWatchdog([...told, ...boot]);
  // The first lines of a boot come a little before the line that shows it.
  const firstMs = Math.min(start.timeMs, boot[0]?.timeMs ?? Infinity);
  const oldUntilMs = Math.max(firstMs - 30_000, Math.min(splitMs + SAME_MOMENT_MS, firstMs - 5_000));
  const wentOn = (timeline.lastLineMs(node, oldUntilMs) ?? 0) > onsetMs + 3_000 && firstMs > splitMs + 1_000;
  const orders = ordersOn(timeline, node, onsetMs, start.timeMs + SAME_MOMENT_MS);
  const has = (...states: string[]): boolean => orders.some(({ sign }) => states.includes(sign.state));
  const isByDevice = has('done', 'ordered') && !has('assumed', 'confirmed') && (has('done') || !has('failed'));
  const isFenced = isByDevice || fencedIn(timeline, node, onsetMs, start.timeMs + SAME_MOMENT_MS, false) !== null;
  if (boot.length > 0 && !wentOn && !isByDevice && timeline.hasProgram('sbd')) return reasons.cutOrDead([start, seen]);
  // Where nobody saw the engine go, it may have gone at any time since its last ring.
  const goneMs = isSeenInRing ? onsetMs - 500 : seen.sign.kind === 'start' && sinceMs > -Infinity ? sinceMs : onsetMs;
  const silence = withoutStop(timeline, node, goneMs, start.timeMs);
  if (silence === null) {
    const what = boot[0]?.sign.kind === 'boot' ? 'booted' : 'started';
    const failures = timeline
      .find('left', null, onsetMs, splitMs + SAME_MOMENT_MS)
      .filter(({ sign }) => sign.how === 'failed' && sign.peers.some((peer) => timeline.nameOf(peer) === node));
    // A start after a fencing is its effect, and says nothing on why the node had dropped out.
    if (orders.length > 0) return reasons.noLog(node, [seen, ...failures]);
    if (boot.length > 0 && failures.length > 0) return reasons.mayHaveLostPower(what, [start, ...failures]);
    return { ...reasons.unexplained(`it ${what} again`, [start], `they ${what} again`), tellsBoot: true };
  }
  const watcher = withoutEnd(timeline, node, onsetMs, start.timeMs);
  if (wentOn && (start.sign.kind === 'boot' || isFenced)) {
    return silence.source === 'engine'
      ? reasons.engineSilent(engine, [start], silence, watcher)
      : reasons.noLog(node, [start]);
  }
  if (isFenced) return reasons.wentSilent([start], silence);
  if (boot.length > 0 && !wentOn) return bootWithoutShutdown(timeline, [start, ...boot], silence);
  // A boot would have been logged by systemd, or by a new pmxcfs.
  const sameBoot = wentOn ? silence : withoutEnd(timeline, node, goneMs, start.timeMs + 1_000);
  return sameBoot !== null && (wentOn || sameBoot.source === 'system' || engine === 'Corosync')
    ? reasons.endedWithoutStop(engine, [start], sameBoot)
    : reasons.crashedOrLostPower(engine, [start], silence);
}

/** Judges a node by the lines of the others, because its own log is missing or shows nothing. */
function seenFromOutside(timeline: Timeline, { node, onsetMs, splitMs, seen }: Absence): Reason {
  const fromMs = onsetMs - 500;
  const toMs = splitMs + SAME_MOMENT_MS;
  const isOfNode = (peer: number | string): boolean => timeline.nameOf(peer) === node;
  const told = timeline
    .find('left', null, fromMs - SAME_MOMENT_MS, toMs)
    .filter(({ sign }) => sign.how !== 'untold' && sign.peers.some(isOfNode));
  const goodbye = told.find(({ sign }) => sign.how === 'stopped');
  if (goodbye !== undefined) return reasons.saidGoodbye([seen], goodbye);
  // Between a ring and its members, Corosync logs the nodes that have left without a goodbye. A failed link or token comes before.
  const [members] = timeline
    .find('members', seen.node, seen.timeMs, toMs + 10_000)
    .filter(({ sign }) => sign.of === 'quorum');
  const failures = [
    ...told,
    ...timeline.find('token', null, splitMs - 60_000, toMs),
    ...stillDown(timeline, splitMs - 60_000, splitMs - 1).filter(({ sign }) => isOfNode(sign.peer)),
  ].filter(({ timeMs }) => timeMs >= Math.min(fromMs, splitMs - 15_000));
  const isRing = seen.sign.kind === 'ring' && seen.program === 'corosync' && members !== undefined;
  const silence = isRing
    ? timeline.coverage.silence(seen.node, 'engine', seen.timeMs - 15_000, members.timeMs, failures)
    : null;
  if (silence !== null) return reasons.saidGoodbye([seen], silence);
  const { logs, roster } = timeline;
  const mayHaveLog =
    node.startsWith('node ') &&
    [...logs.keys()].some((name) => roster.idOf(name) === null && timeline.all('ring', name).length === 0);
  return reasons.noLog(node, [seen, ...told], logs.get(node)?.isStale !== false && !mayHaveLog);
}

/** Null when the node ran all the time: then the network has parted it from the others, or their own fates. */
export function fateOf(timeline: Timeline, absence: Absence): Fate | null {
  const { node, others, sinceMs, onsetMs, splitMs, backMs, views, seen } = absence;
  const around = within(views, splitMs - SAME_MOMENT_MS, splitMs + SAME_MOMENT_MS);
  const fromMs = Math.max(sinceMs + 0.01, splitMs - LONGEST_SPLIT_MS);
  const start = nextStart(timeline, node, Math.max(sinceMs + 0.01, onsetMs - 1_000), backMs + SAME_MOMENT_MS);
  const runsMs =
    timeline.find('start', node, start?.timeMs ?? Infinity, backMs).findLast(({ sign }) => sign.daemon === 'engine')
      ?.timeMs ?? backMs;
  const isBeforeStart = ({ timeMs }: { readonly timeMs: number }): boolean => timeMs < (start?.timeMs ?? Infinity);
  const end = ended(timeline, absence, fromMs, start);
  const hasCompany = around.some(
    (view) =>
      isBeforeStart(view) &&
      view.left.length > 0 &&
      view.members.some((one) => one !== node && !others.includes(one) && !view.left.includes(one)),
  );
  if (end !== null && !(hasCompany && end.beginMs > splitMs)) return { ...end, runsMs };
  const missed = findMissedMessages(timeline, node, Math.max(fromMs, onsetMs - SAME_MOMENT_MS), splitMs);
  if (missed !== null) return { reason: missed, beginMs: missed.evidence[0].timeMs, runsMs: backMs };
  if (hasCompany) return null;
  const pause = paused(timeline, absence);
  if (pause !== null) return pause;
  // An orderly shutdown may stop the network before the engine. The node then logs lost links, although no link has failed.
  const shutdown = shutdownsIn(
    timeline,
    node,
    Math.max(sinceMs, onsetMs - SHUTDOWN_MS),
    onsetMs + (seen.node === node ? 0 : 200),
  );
  if (hasLines(shutdown) && (start !== undefined || backMs === Infinity)) {
    return { reason: reasons.shutDown(start !== undefined, shutdown), beginMs: onsetMs, runsMs };
  }

  // The members of the other side may form their ring several timeouts later.
  const later = within(views, splitMs - SAME_MOMENT_MS, backMs + SAME_MOMENT_MS).filter(isBeforeStart);
  const noticed = [
    ...timeline.find('token', node, onsetMs, splitMs),
    ...timeline.find('link', node, onsetMs, splitMs + 5_000),
  ].filter(isBeforeStart);
  if (around.some((view) => isBeforeStart(view) && view.left.length > 0) || (later.length > 0 && noticed.length > 0))
    return null;
  const plain = (reason: Reason): Fate => ({ reason, beginMs: onsetMs, runsMs });
  const engine = timeline.engineOf(node, splitMs);
  const [woken] = later;
  if (woken !== undefined && later.some(({ left }) => left.length > 0)) {
    const isTimely = woken.timeMs < splitMs + (splitMs - onsetMs) && backMs > woken.timeMs + SAME_MOMENT_MS;
    const silence = timeline.coverage.silence(node, 'engine', onsetMs, woken.timeMs);
    return isTimely || !absence.isSeenInRing || silence === null
      ? null
      : plain(reasons.sleptThrough(engine, [woken.entry], silence));
  }
  // A node that has seen its links fail was cut off, whatever ended it then.
  if (
    noticed.some(({ sign }) => sign.kind === 'token' || !sign.isUp) &&
    (start?.sign.kind === 'boot' || fencedIn(timeline, node, onsetMs, start?.timeMs ?? backMs, true) !== null)
  )
    return null;
  const before =
    fencedIn(timeline, node, Math.min(fromMs, onsetMs - RESET_MS), onsetMs + 1_000, false) ??
    orderedBefore(timeline, absence, fromMs);
  // A fencing after the new ring is an effect of the absence, and not its cause.
  if (before !== null && !(absence.isSeenInRing && before.evidence.every(({ timeMs }) => timeMs > splitMs))) {
    const lastMs = before.evidence.at(-1)?.timeMs ?? onsetMs;
    return { reason: before, beginMs: lastMs < onsetMs - RESET_MS ? onsetMs : Math.min(onsetMs, lastMs), runsMs };
  }
  const outside = seenFromOutside(timeline, absence);
  if (outside.causes[0] === 'restart' && seen.node !== node) return plain(outside);
  if (start !== undefined) return plain(vanished(timeline, absence, start));
  const panics = timeline.find('panic', node, fromMs, splitMs);
  if (hasLines(panics)) return plain(reasons.panicked(panics));
  if (later.length > 0 && timeline.coverage.silence(node, 'engine', onsetMs, splitMs) !== null) return null;
  if (noticed.length > 0) return null;
  // A log that only ends shows nothing: it may have been cut there.
  const untilMs = splitMs + SAME_MOMENT_MS;
  const wentOn =
    backMs === Infinity &&
    (timeline.lastLineMs(node, Infinity) ?? 0) > untilMs &&
    timeline.logs.get(node)?.isStale === false;
  const silence = wentOn ? timeline.coverage.silence(node, 'engine', onsetMs - 1_000, untilMs) : null;
  return plain(
    silence === null
      ? outside
      : reasons.engineSilent(engine, [seen], silence, withoutEnd(timeline, node, onsetMs, untilMs)),
  );
}

/** Fencing that was ordered while the node was a member, as after a failed stop, and confirmed after it had gone. */
function orderedBefore(timeline: Timeline, { node, onsetMs, splitMs, backMs }: Absence, fromMs: number): Reason | null {
  const isOrdered = ordersOn(timeline, node, fromMs, Math.min(onsetMs + 1_000, splitMs - 1)).some(
    ({ sign }) => sign.state === 'ordered',
  );
  return isOrdered ? fencedIn(timeline, node, fromMs, Math.min(backMs, onsetMs + LONGEST_SPLIT_MS), false) : null;
}

/** A reset of the node while it was away. `hasRun`: its engine was running when the absence began. */
export function resetDuring(
  timeline: Timeline,
  { node, onsetMs, splitMs, backMs }: Absence,
  hasRun: boolean,
): Reason | null {
  const toMs = Math.min(backMs, timeline.endMs) + SAME_MOMENT_MS;
  const start = hasRun ? nextStart(timeline, node, splitMs, toMs) : undefined;
  const boot = start === undefined ? [] : signsOfBoot(timeline, splitMs, start);
  const shutdown = start === undefined ? [] : shutdownsIn(timeline, node, splitMs, start.timeMs);
  const isStopped =
    start !== undefined && shutdown.length + timeline.find('stop', node, splitMs, start.timeMs).length > 0;
  const isReset = boot.length > 0 && !isStopped;
  const fence = fencedIn(timeline, node, onsetMs, toMs, isReset);
  const isProven =
    fence?.evidence.some(({ sign }) => 'state' in sign && (sign.state === 'done' || sign.state === 'expired')) === true;
  if (fence !== null && (isProven || isReset)) return { ...fence, evidence: [...fence.evidence, ...boot] };
  const reset = hasRun ? [] : resetByWatchdog(timeline, node, onsetMs, toMs);
  if (hasLines(reset)) return byWatchdog(reset);
  if (!hasRun) return resetAfterStop(timeline, node, splitMs, toMs);
  if (!isReset || !hasLines(boot)) return null;
  const silence = withoutStop(
    timeline,
    node,
    Math.min(splitMs, timeline.lastLineMs(node, boot[0].timeMs - BOOT_LINES_MS) ?? splitMs),
    boot[0].timeMs,
  );
  if (silence === null) return { ...reasons.unknown('it booted again', boot, 'they booted again'), tellsBoot: true };
  // HA and sbd stop feeding the watchdog of a node without quorum, and its last lines rarely reach the disk.
  const lastMs = timeline.lastLineMs(node, boot[0].timeMs - BOOT_LINES_MS) ?? Infinity;
  const isLikeWatchdog =
    timeline.hasProgram('sbd', 'pve-ha-lrm', 'pve-ha-crm', 'watchdog-mux') && lastMs < splitMs + 90_000;
  if (!isLikeWatchdog) return bootWithoutShutdown(timeline, boot, silence);
  return {
    ...reasons.lostPower(boot, silence),
    causes: ['fenced'],
    text: 'it was reset, as its watchdog is designed to do when quorum is lost',
    plural: 'they were reset, as their watchdogs are designed to do when quorum is lost',
    remedy: byWatchdog(boot).remedy,
  };
}
