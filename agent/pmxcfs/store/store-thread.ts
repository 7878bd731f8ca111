/**
 * Runs the store in its own thread: while it waits for the disk, the main thread goes on delivering messages, and their
 * records are then written together.
 */
import { parentPort, Worker } from 'node:worker_threads';
import { withinOr } from '../../os/wait.ts';
import { BriefMap } from '../../core/totem/brief-map.ts';
import type { ReplicaImage, StoreRecord } from '../../core/replica/types.ts';
import { unmountAtStandstill, type SharedCount } from '../standstill.ts';
import { BackupFolder, type UsefulBackup } from './make-backup.ts';
import { removeOldestAside } from './replaced-databases.ts';
import { openDoorbell, ringDoorbell } from '../../os/doorbell.ts';
import { err, messageOf, ok, type Result } from '../../core/result.ts';
import { changedRows, type ChangedRows, type OperationRecord } from './changed-rows.ts';
import { findDiskProblem, inodeOfDatabase, testSpace, type DiskProblem } from './disk-problem.ts';
import { SharedRows, type GivenRows } from './shared-rows.ts';
import { DiskRefuses, Store, StoreDamaged, StoreHeld } from './store.ts';

/** Jobs are done in order. Consecutive records share one transaction. */
export type StoreJob = { readonly kind: 'record'; readonly record: StoreRecord } | { readonly kind: 'set-aside' };
/** The same in the form in which the thread gets it. */
type ThreadJob = Exclude<StoreRecord, OperationRecord> | ChangedRows | { readonly kind: 'set-aside' };

/** `none`: the newest backup has the same files. */
export type StoreBackup =
  | { readonly kind: 'made'; readonly file: string }
  | { readonly kind: 'none' }
  | { readonly kind: 'failed'; readonly reason: string };

export interface StoreDone {
  /** For each `set-aside` job, the file that it made. */
  readonly aside: readonly string[];
}

interface Request {
  readonly id: number;
  readonly ask:
    | { readonly kind: 'jobs'; readonly jobs: readonly ThreadJob[] }
    | { readonly kind: 'backup' | 'list' | 'space' | 'disk' | 'close' }
    | { readonly kind: 'watch'; readonly count: SharedCount; readonly mountPoint: string };
}
type Reply =
  | { readonly kind: 'opened'; readonly image: ReplicaImage }
  | ({ readonly kind: 'done' } & StoreDone)
  | { readonly kind: 'backup'; readonly backup: StoreBackup }
  | { readonly kind: 'list'; readonly backups: readonly UsefulBackup[] }
  | { readonly kind: 'disk'; readonly problem: DiskProblem | null }
  | { readonly kind: 'failed'; readonly failure: Failure };
/** A number alone says that the jobs with this id are done. */
type ReplyMessage = number | { readonly id: number; readonly reply: Reply };
interface Failure {
  readonly kind: 'damaged' | 'held' | 'full' | 'disk' | 'other';
  readonly reason: string;
}

/** thread-program.ts as build/agent-bundle.ts has bundled it; undefined in a checkout. */
declare const RINGMASTER_STORE_THREAD: string | undefined;

/** A disk that was full counts as free when this much can be written. */
const SPACE_BYTES = 4 * 1024 * 1024;
const CLOSE_MS = 10_000;
const YOUNG_MB = 8;
/** The thread lets its event loop run at least so often. Milliseconds. */
const LOOP_EVERY_MS = 500;

/** The thread gets these values at its start. */
export interface StoreThreadData {
  readonly directory: string;
  readonly sharedRows: SharedArrayBuffer;
  /** The thread rings when it has stored the shared rows. Null: it sends a message instead. */
  readonly doorbell: number | null;
}

type OnReply = (reply: Result<Reply, Error>) => void;

export class StoreThread {
  readonly #worker: Worker;
  readonly #sharedRows = new SharedRows();
  readonly #waiting = new BriefMap<number, OnReply>();
  /** The id of the shared rows until they are answered. Further jobs go in messages meanwhile, because the doorbell tells no id. */
  #sharedId: number | null = null;
  #last = 0;
  #ended = false;

