/** The steps that a run can decide on, and how each changes its record. Pure. */
import { withFullStop } from '../typography.ts';
import { type Inquiry, type Question, type SeenCluster } from './facts.ts';
import type { Fault } from './gates.ts';
import type { Pause, PauseChoice, Run, Turn } from './run.ts';

/** Each action may be repeated, and does nothing when its aim is reached. `node` is the node that it changes. */
export type Action = { readonly node: string } & (
  | { readonly kind: 'migrate'; readonly vmid: number; readonly target: string }
  | { readonly kind: 'shut-down' | 'start'; readonly vmid: number }
  | { readonly kind: 'standby'; readonly isOn: boolean }
  | { readonly kind: 'noout'; readonly isOn: boolean }
  | { readonly kind: 'refresh' }
  /** The command of a gate's finding. */
  | { readonly kind: 'mend'; readonly command: readonly string[] }
  /** Only for a node whose `autostart` is `not-started`. */
  | { readonly kind: 'start-services' }
  /** It only starts the update, and never a second one with this id. */
  | { readonly kind: 'update'; readonly id: string }
  /** The node reboots only while it has this boot, runs no guest, and has no such order yet. */
  | { readonly kind: 'reboot'; readonly boot: string }
);

/** The leader stores `run` first, and acts only when nobody else has changed the record meanwhile. */
export type Step =
  | { readonly kind: 'ask'; readonly questions: readonly Question[] }
  | { readonly kind: 'write'; readonly run: Run }
  | { readonly kind: 'wait'; readonly run: Run; readonly wait: Wait }
  /** `after`: the record when the action has succeeded. */
  | { readonly kind: 'act'; readonly run: Run; readonly action: Action; readonly after: Run };

export interface Wait {
  /** The waits of one topic share a clock. */
  readonly topic: string;
  /** Only a value above all earlier ones is progress. */
  readonly progress: number;
}

export interface Times {
  /** Milliseconds since 1970. It only tells people how long things took. */
  readonly nowMs: number;
  /** How long the run has waited on this topic without progress, since its last action or change of phase. */
  readonly waitedMs: (wait: Wait) => number;
}

/** All that a decision within a turn reads. */
export interface TurnFacts extends Times {
  readonly run: Run;
  readonly turn: Turn;
  readonly seen: SeenCluster;
  readonly inquiry: Inquiry;
}

/** An action that succeeds so often and changes nothing has something that works against it. */
const MAX_TRIES = 3;

export const isLeaving = ({ run, turn }: Pick<TurnFacts, 'run' | 'turn'>): boolean =>
  run.abort !== null || turn.isSkipped;

const changed = (run: Run, change: Partial<Run>): Run => ({ ...run, ...change, revision: run.revision + 1 });

export const write = (run: Run, change: Partial<Run>): Step => ({
  kind: 'write',
  run: changed(run, { waitsFor: null, doing: null, ...change }),
});

export const goOn = ({ run, turn }: TurnFacts, change: Partial<Turn>, notes: readonly string[] = []): Step =>
  write(run, { turn: { ...turn, ...change }, notes: [...run.notes, ...notes] });

type PauseDetails = Partial<Omit<Pause, 'reason'>>;

function pauseOf(moment: Pick<TurnFacts, 'run' | 'turn'>, reason: string, details: PauseDetails): Pause {
  const { choices = [], faults = [], ids = [], kind = 'failed', mayMigrate = [] } = details;
  const maySkip = !isLeaving(moment) && /^(check|empty|update|reboot)$/.test(moment.turn.phase);
  const all: PauseChoice[] = ['resume', ...choices, ...(maySkip ? (['skip-node'] as const) : []), 'abort'];
  return { kind, reason, choices: all, ids, faults, ...(mayMigrate.length > 0 && { mayMigrate }) };
}

export const pause = (moment: TurnFacts, reason: string, details: PauseDetails = {}): Step =>
  write(moment.run, { turn: moment.turn, pause: pauseOf(moment, reason, details) });

const waiting = (run: Run, reason: string, wait: Wait): Step => ({
  kind: 'wait',
  run: run.waitsFor === reason ? run : changed(run, { waitsFor: reason }),
  wait,
});

