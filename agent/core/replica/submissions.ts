/** The operations submitted on this node: sent, followed across views, and answered exactly once. */
import { BriefMap } from '../totem/brief-map.ts';
import { err, ok } from '../result.ts';
import type { Errno, Version } from '../tree/types.ts';
import { encodeMessage, splitIntoParts, type OperationMessage, type RoundId } from './messages.ts';
import type { ReplicatedState } from './replicated-state.ts';
import type { ReplicaConfig, ReplicaEffect } from './types.ts';

type Progress =
  /** Not multicast, so certainly not carried out. */
  | { readonly kind: 'queued' }
  /** Multicast, not delivered yet. */
  | { readonly kind: 'sent' }
  /** Delivered: carried out, or failed with `errno`. The answer must wait until a majority has stored `needs`. */
  | { readonly kind: 'delivered'; readonly errno: Errno | null; readonly needs: Version }
  /** The view ended first: members of another view may have applied it, or this node's result may be lost. */
  | { readonly kind: 'unknown' };

/** The file that an operation changes, for operations that name it by its inode. `path`: when the operation was submitted. */
export interface MeantFile {
  readonly inode: number;
  readonly path: string | null;
}

export interface Submission {
  readonly id: number;
  readonly counter: number;
  /** The encoded operation. */
  readonly bytes: Uint8Array;
  readonly mtimeS: number;
  readonly file: MeantFile | null;
  progress: Progress;
  /** The caller no longer waits. */
  withdrawn: boolean;
  /** When to stop waiting, in the unit of `now`; Infinity while the operation makes progress. */
  deadline: number;
}

/**
 * Most bytes of operations that are multicast and not delivered yet. Further operations stay queued: they can still be
 * refused as not carried out, and they do not delay later messages such as acks and state summaries.
 */
const MAX_IN_FLIGHT = 2 * 1024 * 1024;
/** Size of an operation message without the operation. */
const HEADER_BYTES = 128;

/** True when this state has no such file at its former path. Its inode may then belong to another file (see canBeReused). */
const isAnotherFile = (file: MeantFile | null, { tree }: ReplicatedState): boolean =>
  file !== null && tree.pathOf(file.inode) !== file.path;

/** Limits how far a session is ahead of the clock. A forced quorum has an epoch above 2 ** 44. */
const EPOCH_OFFSETS = 2 ** 16;

/**
 * Returns a session number that is higher than those of the node's earlier pmxcfs processes. If a number were reused, new operations
 * would look like duplicates, and be acknowledged without being applied.
 *
 * The clock may have been set back, and the local database may lack the last session, so it is read from the state that the members
 * agreed on. That state may lack it too. Adding the epoch still gives a different number, because no two processes of a node start in the same epoch.
 */
function chooseSession({ self, session }: Pick<ReplicaConfig, 'self' | 'session'>, state: ReplicatedState): number {
  const last = state.lastOperations().find(({ node }) => node === self)?.session ?? 0;
  return Math.max(session, last + 1 + (state.version.epoch % EPOCH_OFFSETS));
}

export type SubmissionEffect = Extract<ReplicaEffect, { kind: 'answer' | 'multicast' }>;

export class Submissions {
  private readonly config: Pick<ReplicaConfig, 'self' | 'session' | 'inFlightBytes'>;
  private readonly effect: (effect: SubmissionEffect) => void;
  /** In order of submission. */
  private readonly byCounter = new BriefMap<number, Submission>();
  private nextCounter = 1;
  private inFlight = 0;
  /** No submission with a smaller counter is queued. */
  private firstQueued = 1;
  /** Tells these operations from those of the node's former processes. Null until the first epoch: nothing is sent before it. */
  private session: number | null = null;

  constructor(
    config: Pick<ReplicaConfig, 'self' | 'session' | 'inFlightBytes'>,
    effect: (effect: SubmissionEffect) => void,
  ) {
    this.config = config;
    this.effect = effect;
  }

  /** Queues an operation; sends nothing yet. */
  add(id: number, bytes: Uint8Array, mtimeS: number, deadline: number, file: MeantFile | null = null): Submission {
    const counter = this.nextCounter++;
    const submission: Submission = {
      id,
      counter,
      bytes,
      mtimeS,
      deadline,
      file,
      progress: { kind: 'queued' },
      withdrawn: false,
    };
    this.byCounter.set(counter, submission);
    return submission;
  }

  answer(submission: Submission, errno: Errno | null): void {
    this.leaveFlight(submission);
    this.remove(submission);
    this.effect({ kind: 'answer', id: submission.id, result: errno === null ? ok(null) : err(errno) });
  }
  /** For a submission that is answered elsewhere. */
  remove(submission: Submission): void {
    this.byCounter.delete(submission.counter);
  }

  // --- deadlines ---