  /** Opens the store as Store.open does, and loads it. Rejects with what Store.open and load throw. */
  static async open(directory: string): Promise<{ store: StoreThread; image: ReplicaImage }> {
    const store = new StoreThread(directory);
    try {
      const reply = await promised((answer) => store.#waiting.set(0, answer));
      if (reply.kind !== 'opened')
        throw new Error('internal error: the database thread is running a different program version');
      return { store, image: reply.image };
    } catch (error) {
      await store.#worker.terminate();
      throw error;
    }
  }

  private constructor(directory: string) {
    // The thread's objects live for one commit: a young generation of the usual size would waste memory.
    const resourceLimits = { maxYoungGenerationSizeMb: YOUNG_MB };
    const doorbell = openDoorbell(() => this.#answered(this.#sharedId ?? -1, STORED));
    const workerData: StoreThreadData = {
      directory,
      sharedRows: this.#sharedRows.memory,
      doorbell: doorbell?.fd ?? null,
    };
    const options = { workerData, resourceLimits, name: 'store' };
    this.#worker =
      typeof RINGMASTER_STORE_THREAD === 'undefined'
        ? new Worker(new URL('thread-program.ts', import.meta.url), options)
        : new Worker(RINGMASTER_STORE_THREAD, { ...options, eval: true });
    this.#worker.on('message', (message: ReplyMessage) => {
      const { id, reply } = typeof message === 'number' ? { id: message, reply: DONE } : message;
      this.#answered(id, reply.kind === 'failed' ? err(errorOf(reply.failure)) : ok(reply));
    });
    this.#worker.on('error', (error: Error) => this.#end(error));
    this.#worker.on('exit', () => {
      doorbell?.close();
      this.#end(new Error(ENDED));
    });
  }

  /**
   * Calls `done` when all jobs are on stable storage, and never before `run` has returned. After an error the store must not be used any
   * more.
   */
  run(jobs: readonly StoreJob[], done: (stored: Result<StoreDone, Error>) => void): void {
    const answer: OnReply = (reply) => done(reply.ok ? ok(reply.value.kind === 'done' ? reply.value : DONE) : reply);
    // The whole tree was replaced. Copying 100 000 entries for the thread takes 0.2 s, before which the ring has its turn.
    if (jobs.some((job) => job.kind === 'record' && job.record.kind === 'adopt'))
      setImmediate(() => this.#runThere(forThread(jobs), answer));
    else this.#runThere(forThread(jobs), answer);
  }
  #runThere(jobs: readonly ThreadJob[], answer: OnReply): void {
    const [rows] = jobs;
    const id = this.#last + 1;
    const mayShare = jobs.length === 1 && rows?.kind === 'rows' && this.#sharedId === null && !this.#ended;
    if (!mayShare || !this.#sharedRows.give({ id, rows })) return this.#send({ kind: 'jobs', jobs }, answer);
    this.#last = id;
    this.#sharedId = id;
    this.#waiting.set(id, answer);
  }

  /** Commits go on meanwhile. */
  async backUp(): Promise<StoreBackup> {
    const reply = await this.#ask({ kind: 'backup' });
    return reply.kind === 'backup' ? reply.backup : { kind: 'none' };
  }

  /** The backups that are undamaged and have files, the newest first. */
  async listBackups(): Promise<readonly UsefulBackup[]> {
    const reply = await this.#ask({ kind: 'list' });
    return reply.kind === 'list' ? reply.backups : [];
  }

  async checkDisk(): Promise<DiskProblem | null> {
    const reply = await this.#ask({ kind: 'disk' });
    return reply.kind === 'disk' ? reply.problem : null;
  }

  /** Has a full disk free space again? */
  async hasSpace(): Promise<boolean> {
    return this.#ask({ kind: 'space' }).then(
      () => true,
      () => false,
    );
  }

  /** From now on the thread checks that the main thread does not hang (standstill.ts). */
  async watch(count: SharedCount, mountPoint: string): Promise<void> {
    await this.#ask({ kind: 'watch', count, mountPoint });
  }

  /** Waits for earlier jobs, but not forever: the disk may hang. */
  async close(): Promise<void> {
    if (this.#ended) return;
    await withinOr(
      this.#ask({ kind: 'close' }).catch(() => undefined),
      CLOSE_MS,
      undefined,
    );
    await withinOr(this.#worker.terminate(), 1_000, undefined);
  }

  #ask(ask: Request['ask']): Promise<Reply> {
    return promised((answer) => this.#send(ask, answer));
  }
  #send(ask: Request['ask'], answer: OnReply): void {
    if (this.#ended) return void setImmediate(() => answer(err(new Error(ENDED))));
    this.#last += 1;
    const request: Request = { id: this.#last, ask };
    this.#waiting.set(request.id, answer);
    this.#sharedRows.send(() => this.#worker.postMessage(request));
  }
  #answered(id: number, reply: Result<Reply, Error>): void {
    const answer = this.#waiting.get(id);
    this.#waiting.delete(id);
    if (id === this.#sharedId) this.#sharedId = null;
    answer?.(reply);
  }
  #end(error: Error): void {
    this.#ended = true;
    for (const id of [...this.#waiting.all.keys()]) this.#answered(id, err(error));
  }
}

const ENDED = 'the database thread has exited';
const DONE = { kind: 'done', aside: [] } as const;
const STORED = ok(DONE);

const promised = (ask: (answer: OnReply) => void): Promise<Reply> =>
  new Promise((resolve, reject) => ask((reply) => (reply.ok ? resolve(reply.value) : reject(reply.error))));

function failureOf(error: unknown): Failure {
  const reason = messageOf(error);
  if (error instanceof StoreDamaged) return { kind: 'damaged', reason };
  if (error instanceof StoreHeld) return { kind: 'held', reason };
  if (error instanceof DiskRefuses) return { kind: error.full ? 'full' : 'disk', reason };
  return { kind: 'other', reason };
}

function errorOf({ kind, reason }: Failure): Error {
  if (kind === 'damaged') return new StoreDamaged(reason);
  if (kind === 'held') return new StoreHeld(reason);
  return kind === 'other' ? new Error(reason) : new DiskRefuses(reason, kind === 'full', null);
}

/** Runs in the thread: opens the store, and does what the main thread asks for. */
export function serveStore({ directory, sharedRows, doorbell }: StoreThreadData): void {
  const port = parentPort;
  if (port === null) throw new Error('internal error: this code must run in a worker thread');
  const send = (id: number, reply: Reply): void =>
    port.postMessage((reply === DONE ? id : { id, reply }) satisfies ReplyMessage);
  const ring = doorbell === null ? send : (): void => ringDoorbell(doorbell);
  const guarded = (id: number, act: () => Reply, answer = send): void => {
    try {
      answer(id, act());
    } catch (error) {
      send(id, { kind: 'failed', failure: failureOf(error) });
    }
  };
  let store: Store | null = null;
  guarded(0, () => {
    const opened = Store.open(directory);
    store = opened;
    // Not before the answer: the mount need not wait for it.
    setImmediate(() => opened.layOutLog());
    return { kind: 'opened', image: opened.load() };
  });
  const inode = store === null ? null : inodeOfDatabase(directory);
  const shared = new SharedRows(sharedRows);
  const folder = new BackupFolder(directory);
  let backups = 0;
  const commit = (jobs: readonly ThreadJob[]): Reply => {
    if (store === null) throw new Error('the database is not open');
    const aside = runJobs(store, jobs);
    return aside.length === 0 ? DONE : { kind: 'done', aside };
  };
  port.on('message', ({ id, ask }: Request) => {
    shared.received();
    if (ask.kind === 'backup' && store !== null) {
      backups += 1;
      return void backUp(store, folder).then((backup) => {
        backups -= 1;
        send(id, { kind: 'backup', backup });
      });
    }
    if (ask.kind === 'list')
      return void folder.listUseful().then(
        (useful) => send(id, { kind: 'list', backups: useful }),
        (error: unknown) => send(id, { kind: 'failed', failure: failureOf(error) }),
      );
    guarded(id, () => {
      if (ask.kind === 'jobs') return commit(ask.jobs);
      if (ask.kind === 'disk') return { kind: 'disk', problem: findDiskProblem(directory, inode) };
      if (ask.kind === 'watch') unmountAtStandstill(ask.count, ask.mountPoint);
      else if (ask.kind === 'space') testSpace(directory, SPACE_BYTES);
      else store?.close();
      return DONE;
    });
    if (ask.kind !== 'jobs') return;
    // More rows come soon while programs write.
    const end = performance.now() + LOOP_EVERY_MS;
    const next = (): GivenRows | null => (backups === 0 && performance.now() < end ? shared.take() : null);
    for (let given = next(); given !== null; given = next()) {
      const { id: its, rows } = given;
      guarded(its, () => commit([rows]), ring);
    }
  });
}

function forThread(jobs: readonly StoreJob[]): ThreadJob[] {
  const out: ThreadJob[] = [];
  let run: OperationRecord[] = [];
  const endRun = (): void => {
    if (run.length > 0) out.push(changedRows(run));
    run = [];
  };
  for (const job of jobs) {
    const one = job.kind === 'record' ? job.record : job;
    if (one.kind === 'operation') run.push(one);
    else {
      endRun();
      out.push(one);
    }
  }
  endRun();
  return out;
}

/** Returns the files that were set aside. Throws what Store.commit and Store.setAside throw. */
export function runJobs(store: Store, jobs: readonly ThreadJob[]): string[] {
  const aside: string[] = [];
  let records: Exclude<ThreadJob, { kind: 'set-aside' }>[] = [];
  const commit = (): void => {
    if (records.length > 0) store.commit(records);
    records = [];
  };
  for (const job of jobs) {
    if (job.kind !== 'set-aside') {
      records.push(job);
      continue;
    }
    commit();
    const file = store.setAside();
    removeOldestAside(file);
    aside.push(file);
  }
  commit();
  return aside;
}

/**
 * A failed backup must not stop the store. On a disk with space for writes but not for a copy of the database, the node
 * would otherwise stop because the disk is full, find it free, start again, and so on.
 */
export async function backUp(store: Store, folder: BackupFolder): Promise<StoreBackup> {
  try {
    const file = await folder.add(store, new Date());
    return file === null ? { kind: 'none' } : { kind: 'made', file };
  } catch (error) {
    return { kind: 'failed', reason: failureOf(error).reason };
  }
}
