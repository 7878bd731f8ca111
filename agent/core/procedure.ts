/**
 * A procedure is a fixed list of steps, shown whole before the first one runs. Each step reports its
 * state and what it says; the first failure ends the procedure and the rest are marked as skipped.
 */
import { messageOf } from './result.ts';
import { withFullStop } from './typography.ts';

type StepState = 'waiting' | 'running' | 'done' | 'failed' | 'skipped';

/** One step of a procedure, pushed whole whenever it changes. */
export interface Step {
  readonly id: string;
  readonly title: string;
  /** The shell command that does the same by hand, for the runbook; null where there is none. */
  readonly command: string | null;
  readonly state: StepState;
  readonly output: readonly string[];
  /** The results of the checks that it ran. */
  readonly checks?: readonly Check[] | undefined;
  /** Set on a failed step when it is known. */
  readonly cause?: Cause | undefined;
}

/** The thing to fix after a failure, so that the desktop can lead there. */
export type Cause =
  /** An error in corosync.conf. */
  | { readonly code: 'conf'; readonly line: number }
  /** Too few votes are present, so the cluster is read-only. */
  | { readonly code: 'no-quorum' }
  /** Nodes do not reach each other. */
  | { readonly code: 'network' };

/** A failure whose cause may be known. */
export class Failure extends Error {
  override readonly name = 'Failure';
  readonly about: Cause | undefined;
  constructor(message: string, about: Cause | undefined) {
    super(message);
    this.about = about;
  }
}

/** The cause of an error, or of the error that led to it. */
export function causeOf(error: unknown): Cause | undefined {
  if (error instanceof Failure) return error.about;
  return error instanceof Error ? causeOf(error.cause) : undefined;
}

export interface Check {
  readonly id: string;
  readonly title: string;
  readonly state: 'pass' | 'warn' | 'fail';
  /** The finding and, unless it passed, the next step for a person. */
  readonly detail: string;
  /** Set on a failed check when it is known. */
  readonly cause?: Cause | undefined;
  /** The host that it is about, where several hosts are checked together. */
  readonly host?: string;
  /** The detail for the window, where `detail` names the flags of a command. */
  readonly detailInApp?: string;
}

export interface PlannedStep {
  readonly id: string;
  readonly title: string;
  /** The shell command that does the same by hand; null where there is none. */
  readonly command: string | null;
}

/** Adds a line to the output of the running step. */
export type Say = (line: string) => void;

/** Every procedure gets this from its caller. */
export interface Watcher {
  onStep(step: Step): void;
  /** Aborted by the user: the procedure stops at its next safe point. */
  readonly signal: AbortSignal;
}

/** A procedure gets this when nobody sees its steps or cancels it. */
export const UNWATCHED: Watcher = { onStep: () => undefined, signal: new AbortController().signal };

/** The user cancelled the procedure. */
export class Cancelled extends Error {
  override readonly name = 'Cancelled';
  constructor() {
    super('It was canceled.');
  }
}

export const throwIfCancelled = (signal: AbortSignal): void => {
  if (signal.aborted) throw new Cancelled();
};

export class Procedure {
  readonly #steps = new Map<string, Step>();
  readonly #watcher: Watcher;

  constructor(plan: readonly PlannedStep[], watcher: Watcher) {
    this.#watcher = watcher;
    for (const { id, title, command } of plan) this.#put({ id, title, command, state: 'waiting', output: [] });
  }

  /** Runs one planned step. A cancelled procedure starts no further step. Rethrows what `work` throws. */
  async step<T>(id: string, work: (say: Say) => Promise<T> | T): Promise<T> {
    throwIfCancelled(this.#watcher.signal);
    return this.#run(id, work);
  }

  /** Like `step`, but also runs after the user has canceled. Use it once the change may be irreversible, so that its real result is reported. */
  async finish<T>(id: string, work: (say: Say) => Promise<T> | T): Promise<T> {
    return this.#run(id, work);
  }

  /** Adds and runs a step of the rollback: it runs although the procedure failed or was cancelled. */
  async rollBack<T>(planned: PlannedStep, work: (say: Say) => Promise<T> | T): Promise<T> {
    this.#put({ ...planned, state: 'waiting', output: [] });
    return this.#run(planned.id, work);
  }

  /** Marks what has not run as skipped. */
  end(): void {
    for (const step of this.#steps.values()) if (step.state === 'waiting') this.#put({ ...step, state: 'skipped' });
  }

  async #run<T>(id: string, work: (say: Say) => Promise<T> | T): Promise<T> {
    this.#change(id, { state: 'running' });
    try {
      const value = await work((line) => this.#change(id, { output: [...this.#step(id).output, line] }));
      this.#change(id, { state: 'done' });
      return value;
    } catch (error) {
      const output = [...this.#step(id).output, messageOf(error)];
      this.#change(id, { state: 'failed', output, cause: causeOf(error) });
      throw error;
    }
  }

  #step(id: string): Step {
    const step = this.#steps.get(id);
    if (step === undefined) throw new Error(`internal error: no step ${id} was planned`);
    return step;
  }

  #change(id: string, change: Partial<Step>): void {
    this.#put({ ...this.#step(id), ...change });
  }

  #put(step: Step): void {
    this.#steps.set(step.id, step);
    this.#watcher.onStep(step);
  }
}

/** With a full stop, because another sentence follows. */
export const fullSentence = (error: unknown): string => withFullStop(messageOf(error));

export interface Clock {
  /** Milliseconds since 1970. It jumps when somebody sets the clock: it tells people when, and measures nothing. */
  now(): number;
  /** Monotonic time in milliseconds, for deadlines and durations. Setting the system clock does not affect it, but a reboot resets it. */
  monotonic(): number;
  /** Resolves after that many milliseconds, or at once when the signal is aborted. Never rejects. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}
