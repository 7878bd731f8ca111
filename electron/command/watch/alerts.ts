/** Decides when `watch` notifies, from one sample after the other. Pure. All times are milliseconds of a monotonic clock. */
import type { State } from '../output.ts';

/** `lost`: no node answers. `unknown`: the cluster answers, but its status cannot be told. */
export type Condition = State | 'lost';

export interface Sample {
  readonly condition: Condition;
  /** Identifies each fault while its wording changes. */
  readonly faults: readonly string[];
}

export interface Timing {
  /** Trouble counts after it was seen for this long in total. */
  readonly alertAfterMs: number;
  /** It is over after it was not seen for this long. */
  readonly recoverAfterMs: number;
}

/** A condition or a fault that was seen lately. */
interface Trouble {
  readonly seenMs: number;
  readonly lastMs: number;
  /** The number of times that it has come back soon after it was over. Each doubles the time until it is over. */
  readonly relapses: number;
  readonly isTold: boolean;
}

export interface AlertState {
  readonly told: Condition;
  readonly atMs: number | null;
  readonly troubles: ReadonlyMap<string, Trouble>;
}

export interface Alert {
  readonly event: 'problem' | 'changed' | 'recovered' | 'lost';
  readonly previous: Condition;
}

/** A cluster that is healthy at the start is no news. */
export const NO_ALERTS: AlertState = { told: 'ok', atMs: null, troubles: new Map() };

/** A lost cluster hides everything else. `unknown` comes last, because a node that returns is unverified for a while. */
const WORST_FIRST: readonly Condition[] = ['lost', 'critical', 'warning', 'unknown'];
/** Counts while the cluster changes between bad conditions, of which none lasts. */
const ANY_TROUBLE = 'any';
const LONGEST_HOLD_MS = 30 * 60_000;
const FORGET_MS = 2 * 60 * 60_000;
/** A pause of this process is no evidence that trouble has lasted. */
const LONGEST_STEP_MS = 5000;

const holdOf = ({ relapses }: Trouble, { recoverAfterMs }: Timing): number =>
  Math.max(recoverAfterMs, Math.min(LONGEST_HOLD_MS, recoverAfterMs * 2 ** relapses));

export function decideAlert(
  before: AlertState,
  { condition, faults }: Sample,
  nowMs: number,
  timing: Timing,
): { readonly state: AlertState; readonly alert: Alert | null } {
  const stepMs = Math.min(LONGEST_STEP_MS, nowMs - (before.atMs ?? nowMs));
  const isOver = (trouble: Trouble, atMs = nowMs): boolean => atMs - trouble.lastMs > holdOf(trouble, timing);
  const troubles = new Map([...before.troubles].filter(([, old]) => nowMs - old.lastMs < FORGET_MS || !isOver(old)));
  const faultKeys = condition === 'ok' || condition === 'lost' ? [] : faults.map((fault) => `fault ${fault}`);
  for (const key of new Set(condition === 'ok' ? [] : [ANY_TROUBLE, condition, ...faultKeys])) {
    const old = troubles.get(key);
    const relapses = old === undefined ? 0 : old.relapses + Number(old.seenMs >= timing.alertAfterMs);
    troubles.set(
      key,
      old === undefined || isOver(old, before.atMs ?? nowMs)
        ? { seenMs: 0, lastMs: nowMs, relapses, isTold: false }
        : { ...old, seenMs: old.seenMs + stepMs, lastMs: nowMs },
    );
  }
  const counts = (key: string): boolean => {
    const trouble = troubles.get(key);
    return trouble !== undefined && trouble.seenMs >= timing.alertAfterMs && !isOver(trouble);
  };
  const { told } = before;
  const fallback = !counts(ANY_TROUBLE) ? 'ok' : told === 'ok' ? condition : told;
  const settled = WORST_FIRST.find(counts) ?? fallback;
  const hasNewFault = faultKeys.some((key) => counts(key) && troubles.get(key)?.isTold === false);
  // The notification has the present report, so it waits for a sample that shows the settled condition.
  const isNews = settled === condition && (settled !== told || hasNewFault);
  if (!isNews) return { state: { told, atMs: nowMs, troubles }, alert: null };
  for (const [key, trouble] of troubles) if (faultKeys.includes(key)) troubles.set(key, { ...trouble, isTold: true });
  const event = settled === 'ok' ? 'recovered' : settled === 'lost' ? 'lost' : told === 'ok' ? 'problem' : 'changed';
  return { state: { told: settled, atMs: nowMs, troubles }, alert: { event, previous: told } };
}
