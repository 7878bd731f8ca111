/**
 * Decides with which corosync.conf a node starts its engine, when it returns to an older file, and whether it may install
 * a file again that it gave up. The rule:
 *
 * 1. A file is confirmed when a change of all nodes ended with it, or when a majority runs it in one ring. Each node notes
 *    that on its disk at once. Settings that wait for a restart of the engine are not confirmed before that restart.
 * 2. A node keeps a confirmed file whatever happens: a crash, a power cut, a dead network, for however long.
 * 3. Only nodes that hear each other return to the file before it, all together (fallback.ts). The next ring with quorum
 *    tries the confirmed file once more.
 * 4. A file that nobody has confirmed gives way after seconds, when the engine cannot run with it or has no quorum.
 * 5. None of this applies to a file that a repair has installed (changes/edit-conf/repaired-follower.ts).
 *
 * Pure: the simulators (test/sim/last-good, test/sim/rollout) run these rules with nodes that fail.
 */
import { dialectOfEngine } from '../../core/conf/engines.ts';
import { model, parse, plannedChanges } from '../../core/conf/index.ts';
import { versionOf } from '../../core/conf/read-model.ts';
import { couldBothHaveQuorum } from '../../core/conf/two-quorums.ts';
import type { ConfRecord, ProvenConf, RefusedConf } from '../../node/conf-record.ts';
import { deadlineIn, timeLeft, type Instant } from '../../core/stored-deadline.ts';

/** Why an engine cannot run with a file. */
export type Fault = Pick<RefusedConf, 'kind' | 'reason' | 'line'>;

export const faultWords = (fault: Pick<Fault, 'line' | 'reason'> | null): string =>
  fault === null ? 'unknown' : fault.line === null ? fault.reason : `${fault.reason} (line ${fault.line})`;

export interface Candidate {
  readonly text: string;
  readonly fault: Fault | null;
}

/** After this many failed starts in a row the file is at fault. */
const MAX_STARTS = 3;

/** The newest proven file that can replace `present`, which cannot work on this node; null when there is none. */
export function chooseConf(present: string, proven: readonly Candidate[]): string | null {
  const older = olderThan(present, proven);
  return older.find(({ text, fault }) => fault === null && mayReturnTo(text, present, proven))?.text ?? null;
}

/**
 * The file with which a node starts its engine, and its new record. `fault` says why the present file cannot work here,
 * or null; `proven` is used only when it cannot.
 */
export function startWith(
  record: ConfRecord,
  { text, fault }: Candidate,
  proven: readonly Candidate[],
  nowMs: number,
): { readonly text: string; readonly record: ConfRecord } {
  if (isKept(record, text)) return { text, record };
  if (fault === null) {
    const count = record.starts?.text === text ? record.starts.count + 1 : 1;
    return { text, record: { ...record, starts: { text, count } } };
  }
  const chosen = chooseConf(text, proven);
  if (chosen === null || record.refused?.text === text) return { text: chosen ?? text, record };
  return { text: chosen, record: { ...record, refused: refusal(text, fault, nowMs), starts: null } };
}

const refusal = (text: string, { kind, reason, line }: Fault, sinceMs: number): RefusedConf => ({
  text,
  version: model(parse(text)).totem.configVersion,
  kind,
  reason,
  line,
  sinceMs,
});

/** The record of a node that is about to start with an older file, because this one brings no ring. */
export const giveUp = (record: ConfRecord, text: string, fault: Fault, now: Instant): ConfRecord => ({
  ...record,
  proven: record.proven.filter((one) => one.text !== text),
  refused: {
    ...refusal(text, fault, now.wallMs),
    ...(isConfirmed(record, text) && { again: true, steady: deadlineIn(ONCE_MORE_MS, now).steady }),
  },
});

export const olderThan = <T extends { readonly text: string }>(text: string, proven: readonly T[]): readonly T[] =>
  proven.slice(proven.findIndex((one) => one.text === text) + 1);

/** Returning to an older file is safe only if nodes with a newer file cannot have quorum at the same time. */
export function mayReturnTo(text: string, present: string, proven: readonly { readonly text: string }[]): boolean {
  const newer = proven.slice(
    0,
    proven.findIndex((one) => one.text === text),
  );
  const returning = model(parse(text));
  return [present, ...newer.map((one) => one.text)].every(
    (other) => !couldBothHaveQuorum(returning, model(parse(other))),
  );
}

/** The fault that earlier starts have shown, or null. */
export function faultOfStarts({ starts, refused, proven }: ConfRecord, text: string): Fault | null {
  if (hasGivenUp({ refused }, text)) return refused;
  if (starts?.text !== text || starts.count < MAX_STARTS || isStarted(proven, text)) return null;
  return {
    kind: 'ended',
    reason: `the cluster engine exited on all ${starts.count} attempts to start with this file`,
    line: null,
  };
}