  /** The earliest deadline, in the unit of `now`; Infinity if there is none. */
  deadline(): number {
    let earliest = Infinity;
    for (const { deadline } of this.byCounter.all.values()) earliest = Math.min(earliest, deadline);
    return earliest;
  }
  answerOverdue(now: number): void {
    for (const submission of this.byCounter.all.values())
      if (submission.deadline <= now) this.answer(submission, submission.progress.kind === 'queued' ? 'EACCES' : 'EIO');
  }
  waitUntil(deadline: number): void {
    for (const submission of this.byCounter.all.values()) submission.deadline = deadline;
  }
  waitAtMostUntil(deadline: number): void {
    for (const submission of this.byCounter.all.values()) submission.deadline = Math.min(submission.deadline, deadline);
  }

  // --- views ---

  refuseQueued(): void {
    for (const submission of this.byCounter.all.values())
      if (submission.progress.kind === 'queued') this.answer(submission, 'EACCES');
  }

  /** The view ended: the outcome of everything that was sent in it is unknown. */
  viewEnded(deadline: number): void {
    this.inFlight = 0;
    for (const submission of this.byCounter.all.values()) {
      if (submission.progress.kind === 'queued') continue;
      submission.progress = { kind: 'unknown' };
      submission.deadline = Math.min(submission.deadline, deadline);
    }
  }

  /** An epoch begins with `state`: an operation that it contains was carried out, any other is sent (again). */
  epochBegun(round: RoundId, state: ReplicatedState): void {
    const { self } = this.config;
    const session = (this.session ??= chooseSession(this.config, state));
    for (const submission of this.byCounter.all.values()) {
      if (state.contains(self, session, submission.counter)) {
        submission.progress = { kind: 'delivered', errno: null, needs: state.version };
        submission.deadline = Infinity;
      } else if (submission.withdrawn) this.answer(submission, 'EIO');
      else if (isAnotherFile(submission.file, state)) this.answer(submission, 'ESTALE');
      else {
        submission.progress = { kind: 'queued' };
        submission.deadline = Infinity;
      }
    }
    this.firstQueued = this.floor();
    this.sendQueued(round);
  }

  /** Sends queued operations in the order of submission, up to MAX_IN_FLIGHT. */
  sendQueued({ tag, round }: RoundId): void {
    const { config, session } = this;
    const { inFlightBytes = MAX_IN_FLIGHT } = config;
    if (session === null || this.firstQueued === this.nextCounter) return;
    const floor = this.floor();
    this.firstQueued = Math.max(this.firstQueued, floor);
    for (; this.firstQueued < this.nextCounter; this.firstQueued += 1) {
      const submission = this.byCounter.get(this.firstQueued);
      if (submission?.progress.kind !== 'queued') continue;
      const size = submission.bytes.length + HEADER_BYTES;
      if (this.inFlight > 0 && this.inFlight + size > inFlightBytes) return;
      this.inFlight += size;
      submission.progress = { kind: 'sent' };
      submission.deadline = Infinity;
      const { counter, mtimeS } = submission;
      for (const { part, parts, bytes } of splitIntoParts(submission.bytes)) {
        const message = { kind: 'operation', tag, round, session, counter, floor, mtimeS, part, parts, bytes } as const;
        this.effect({ kind: 'multicast', payload: encodeMessage(message) });
      }
    }
  }

  /** The smallest counter that is not answered. */
  floor(): number {
    // A Map keeps the order of insertion, and counters ascend.
    for (const counter of this.byCounter.all.keys()) return counter;
    return this.nextCounter;
  }

  // --- outcomes ---

  /** The submission that this message carries; undefined for another node's. */
  find(sender: number, message: OperationMessage): Submission | undefined {
    const isOwn = sender === this.config.self && message.session === this.session;
    return isOwn ? this.byCounter.get(message.counter) : undefined;
  }
  delivered(submission: Submission, errno: Errno | null, needs: Version): void {
    this.leaveFlight(submission);
    submission.progress = { kind: 'delivered', errno, needs };
  }
  /** Delivered between two rounds, so no member applied it: it waits for the next round. */
  notApplied(submission: Submission, deadline: number): void {
    this.leaveFlight(submission);
    submission.progress = { kind: 'queued' };
    submission.deadline = deadline;
    this.firstQueued = Math.min(this.firstQueued, submission.counter);
  }
  withdraw(id: number): void {
    for (const submission of this.byCounter.all.values()) {
      if (submission.id !== id) continue;
      submission.withdrawn = true;
      if (submission.progress.kind === 'queued') this.answer(submission, 'EIO');
      return;
    }
  }
  /** A majority has stored everything up to `version`: answers the operations that need no more than this. */
  majorityStored(version: Version): void {
    for (const submission of this.byCounter.all.values()) {
      const { progress } = submission;
      if (progress.kind !== 'delivered' || progress.needs.epoch !== version.epoch) continue;
      if (progress.needs.index <= version.index) this.answer(submission, progress.errno);
    }
  }

  private leaveFlight(submission: Submission): void {
    if (submission.progress.kind === 'sent') this.inFlight -= submission.bytes.length + HEADER_BYTES;
  }
}
