/** Operations that the user started: their live steps, their result, and how to cancel them. */
import { randomBytes } from 'node:crypto';
import type { ClusterOperation } from '../../agent/core/health/cluster/assess.ts';
import { ALL_EFFECTS } from '../../agent/core/health/cluster/running-changes.ts';
import type { ChangeEffect } from '../../agent/core/health/cluster/facts.ts';
import { fullSentence } from '../../agent/core/procedure.ts';
import { messageOf } from '../../agent/core/result.ts';
import type { Step } from '../../agent/rpc/api.ts';
import type { OperationKind, OperationView } from './api.ts';
import { runChange } from './command-scope.ts';

/** A step with the name of the host it runs on, and the host's id where it is known. */
export type PlacedStep = Step & {
  readonly where: string;
  readonly hostId?: string | undefined;
  readonly queuedGuest?: number;
};

export interface Running {
  /** Also identifies the operation on the agents. Letters and digits only. */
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

/** `restores`: the operation is meant to bring workloads back. */
type BeginWorkloadCheck = (clusterId: string, restores: boolean) => WorkloadCheck;

interface OperationPlan {
  readonly kind: OperationKind;
  readonly title: string;
  /** The new state as a sentence, for when it is done. */
  readonly result: string;
  /** Takes the place of `result` while workloads are missing, where that would no longer be true. */
  readonly incompleteResult?: string;
  readonly cancellable: boolean;
  /** Ids of hosts and clusters. Operations with a common id never run at the same time. */
  readonly locks: readonly string[];
  readonly clusterId?: string;
  readonly hostIds?: readonly string[];
  readonly guests?: NonNullable<OperationView['guests']>;
  /** Starts the same operation. Given only when that is safe after a failure. */
  readonly again?: () => string;
}

interface Entry {
  view: OperationView;
  readonly abort: AbortController;
  readonly holds: readonly string[];
  readonly again: (() => string) | null;
  readonly workloads: WorkloadCheck | null;
  /** Records the end of the operation in the log of tasks. */
  readonly note: (end: OperationView) => void;
}

/** Ended operations kept in the list. */
const MAX_ENDED = 30;

const stillRunning = (title: string): string => `"${title}" is still running. Wait until it ends, or cancel it.`;

const isActing = ({ isWatching, state }: Pick<OperationView, 'isWatching' | 'state'>): boolean =>
  state === 'running' && isWatching !== true;

export const changesNodes = (view: Pick<OperationView, 'guests' | 'isWatching' | 'kind' | 'state'>): boolean =>
  isActing(view) && view.guests === undefined && view.kind !== 'download-image';

const CHANGES_MEMBERS: readonly ChangeEffect[] = ['files', 'membership', 'ha'];

/** What each operation does to all nodes of its cluster. A trial reports its restarts itself. */
const EFFECTS: Readonly<Record<OperationKind, readonly ChangeEffect[]>> = {
  create: ALL_EFFECTS,
  'stand-alone': ALL_EFFECTS,
  dissolve: ALL_EFFECTS,
  'move-engine': ALL_EFFECTS,
  'restart-engine': ALL_EFFECTS,
  'emergency-conf': ALL_EFFECTS,
  repair: ALL_EFFECTS,
  join: CHANGES_MEMBERS,
  'remove-node': CHANGES_MEMBERS,
  'add-qdevice': CHANGES_MEMBERS,
  'remove-qdevice': CHANGES_MEMBERS,
  'live-change': CHANGES_MEMBERS,
  'apply-conf': ['files', 'ha'],
  'keep-running': ['ha'],
  'finish-change': ['files'],
  'wake-node': [],
  'shut-down-cluster': [],
  'create-bridge': [],
  'apply-firewall': [],
  'test-network': [],
  drill: [],
  'change-guests': [],
  'change-storage': [],
  'download-image': [],
  'install-agent': [],
  'upgrade-agents': [],
  'uninstall-agent': [],
};

/**
 * When each operation checks the workloads of its cluster. `trial`: after Keep or the rollback; until then the trial compares them
 * itself. `restores`: at its end too, and it answers for those that were down before. An operation on guests verifies its own guests.
 */
const CHECKS_WORKLOADS: Readonly<Record<OperationKind, 'end' | 'trial' | 'restores' | null>> = {
  repair: 'restores',
  'emergency-conf': 'restores',
  'wake-node': 'restores',
  'move-engine': 'end',
  'restart-engine': 'end',
  join: 'end',
  'remove-node': 'end',
  'add-qdevice': 'end',
  'remove-qdevice': 'end',
  'live-change': 'end',
  'keep-running': 'end',
  'finish-change': 'end',
  'create-bridge': 'end',
  'upgrade-agents': 'end',
  'apply-conf': 'trial',
  'apply-firewall': 'trial',
  create: null,
  'stand-alone': null,
  dissolve: null,
  'shut-down-cluster': null,
  'test-network': null,
  drill: null,
  'change-guests': null,
  'change-storage': null,
  'download-image': null,
  'install-agent': null,
  'uninstall-agent': null,
};

const WORKLOADS_STEP = { id: 'workloads', title: 'Check that the workloads are running', command: null } as const;

export class Operations {
  readonly #entries = new Map<string, Entry>();
  readonly #changed: () => void;
  readonly #begun: (view: OperationView) => (end: OperationView) => void;
  readonly #whyHeld: (id: string) => string | null;
  readonly #beginWorkloadCheck: BeginWorkloadCheck | null;