const NO_PROGRESS = 'Maintenance is not making progress.';

type WaitDetails = PauseDetails & Partial<Wait> & { readonly patienceS?: number };

/** Waits for a gate. Time never opens one: a wait without progress pauses the run. */
export function waitForGate(moment: TurnFacts, reason: string, details: WaitDetails & Pick<Wait, 'topic'>): Step {
  const { run, waitedMs } = moment;
  const { patienceS = run.patienceS, progress = -Infinity, topic } = details;
  const isOverdue = waitedMs({ topic, progress }) >= Math.min(patienceS, run.patienceS) * 1000;
  if (!isOverdue) return waiting(run, reason, { topic, progress });
  return pause(moment, progress === -Infinity ? reason : `${reason} ${NO_PROGRESS}`, { kind: 'overdue', ...details });
}

/** A backup or a migration may work for long without a sign, so it gets this many times the patience. */
const WORK_PATIENCE = 8;

/** Waits for a living task. `reason` names it, and stays the same while it works. */
export function waitForWork(moment: TurnFacts, reason: string, progress = -Infinity): Step {
  const wait = { topic: reason, progress };
  const isOverdue = moment.waitedMs(wait) >= WORK_PATIENCE * moment.run.patienceS * 1000;
  return isOverdue ? pause(moment, `${reason} ${NO_PROGRESS}`, { kind: 'overdue' }) : waiting(moment.run, reason, wait);
}

/** Null when the time is over. */
export function waitForTime({ run, waitedMs }: TurnFacts, reason: string, topic: string, seconds: number): Step | null {
  const wait = { topic, progress: -Infinity };
  return waitedMs(wait) >= seconds * 1000 ? null : waiting(run, reason, wait);
}

/** Null when the run knows all these faults. */
export function waitForFaults(moment: TurnFacts, faults: readonly Fault[], details: WaitDetails = {}): Step | null {
  const found = faults.filter(({ key }) => !moment.run.known.includes(key));
  if (found.length === 0) return null;
  const keys = found.map(({ key }) => key);
  const reason = [...new Set(found.map(({ text }) => text))].join(' ');
  return waitForGate(moment, reason, { ...details, choices: ['accept'], faults: keys, topic: keys.join() });
}

/** Names an action in the record. An older agent has stored titles, which match no key. */
export const actionKey = (action: Action): string =>
  Object.entries(action)
    .sort(([a], [b]) => a.localeCompare(b, 'en'))
    .map(([name, value]) => `${name}=${String(value)}`)
    .join(' ');

export const triesOf = ({ tries }: Turn, action: Action): number => tries[actionKey(action)] ?? 0;

/** `title` is an imperative. `done`: the changes of the turn when the action has succeeded. */
export function act(moment: TurnFacts, action: Action, title: string, done: Partial<Turn> = {}): Step {
  const tries = triesOf(moment.turn, action) + 1;
  const turn = { ...moment.turn, tries: { ...moment.turn.tries, [actionKey(action)]: tries } };
  if (tries > MAX_TRIES)
    return pause(moment, `"${title}" had no effect after ${MAX_TRIES} attempts.`, choicesAfter(turn, action));
  const begun = changed(moment.run, { turn, doing: title, waitsFor: null });
  return { kind: 'act', action, run: begun, after: changed(begun, { turn: { ...turn, ...done } }) };
}

function choicesAfter({ phase }: Turn, action: Action): PauseDetails {
  if (!('vmid' in action)) return {};
  const ids = [String(action.vmid)];
  if (phase === 'home') return { ids, choices: ['leave'] };
  return action.kind === 'migrate' ? { ids, choices: ['shut-down'] } : {};
}

/** The record after a failed action. `run`: as it was stored before the action. */
export function afterFailure(run: Run, action: Action, message: string): Run {
  const { abort, doing, notes, turn } = run;
  if (turn === null || doing === null) return run;
  const reason = `"${doing}" failed: ${withFullStop(message)}`;
  if (abort?.givenUp)
    return changed(run, {
      abort: { ...abort, givenUp: [...abort.givenUp, actionKey(action)] },
      notes: [...notes, reason],
    });
  return changed(run, { pause: pauseOf({ run, turn }, reason, choicesAfter(turn, action)) });
}
