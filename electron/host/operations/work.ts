/** The live state of an operation in the process that runs it: its steps with their output, and the check of its workloads. */
import type { Step } from '../../../agent/rpc/api.ts';
import type { OperationKind, OperationView } from '../api.ts';
import type { OperationRecord } from './record.ts';

/** A step with the name of the host it runs on, and the host's id where it is known. */
export type PlacedStep = Step & {
  readonly where: string;
  readonly hostId?: string | undefined;
  readonly queuedGuest?: number;
};

export interface Running {
  /** Also identifies the operation on the agents. */
  readonly id: string;
  readonly signal: AbortSignal;
  /** Adds a step, or updates the one with the same `where` and `id`. */
  step(step: PlacedStep): void;
  /** Appends a sentence to the result. */
  addToResult(sentence: string): void;
  /** Replaces the result of the plan, and keeps what was appended. */
  setResult(sentence: string): void;
  /** The work only watches from now on. Other operations may start, and no fault is expected any more. */
  release(): void;
}

/** Begins with an operation that can stop workloads. drivers/check-workloads.ts has it. */
export interface WorkloadCheck {
  isNeeded(): boolean;
  /** Resolves to null when all are running, or else to sentences that name the others and the next step. Never rejects. */
  wait(signal: AbortSignal, onWaiting: (sentences: string) => void): Promise<string | null>;
  /** After a failure: the same sentences for those that have stopped since the beginning, as far as the app has seen. */
  describeStopped(): string | null;
}

export interface OperationPlan {
  /** By default a random one. */
  readonly id?: string;
  readonly kind: OperationKind;
  readonly title: string;
  /** The new state as a sentence, for when it is done. */
  readonly result: string;
  /** Takes the place of `result` while workloads are missing, where that would no longer be true. */
  readonly incompleteResult?: string;
  readonly cancellable: boolean;
  /** Ids of hosts and clusters. Operations with a common id never run at the same time. With `clusterId` among them, that holds for all computers. */
  readonly locks: readonly string[];
  readonly clusterId?: string;
  readonly hostIds?: readonly string[];
  readonly guests?: NonNullable<OperationView['guests']>;
  /** Starts the same operation. Given only when that is safe after a failure. */
  readonly again?: () => string;
}

const WORKLOADS_STEP = { id: 'workloads', title: 'Check that the workloads are running', command: null } as const;

export class Work {
  readonly plan: Omit<OperationPlan, 'kind' | 'title'>;
  readonly abort = new AbortController();
  readonly workloads: WorkloadCheck | null;
  steps: readonly PlacedStep[];
  cancellable: boolean;
  /** The result without its additions. */
  lead: string;
  readonly additions: string[] = [];
  isDismissed = false;
  /** Its steps or its follower are running. */
  busy: Promise<unknown> | null = null;
  /** The next call of its follower, by `performance.now()`. */
  dueMs = 0;

  constructor(plan: Work['plan'], workloads: WorkloadCheck | null = null, steps: OperationRecord['steps'] = []) {
    this.plan = plan;
    this.workloads = workloads;
    this.steps = steps.map((step) => ({ ...step, command: null, output: [] }));
    this.cancellable = plan.cancellable;
    this.lead = plan.result;
  }

  get storedSteps(): OperationRecord['steps'] {
    return this.steps.map(({ id, state, title, where }) => ({ id, title, where, state }));
  }

  /** Adds a step, or updates the one with the same `where` and `id`. */
  showStep(step: PlacedStep): void {
    const index = this.steps.findIndex(({ id, where }) => id === step.id && where === step.where);
    this.steps = index < 0 ? [...this.steps, step] : this.steps.with(index, step);
  }

  /** Gives the running steps this state. With `skipsRest`, the waiting ones are skipped. */
  settleSteps(state: 'done' | 'failed', skipsRest = true): void {
    this.steps = this.steps.map((step) => {
      if (step.state === 'running') return { ...step, state };
      return step.state === 'waiting' && skipsRest ? { ...step, state: 'skipped' } : step;
    });
  }

  /** Resolves to false if workloads are missing, and the result then names them. A cancel only ends the wait: the change itself is made. */
  async checkWorkloads(running: Running): Promise<boolean> {
    if (this.workloads?.isNeeded() !== true) return true;
    this.settleSteps('done', false);
    this.cancellable = !running.signal.aborted;
    running.release();
    const show = (state: Step['state'], output: string | null): void =>
      running.step({ ...WORKLOADS_STEP, where: 'all nodes', state, output: output === null ? [] : [output] });
    show('running', null);
    const missing = await this.workloads.wait(running.signal, (sentences) => show('running', sentences));
    show(missing === null ? 'done' : 'failed', null);
    if (missing !== null) running.setResult(`${this.plan.incompleteResult ?? this.lead} ${missing}`);
    return missing === null;
  }

  toView(record: OperationRecord): OperationView {
    const { author, clusterId, doubt, endedMs, error, hostIds, id, kind, outcome, result, startedMs, state } = record;
    const { again, guests } = this.plan;
    return {
      id,
      kind,
      title: record.title,
      author,
      clusterId,
      hostIds,
      state,
      result,
      error,
      startedMs,
      endedMs,
      steps: this.steps,
      cancellable: this.cancellable && state === 'running',
      canRetry: again !== undefined && error !== null,
      ...(guests && { guests }),
      ...(outcome === undefined ? { isOpen: true } : { outcome }),
      ...(doubt !== undefined && { doubt }),
      ...(record.isWatching && { isWatching: true }),
      ...(record.isIncomplete && { isIncomplete: true }),
    };
  }
}