  /**
   * `begun` is called when an operation begins, and the function that it returns when the operation ends. `whyHeld` gives a sentence
   * for a host or cluster that other work holds.
   */
  constructor(
    changed: () => void,
    begun: (view: OperationView) => (end: OperationView) => void = () => () => undefined,
    whyHeld: (id: string) => string | null = () => null,
    beginWorkloadCheck: BeginWorkloadCheck | null = null,
  ) {
    this.#beginWorkloadCheck = beginWorkloadCheck;
    this.#changed = changed;
    this.#begun = begun;
    this.#whyHeld = whyHeld;
  }

  /** In order of start. */
  views(): OperationView[] {
    return [...this.#entries.values()].map(({ view }) => view);
  }

  /** The title of the running operation that changes this host, which may be out of its cluster for some seconds; null without one. */
  changing(hostId: string): string | null {
    const isAtWork = ({ kind, steps }: OperationView): boolean =>
      kind === 'upgrade-agents' && steps.some((step) => step.state === 'running' && step.hostId === hostId);
    const found = this.views().find((one) => isActing(one) && (one.hostIds.includes(hostId) || isAtWork(one)));
    return found?.title ?? null;
  }

  /** The running operation that changes the nodes of this cluster. Work on guests may take hours, and changes none. */
  changingCluster(clusterId: string): ClusterOperation | null {
    const view = this.views().find(
      (other) => other.clusterId === clusterId && changesNodes(other) && EFFECTS[other.kind].length > 0,
    );
    return view === undefined ? null : { operation: view.title, operationEffects: EFFECTS[view.kind] };
  }

  /** Returns a sentence that names the running operation which locks this host or cluster, or null when none does. */
  whyLocked(id: string): string | null {
    const found = [...this.#entries.values()].find(({ holds, view }) => isActing(view) && holds.includes(id));
    return found === undefined ? null : stillRunning(found.view.title);
  }

  /** Starts the work and returns the operation's id. Throws while another operation locks the same host or cluster. */
  start(plan: OperationPlan, work: (running: Running) => Promise<void>): string {
    const [held] = plan.locks.flatMap((lock) => this.whyLocked(lock) ?? this.#whyHeld(lock) ?? []);
    if (held !== undefined) throw new Error(held);
    const id = `op${randomBytes(8).toString('hex')}`;
    const view: OperationView = {
      id,
      kind: plan.kind,
      title: plan.title,
      result: plan.result,
      cancellable: plan.cancellable,
      state: 'running',
      error: null,
      canRetry: false,
      steps: [],
      startedMs: Date.now(),
      endedMs: null,
      clusterId: plan.clusterId ?? null,
      hostIds: plan.hostIds ?? [],
      ...(plan.guests !== undefined && { guests: plan.guests }),
    };
    const moment = CHECKS_WORKLOADS[plan.kind];
    const entry: Entry = {
      view,
      workloads:
        moment === null || plan.clusterId === undefined
          ? null
          : (this.#beginWorkloadCheck?.(plan.clusterId, moment === 'restores') ?? null),
      note: this.#begun(view),
      abort: new AbortController(),
      holds: plan.locks,
      again: plan.again ?? null,
    };
    this.#entries.set(id, entry);
    this.#forgetOld();
    this.#changed();
    const additions: string[] = [];
    let lead = plan.result;
    const showResult = (): void => {
      entry.view = { ...entry.view, result: [lead, ...additions].join(' ') };
    };
    const running: Running = {
      id,
      signal: entry.abort.signal,
      step: (step) => this.#step(entry, step),
      addToResult(sentence) {
        additions.push(sentence);
        showResult();
      },
      setResult(sentence) {
        lead = sentence;
        showResult();
      },
      release: () => this.#release(entry),
    };
    const finish = async (): Promise<void> => {
      const missing = moment === 'trial' ? null : await this.#checkWorkloads(entry);
      if (missing !== null) {
        entry.view = { ...entry.view, isIncomplete: true };
        running.setResult(`${plan.incompleteResult ?? lead} ${missing}`);
      }
      this.#end(entry, null);
    };
    void runChange({ title: plan.title }, () => work(running)).then(finish, (error: unknown) => {
      const stopped = entry.workloads?.describeStopped() ?? null;
      this.#end(entry, stopped === null ? messageOf(error) : `${fullSentence(error)} ${stopped}`);
    });
    return id;
  }

  /** Adds a step reported by an agent. Steps of unknown operations are ignored. */
  stepOfAgent(operation: string, host: { readonly where: string; readonly hostId: string }, step: Step): void {
    const [id = '', phase] = operation.split('.');
    const entry = this.#entries.get(id);
    if (entry?.view.state !== 'running') return;
    this.#step(entry, { ...step, id: phase === undefined ? step.id : `${phase}-${step.id}`, ...host });
  }

  /** An apply is done when every node runs the new file. How its trial ended is known later. */
  endTrial(
    id: string,
    end: { readonly state: 'done'; readonly result: string } | { readonly state: 'cancelled'; readonly error: string },
  ): void {
    const entry = this.#entries.get(id);
    if (entry?.view.state !== 'done') return;
    entry.view = { ...entry.view, ...end, isKept: end.state === 'done' };
    this.#changed();
    void this.#checkAfterTrial(entry);
  }

  cancel(id: string): void {
    const entry = this.#entries.get(id);
    if (entry?.view.state !== 'running') return;
    if (!entry.view.cancellable) throw new Error(`"${entry.view.title}" cannot be canceled.`);
    entry.abort.abort();
    entry.view = { ...entry.view, cancellable: false };
    this.#changed();
  }

  /** Returns the id of the new operation, which takes the place of the old one. */
  retry(id: string): string {
    const entry = this.#entries.get(id);
    if (entry === undefined || entry.again === null || !entry.view.canRetry)
      throw new Error('This operation cannot be repeated. Start a new one.');
    const started = entry.again();
    this.#entries.delete(id);
    return started;
  }

  dismiss(id: string): void {
    const view = this.#entries.get(id)?.view;
    if (view?.state === 'running') throw new Error(stillRunning(view.title));
    this.#entries.delete(id);
    this.#changed();
  }

  #release(entry: Entry): void {
    if (!isActing(entry.view)) return;
    entry.view = { ...entry.view, isWatching: true };
    this.#changed();
  }

  /** Resolves to null when no workload is missing. A cancel only ends the wait: the change itself is made. */
  async #checkWorkloads(entry: Entry): Promise<string | null> {
    const { abort, view, workloads } = entry;
    if (workloads?.isNeeded() !== true) return null;
    const steps = view.steps.map((step): PlacedStep => (step.state === 'running' ? { ...step, state: 'done' } : step));
    entry.view = { ...view, steps, cancellable: !abort.signal.aborted };
    this.#release(entry);
    const show = (state: Step['state'], output: string | null): void =>
      this.#step(entry, { ...WORKLOADS_STEP, where: 'all nodes', state, output: output === null ? [] : [output] });
    show('running', null);
    const missing = await workloads.wait(abort.signal, (sentences) => show('running', sentences));
    show(missing === null ? 'done' : 'failed', null);
    return missing;
  }

  async #checkAfterTrial(entry: Entry): Promise<void> {
    const { workloads } = entry;
    const missing = workloads?.isNeeded() === true ? await workloads.wait(entry.abort.signal, () => undefined) : null;
    if (missing === null) return;
    const { error, result } = entry.view;
    const words = error === null ? { result: `${result} ${missing}` } : { error: `${error} ${missing}` };
    entry.view = { ...entry.view, ...words, isIncomplete: true };
    this.#changed();
  }

  #step(entry: Entry, step: PlacedStep): void {
    const steps = [...entry.view.steps];
    const index = steps.findIndex((one) => one.id === step.id && one.where === step.where);
    if (index < 0) steps.push(step);
    else steps[index] = step;
    entry.view = { ...entry.view, steps };
    this.#changed();
  }

  #end(entry: Entry, error: string | null): void {
    const steps = entry.view.steps.map((step): PlacedStep => {
      if (step.state === 'running') return { ...step, state: error === null ? 'done' : 'failed' };
      return step.state === 'waiting' ? { ...step, state: 'skipped' } : step;
    });
    const cancelled = error !== null && entry.abort.signal.aborted;
    const state = error === null ? 'done' : cancelled ? 'cancelled' : 'failed';
    const canRetry = error !== null && entry.again !== null;
    entry.view = { ...entry.view, state, error, steps, canRetry, cancellable: false, endedMs: Date.now() };
    entry.note(entry.view);
    this.#changed();
  }

  #forgetOld(): void {
    const ended = [...this.#entries.values()].filter(({ view }) => view.state !== 'running');
    for (const { view } of ended.slice(0, Math.max(0, ended.length - MAX_ENDED))) this.#entries.delete(view.id);
  }
}
