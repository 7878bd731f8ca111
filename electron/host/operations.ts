/** Starts, follows and ends all operations. README.md has the invariants. */
import { randomBytes } from 'node:crypto';
import type { ClusterOperation } from '../../agent/core/health/cluster/assess.ts';
import { fullSentence } from '../../agent/core/procedure.ts';
import { messageOf } from '../../agent/core/result.ts';
import type { Step } from '../../agent/rpc/api.ts';
import type { OperationView } from './api.ts';
import { author } from './author.ts';
import { runChange } from './command-scope.ts';
import { ClusterLock, toMark, type Announcement } from './operations/cluster-lock.ts';
import { KINDS } from './operations/kinds.ts';
import { NodeMarks } from './operations/node-marks.ts';
import { closeSession, isOwnerAlive, openSession } from './operations/owner.ts';
import {
  findDetailName,
  isActing,
  isOpen,
  isUnfinishedBuild,
  outlastsItsEnd,
  RECORD_FORMAT,
} from './operations/record.ts';
import type { DetailName, Ending, OperationRecord } from './operations/record.ts';
import { OperationStore } from './operations/store.ts';
import { Work, type OperationPlan, type PlacedStep, type Running, type WorkloadCheck } from './operations/work.ts';

export type { PlacedStep, Running, WorkloadCheck };

/** Carries on the open operations whose record has a certain detail, after their steps and after a restart of the app. */
export interface Follower {
  /** The pause between two calls of `advance`. By default it is one round of the loop. */
  readonly pauseMs?: number;
  /** Every process follows such an operation. Otherwise only its owner does. */
  readonly isShared?: true;
  /** It continues steps that an exit has interrupted. Otherwise those have failed. */
  readonly resumesSteps?: true;
  /** Is called until it resolves to an outcome. After a rejection it is called again. */
  advance(record: OperationRecord, running: Running): Promise<Ending | null>;
  /** Without this, the operation holds the lock of its cluster only while its steps run. */
  announce?(record: OperationRecord): Announcement;
}

export interface OperationPorts {
  changed(): void;
  readonly store?: OperationStore;
  readonly marks?: NodeMarks;
  /** The app takes over the operations of a process that has ended, and a command does not. */
  readonly resumes?: boolean;
  /** Records the beginning in the task log, and returns the function that records the end of the steps. */
  begun?(view: OperationView): (end: OperationView) => void;
  /** `restores`: the operation is meant to bring workloads back. */
  checkWorkloads?(clusterId: string, restores: boolean): WorkloadCheck;
  nameNode?(hostId: string): string;
  /** Returns the id for a migrated record that has none yet. */
  findCluster?(record: OperationRecord): string | undefined;
  warn?(message: string): void;
}

type Steps = (running: Running) => Promise<void>;

const ROUND_MS = 1000;
/** Ended operations kept in the list. */
const MAX_ENDED = 30;

export const stillRunning = (title: string): string => `"${title}" is still running. Wait until it ends, or cancel it.`;

export const changesNodes = (view: Pick<OperationView, 'guests' | 'isWatching' | 'kind' | 'state'>): boolean =>
  isActing(view) && view.guests === undefined && view.kind !== 'download-image';

export class Operations {
  readonly lock: ClusterLock;
  readonly #ports: OperationPorts;
  readonly #store: OperationStore;
  readonly #owner = openSession();
  /** By the id of each operation that this process runs or follows. */
  readonly #works = new Map<string, Work>();
  readonly #followers = new Map<DetailName | undefined, Follower>();
  readonly #waiting = new Set<() => void>();
  readonly #timer = setInterval(() => void this.advanceAll(), ROUND_MS).unref();
  /** The last reading of a node may still have the mark of one of these. */
  #removedIds: readonly string[] = [];
  #isClosed = false;