const isStarted = (proven: readonly ProvenConf[], text: string): boolean =>
  proven.some((one) => one.text === text && one.started);

/** The cluster has confirmed this file, all of its settings. */
export const isConfirmed = ({ proven }: ConfRecord, text: string): boolean => isStarted(proven, text);

/** Somebody has changed a confirmed file on this node's disk, and has kept its config_version. */
export const isEdited = ({ proven }: Pick<ConfRecord, 'proven'>, text: string): boolean =>
  !proven.some((known) => known.text === text) && proven.some((known) => versionOf(known.text) === versionOf(text));

/** The engine starts with this file whatever speaks against it. */
export const isKept = (record: ConfRecord, text: string): boolean =>
  isConfirmed(record, text) && record.refused?.text !== text;

/** How long an engine may take to get into a quorate ring: Corosync on nine nodes needs up to 16.6 s (measured). */
export const patienceMs = (nodes: number): number => 15_000 + 1_000 * nodes;

export interface RingSeen {
  /** Milliseconds since the engine has been without quorum with the present file. */
  readonly withoutQuorumMs: number;
  /** Other nodes in its ring. */
  readonly others: number;
}

/**
 * Why the node gives up the present file, or null: the file has worked after a start, there is time left, or there is no
 * older file.
 */
export function givesUp(record: ConfRecord, text: string, seen: RingSeen): Fault | null {
  const conf = model(parse(text));
  // A file without a version is how a node that was away asks for the present one (outdated-conf.ts).
  if (isStarted(record.proven, text) || conf.totem.configVersion === null) return null;
  const sinceStart = record.starts?.text === text;
  // The file had quorum before, so nodes or the network are at fault and not the file.
  if (!sinceStart && record.proven.some((one) => one.text === text)) return null;
  const [last, ...others] = olderThan(text, record.proven);
  if (last === undefined) return null;
  if (seen.withoutQuorumMs < patienceMs(conf.nodelist.length)) return null;
  if (![last, ...others].some((one) => mayReturnTo(one.text, text, record.proven))) return null;
  const seconds = Math.round(seen.withoutQuorumMs / 1000);
  return seen.others === 0
    ? {
        kind: 'alone',
        reason: `this node could not reach any other node for ${seconds} s while using this file`,
        line: null,
      }
    : { kind: 'no-quorum', reason: `with this file, the cluster had no quorum for ${seconds} s`, line: null };
}

/** Nodes that return to the older file a little later than the others are in the ring by then. */
const ONCE_MORE_MS = 60_000;

/**
 * Why a node does not install a file again that it once gave up, or null. `isRunning`: another node in the ring runs it,
 * so this node would not be alone with it.
 */
export function whyNotAgain({ refused }: ConfRecord, text: string, isRunning: boolean, now: Instant): Fault | null {
  if (refused === null || !hasGivenUp({ refused }, text)) return null;
  const due = { deadlineWallMs: refused.sinceMs + ONCE_MORE_MS, steady: refused.steady };
  const isOnceMore = refused.again === true && timeLeft(due, now) <= 0;
  return isOnceMore || (refused.kind === 'alone' && isRunning) ? null : refused;
}

/** Whether the engine ran with this file here and formed no ring. */
export const hasGivenUp = ({ refused }: Pick<ConfRecord, 'refused'>, text: string): boolean =>
  refused?.text === text && refused.kind !== 'cannot-start';

/** The node will run this file once more although it has given it up: the cluster had confirmed it. */
export const triesAgain = ({ refused }: Pick<ConfRecord, 'refused'>, text: string): boolean =>
  refused?.text === text && refused.again === true;

/**
 * The record of a node whose cluster works with this file. `started`: all of its settings are in effect. They also are when the
 * engine has started with it, or takes all that is new in it without a restart.
 */
export function prove(record: ConfRecord, { text, engine, started }: ProvenConf): ConfRecord {
  const { proven, refused, starts } = record;
  const [last] = proven;
  const others = proven.filter((one) => one.text !== text && one.engine === engine);
  const older = others.find((one) => one.started);
  const isWhole =
    started ||
    isStarted(proven, text) ||
    starts?.text === text ||
    (older !== undefined && takesLive(older.text, text, engine));
  if (last?.text === text && last.engine === engine && last.started === isWhole && refused?.text !== text && !starts)
    return record;
  // A new file works, so the refused one no longer matters.
  const isOver = refused?.text === text || !proven.some((one) => one.text === text);
  return {
    // Keeps the newest file, and the newest one before it with which the engine has started.
    proven: [{ text, engine, started: isWhole }, ...(older === undefined ? [] : [older])],
    refused: isOver ? null : refused,
    starts: null,
  };
}

/** Does a running engine take everything that is new in this file? */
const takesLive = (before: string, text: string, engine: ProvenConf['engine']): boolean =>
  plannedChanges(before, text, dialectOfEngine(engine)).every(({ effect }) => effect === 'none' || effect === 'live');