  constructor(ports: OperationPorts) {
    this.#ports = ports;
    this.#store = ports.store ?? new OperationStore();
    const marks = ports.marks ?? new NodeMarks(() => []);
    this.lock = new ClusterLock(this.#store, marks, (record) => this.#followerOf(record)?.announce?.(record));
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  setFollower(detail: DetailName, follower: Follower): void {
    this.#followers.set(detail, follower);
  }

  /** The records of all processes with these settings, in order of start. */
  records(): OperationRecord[] {
    return this.#store.all;
  }

  record(id: string): OperationRecord | undefined {
    return this.#store.get(id);
  }

  /** The operations of this process, in order of start. The view of its cluster shows a rolling run. */
  views(): OperationView[] {
    return this.#listOwn().flatMap(({ record, work }) =>
      work.isDismissed || record.kind === 'rolling' ? [] : work.toView(record),
    );
  }

  /** The title of the running operation that changes this host, which may be out of its cluster for some seconds; null without one. */
  changing(hostId: string): string | null {
    const isAtWork = ({ kind, steps }: OperationView): boolean =>
      kind === 'upgrade-agents' && steps.some((step) => step.state === 'running' && step.hostId === hostId);
    const found = this.views().find((view) => isActing(view) && (view.hostIds.includes(hostId) || isAtWork(view)));
    return found?.title ?? null;
  }

  /** The operation that the assessment of this cluster must allow for. A standby has effects, although it takes no lock. */
  changingCluster(clusterId: string): ClusterOperation {
    const unlocked = this.#listOwn().flatMap(({ record }) =>
      record.clusterId === clusterId && isActing(record) && KINDS[record.kind].effects ? toMark(record) : [],
    );
    const [mark] = [...this.lock.listHolders(clusterId), ...unlocked];
    const operation = mark && { ...mark, ...(this.#works.has(mark.id) && { isOwn: true as const }) };
    return { operation: operation ?? null, recordedIds: [...this.#store.all.map(({ id }) => id), ...this.#removedIds] };
  }

  /** Returns a sentence that names the operation of this process whose steps lock this host or cluster, or else null. */
  whyRunning(id: string): string | null {
    const found = this.#listOwn().find(({ record, work }) => isActing(record) && work.plan.locks.includes(id));
    return found === undefined ? null : stillRunning(found.record.title);
  }

  /**
   * Starts the steps and returns the operation's id. Throws while the records show another operation on the same host or cluster. If
   * the nodes have the mark of one, the steps do not run, and the outcome is `refused`.
   */
  start(plan: OperationPlan, steps: Steps): string {
    const { clusterId = null, hostIds = [], id = `op${randomBytes(8).toString('hex')}`, kind, locks } = plan;
    this.refresh();
    const [held] = locks.flatMap((lock) => this.whyRunning(lock) ?? this.lock.whyHeld(lock, { kind }) ?? []);
    if (held !== undefined) throw new Error(held);
    const moment = KINDS[kind].checksWorkloads;
    const workloads = moment && clusterId !== null && this.#ports.checkWorkloads?.(clusterId, moment === 'restores');
    const work = new Work(plan, workloads || null);
    const record: OperationRecord = {
      format: RECORD_FORMAT,
      id,
      kind,
      title: plan.title,
      clusterId,
      isExclusive: clusterId !== null && locks.includes(clusterId),
      hostIds,
      nodes: hostIds.flatMap((hostId) => this.#ports.nameNode?.(hostId) ?? []),
      author: author(),
      owner: this.#owner,
      state: 'running',
      steps: [],
      result: plan.result,
      error: null,
      startedMs: Date.now(),
      endedMs: null,
    };
    const note = this.#ports.begun?.(work.toView(record));
    this.#works.set(id, work);
    this.#save(record, {});
    this.#forgetOld();
    work.busy = runChange({ title: plan.title }, async () => {
      const ending = await this.#runSteps(record, work, steps);
      // Somebody may have removed or damaged the file meanwhile.
      if (this.#store.get(id) === undefined && !this.#isClosed) this.#save(record, {});
      const last = this.#store.get(id) ?? record;
      // The connections of a closed app fail, which is no result of steps that the next start continues.
      if (this.#isClosed && this.#followerOf(last)?.resumesSteps) return;
      const ended = await this.end(id, ending);
      note?.(work.toView(ended ?? { ...last, ...ending }));
      work.busy = null;
    });
    return id;
  }

  /** Like `start`, but it resolves only when the steps have ended or stored a detail. If they fail before, it rejects and leaves no record. */
  async begin(plan: OperationPlan, steps: Steps): Promise<string> {
    const id = this.start(plan, steps);
    const record = await this.wait(id, (present) => present.state !== 'running' || outlastsItsEnd(present));
    if (record === undefined || record.error === null || outlastsItsEnd(record)) return id;
    this.remove(id);
    throw new Error(record.error);
  }

  /** Resolves when the operation has reached this state, by default its end. Undefined means that its record is gone. */
  wait(id: string, hasReached = (record: OperationRecord) => !isOpen(record)): Promise<OperationRecord | undefined> {
    return new Promise((resolve) => {
      const check = (): void => {
        const record = this.#store.get(id);
        if (record !== undefined && !hasReached(record) && !this.#isClosed) return;
        this.#waiting.delete(check);
        resolve(record);
      };
      this.#waiting.add(check);
      check();
    });
  }

  /** Stores the fields that `change` returns for the present record, unless that is gone. Throws a sentence, and then nothing has changed. */
  update(id: string, change: (present: OperationRecord) => Partial<OperationRecord>): void {
    this.#store.update(id, (present) => (present === undefined ? null : { ...present, ...change(present) }));
    this.#changed();
  }

  /** Like `update`, for fields that the operation can do without on the disk. Never throws. */
  amend(id: string, fields: Partial<OperationRecord>): void {
    const record = this.#store.get(id);
    if (record !== undefined) this.#save(record, fields);
  }

  /** Stores the end of the steps, or the outcome. The mark leaves the nodes first, because a script may start its next command at once. */
  async end(id: string, ending: Ending): Promise<OperationRecord | undefined> {
    const before = this.#store.get(id);
    if (before === undefined || !isOpen(before)) return before;
    if (before.isExclusive && this.lock.markOf({ ...before, ...ending }) === null) await this.lock.release(id);
    const work = this.#works.get(id);
    if (before.state === 'running') work?.settleSteps(ending.state === 'done' ? 'done' : 'failed');
    this.#save(before, { ...ending, ...(work && { steps: work.storedSteps }), endedMs: Date.now() });
    const hasTried = ending.outcome !== undefined && before.state !== 'running' && before.state !== 'failed';
    if (hasTried && KINDS[before.kind].checksWorkloads === 'trial' && work) void this.#checkAfterTrial(id, work);
    return this.#store.get(id);
  }

  remove(id: string): void {
    this.#store.update(id, () => null);
    this.#works.delete(id);
    this.#removedIds = [...this.#removedIds, id].slice(-MAX_ENDED);
    this.#changed();
  }

  /** Adds a step reported by an agent. Steps of unknown operations are ignored. */
  stepOfAgent(operation: string, host: { readonly where: string; readonly hostId: string }, step: Step): void {
    const [id = '', phase] = operation.split('.');
    if (this.#store.get(id)?.state !== 'running') return;
    this.#works.get(id)?.showStep({ ...step, id: phase === undefined ? step.id : `${phase}-${step.id}`, ...host });
    this.#changed();
  }

  cancel(id: string): void {
    const record = this.#store.get(id);
    const work = this.#works.get(id);
    if (record?.state !== 'running' || work === undefined) return;
    if (!work.cancellable) throw new Error(`"${record.title}" cannot be canceled.`);
    work.abort.abort();
    work.cancellable = false;
    this.#changed();
  }

  /** Returns the id of the new operation, which takes the place of the old one. */
  retry(id: string): string {
    const again = this.#works.get(id)?.plan.again;
    if (again === undefined || !this.#store.get(id)?.error)
      throw new Error('This operation cannot be repeated. Start a new one.');
    const started = again();
    this.dismiss(id);
    return started;
  }

  /** Takes an operation out of the list. An open one continues. */
  dismiss(id: string): void {
    const record = this.#store.get(id);
    const work = this.#works.get(id);
    if (record?.state === 'running') throw new Error(stillRunning(record.title));
    if (work !== undefined) work.isDismissed = true;
    this.#changed();
  }

  /** Reads what other processes have stored. */
  refresh(): void {
    if (this.#store.reload()) this.#changed();
    for (const record of this.#store.all.filter(({ formerCluster }) => formerCluster !== undefined)) {
      const clusterId = this.#ports.findCluster?.(record);
      if (clusterId !== undefined) this.#save(record, { clusterId, formerCluster: undefined });
    }
  }

  /** One round of the loop. With `detail`, it advances only those operations, at once, and resolves when their followers have. */
  async advanceAll(detail?: DetailName): Promise<void> {
    if (this.#isClosed) return;
    this.refresh();
    this.lock.releaseEnded();
    this.#listFormerBuilds();
    const open = this.#store.all.filter((record) => isOpen(record) && (!detail || record[detail] !== undefined));
    await Promise.all(open.map((record) => this.#advance(record, detail !== undefined)));
  }

  /** The open operations stay in the store, and their marks expire. */
  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
    closeSession(this.#owner);
    for (const check of this.#waiting) check();
  }

  #followerOf(record: OperationRecord): Follower | undefined {
    return this.#followers.get(findDetailName(record));
  }

  #listOwn(): { record: OperationRecord; work: Work }[] {
    return [...this.#works].flatMap(([id, work]) => {
      const record = this.#store.get(id);
      return record?.owner?.session === this.#owner.session ? { record, work } : [];
    });
  }

  async #advance(known: OperationRecord, isUrgent: boolean): Promise<void> {
    const follower = this.#followerOf(known);
    const record = this.#ports.resumes === true && !isOwnerAlive(known.owner) ? this.#adopt(known) : known;
    const isOwn = record.owner?.session === this.#owner.session;
    const isFollowed =
      isOwn || (follower?.isShared === true && (record.state !== 'running' || !isOwnerAlive(record.owner)));
    if (!isFollowed) return;
    const { id, result, state, steps } = record;
    const plan = { result, cancellable: state === 'running', locks: [record.clusterId ?? []].flat() };
    const work = this.#works.getOrInsertComputed(id, () => new Work(plan, null, steps));
    void this.lock.renew(record);
    const isStored = record.isExclusive || isUnfinishedBuild(record);
    if (state === 'running' && isStored && JSON.stringify(steps) !== JSON.stringify(work.storedSteps))
      this.#save(record, { steps: work.storedSteps });
    if (work.busy !== null || (!isUrgent && performance.now() < work.dueMs)) return void (await work.busy);
    const advance = async (): Promise<void> => {
      if (state === 'running' && follower?.resumesSteps !== true) {
        const error = `The app exited before the operation finished. ${KINDS[record.kind].afterExit ?? ''}`.trim();
        await this.end(id, { state: 'failed', error, ...(follower === undefined && { outcome: 'failed' }) });
        return;
      }
      const ending = await follower?.advance(record, this.#toRunning(record, work));
      if (ending && !this.#isClosed) await this.end(id, ending);
    };
    // The nodes cannot be asked at the moment, or have not been connected yet.
    work.busy = advance().catch(() => undefined);
    await work.busy;
    work.busy = null;
    work.dueMs = performance.now() + (follower?.pauseMs ?? 0);
  }

  /** The page offers to continue these, also after the app has started again. */
  #listFormerBuilds(): void {
    if (this.#ports.resumes !== true) return;
    for (const record of this.#store.all.filter(isUnfinishedBuild)) {
      if (isOpen(record) || isOwnerAlive(record.owner)) continue;
      this.#works.set(
        record.id,
        new Work({ result: record.result, cancellable: false, locks: [] }, null, record.steps),
      );
      this.#adopt(record);
    }
  }

  /** Two apps may try this at once, so the owner is checked again while the file is locked. */
  #adopt(known: OperationRecord): OperationRecord {
    this.#save(known, (present) => (isOwnerAlive(present.owner) ? {} : { owner: this.#owner }));
    return this.#store.get(known.id) ?? known;
  }

  #toRunning(record: OperationRecord, work: Work): Running {
    const showResult = (): void => this.#save(record, { result: [work.lead, ...work.additions].join(' ') });
    return {
      id: record.id,
      signal: work.abort.signal,
      step: (step) => {
        work.showStep(step);
        this.#changed();
      },
      addToResult(sentence) {
        work.additions.push(sentence);
        showResult();
      },
      setResult(sentence) {
        work.lead = sentence;
        showResult();
      },
      release: () => {
        this.#save(record, { isWatching: true });
        this.lock.releaseEnded();
      },
    };
  }

  /** Never rejects. An operation whose steps have stored a detail gets its outcome from its follower. */
  async #runSteps(record: OperationRecord, work: Work, steps: Steps): Promise<Ending> {
    const running = this.#toRunning(record, work);
    const refusal = record.isExclusive ? await this.lock.take(record.id) : null;
    if (refusal !== null) return { state: 'failed', error: refusal, outcome: 'refused' };
    let state: OperationRecord['state'] = 'done';
    let error: string | null = null;
    try {
      await steps(running);
      if (KINDS[record.kind].checksWorkloads !== 'trial' && !(await work.checkWorkloads(running)))
        this.amend(record.id, { isIncomplete: true });
    } catch (thrown) {
      const stopped = work.workloads?.describeStopped() ?? null;
      state = running.signal.aborted ? 'cancelled' : 'failed';
      error = stopped === null ? messageOf(thrown) : `${fullSentence(thrown)} ${stopped}`;
    }
    const follower = this.#followerOf(this.#store.get(record.id) ?? record);
    return { state, error, ...((follower === undefined || follower.resumesSteps) && { outcome: state }) };
  }

  async #checkAfterTrial(id: string, { abort, workloads }: Work): Promise<void> {
    const missing = workloads?.isNeeded() === true ? await workloads.wait(abort.signal, () => undefined) : null;
    const record = this.#store.get(id);
    if (missing === null || record === undefined) return;
    const { error, result } = record;
    const words = error === null ? { result: `${result} ${missing}` } : { error: `${error} ${missing}` };
    this.amend(id, { ...words, isIncomplete: true });
  }

  /** A full disk must not stop a change half way, so the record then stays in memory. */
  #save(known: OperationRecord, change: Partial<OperationRecord> | Parameters<Operations['update']>[1]): void {
    const next = (present = this.#store.get(known.id) ?? known): OperationRecord => ({
      ...present,
      ...(typeof change === 'function' ? change(present) : change),
    });
    try {
      this.#store.update(known.id, next);
    } catch (error) {
      this.#store.remember(next());
      this.#ports.warn?.(messageOf(error));
    }
    this.#changed();
  }

  #changed(): void {
    this.#ports.changed();
    for (const check of this.#waiting) check();
  }

  #forgetOld(): void {
    const ended = this.#listOwn().filter(({ record }) => !isOpen(record));
    for (const { record } of ended.slice(0, Math.max(0, ended.length - MAX_ENDED))) {
      if (outlastsItsEnd(record)) this.#works.delete(record.id);
      else this.remove(record.id);
    }
  }
}
