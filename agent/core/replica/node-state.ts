/** What one node has of the shared state: its copy, its promises, and how much of its history another member is known to have. */
import { ok, type Result } from '../result.ts';
import type { Errno } from '../tree/types.ts';
import type { CopySummary } from './choose-leader.ts';
import { digestFiles } from './files-digest.ts';
import type { RoundId, StateMessage } from './messages.ts';
import {
  containsOperations,
  provenanceOfEpoch,
  unknownProvenance,
  type EpochQuorum,
  type FilesMark,
  type Provenance,
  type StoredProvenance,
} from './provenance.ts';
import { ReplicatedState, type DeliveredOperation } from './replicated-state.ts';
import type { RecordOf, ReplicaConfig, ReplicaImage } from './types.ts';

type StateConfig = Pick<ReplicaConfig, 'hash' | 'readVotes'>;

/** What the members have agreed on for the next epoch. */
export interface NextEpoch {
  readonly epoch: number;
  readonly branch: string;
  /** The summary of the state with which it begins. */
  readonly leader: CopySummary;
  readonly quorum: EpochQuorum;
  readonly choice: number;
  readonly hasOlderMembers: boolean;
}

export class NodeState {
  private readonly config: StateConfig;
  private current: ReplicatedState;
  /** The provenance when the epoch began; null if it is unknown. */
  private stored: StoredProvenance | null;
  private promised: number;
  /** Up to this index of its epoch, another member had the same history (replica.ts). */
  private confirmed: number;
  private localFrom: number | null;
  private mayHaveLostWrites: boolean;

  private constructor(replicated: ReplicatedState, image: ReplicaImage, config: StateConfig) {
    this.config = config;
    this.current = replicated;
    const { provenance = null, version } = image;
    this.stored =
      provenance === null || provenance.epoch === version.epoch
        ? provenance
        : { ...unknownProvenance(this.markFiles(replicated), provenance.choice), epoch: version.epoch };
    this.promised = Math.max(image.promised, replicated.version.epoch);
    // This node may have acknowledged everything that it had on disk, except what it wrote in local mode.
    this.confirmed = image.localFrom ?? replicated.version.index;
    this.localFrom = image.localFrom;
    this.mayHaveLostWrites = image.mayHaveLostWrites === true;
  }

  /** Fails with the reason if the image is damaged. */
  static load(image: ReplicaImage, config: StateConfig): Result<NodeState, string> {
    const replicated = ReplicatedState.load(image);
    return replicated.ok ? ok(new NodeState(replicated.value, image, config)) : replicated;
  }

  get replicated(): ReplicatedState {
    return this.current;
  }

  private markFiles(state: ReplicatedState): FilesMark {
    return { digest: digestFiles(state.tree, this.config.hash), ...state.lastEdit() };
  }

  private provenance(): Provenance {
    const files = this.markFiles(this.current);
    if (this.stored === null) return unknownProvenance(files);
    const { epoch: _, ...stored } = this.stored;
    return files.digest === stored.files.digest ? stored : { ...stored, files };
  }

  /** The members of a view choose the leader by these summaries. */
  summary(): Omit<StateMessage, 'kind' | keyof RoundId> & { readonly provenance: Provenance } {
    const { current, confirmed, promised, mayHaveLostWrites } = this;
    const { version, branch } = current;
    const digest = current.digest(this.config.hash);
    return { version, branch, confirmed, promised, digest, mayHaveLostWrites, provenance: this.provenance() };
  }

  promise(epoch: number): RecordOf<'promise'> {
    this.promised = epoch;
    return { kind: 'promise', promised: epoch };
  }

  /**
   * This node has everything up to `index` on disk, and the history is certain: another member of the view acknowledged the
   * same one, or this node has told a member that waits for it.
   */
  confirm(index: number): void {
    this.confirmed = Math.max(this.confirmed, index);
  }

  /** Begins an epoch with the state that this node has. */
  beginEpoch(next: NextEpoch): RecordOf<'epoch'> {
    const record = this.enterEpoch(this.current, next);
    this.epochBegun();
    return record;
  }

  private enterEpoch(state: ReplicatedState, next: NextEpoch): Required<RecordOf<'epoch'>> {
    const { branch, epoch, leader, quorum } = next;
    const conf = state.tree.find('corosync.conf');
    const inherited = leader.provenance ?? unknownProvenance(this.markFiles(state));
    const votes = (conf.ok && this.config.readVotes?.(conf.value.data)) || null;
    const origin = { ...leader, provenance: inherited, operations: state.lastOperations(), votes };
    const isChoiceBinding = inherited.isChoiceBinding && inherited.choice === next.choice && !next.hasOlderMembers;
    // A choice that was made here after the summary must not be lost: the next round announces it.
    const own = this.stored !== null && this.stored.choice > next.choice && state === this.current ? this.stored : null;
    const choice =
      own === null ? { choice: next.choice, isChoiceBinding } : { choice: own.choice, isChoiceBinding: true };
    this.stored = { ...provenanceOfEpoch(origin, quorum), ...choice, epoch };
    return { kind: 'epoch', ...state.beginEpoch(epoch, branch), provenance: this.stored };
  }

  /** A real majority has stored this epoch's state, so every later majority has the forced work. Null if nothing is to be stored. */
  dropForks(): RecordOf<'provenance'> | null {
    if (this.stored === null || this.stored.forced !== null || this.stored.forks.length === 0) return null;
    this.stored = { ...this.stored, forks: [] };
    return { kind: 'provenance', provenance: this.stored };
  }

  /** Lets this state win against every state with a lower choice. */
  prefer(atLeast: number): RecordOf<'provenance'> {
    const provenance = this.provenance();
    const choice = Math.max(atLeast, provenance.choice + 1);
    this.stored = { ...provenance, choice, isChoiceBinding: true, epoch: this.current.version.epoch };
    return { kind: 'provenance', provenance: this.stored };
  }

  /** True if replacing this node's state by `state` loses no change of a file. Bookkeeping may be lost. */
  private areFilesKeptIn(state: ReplicatedState, leader: Provenance | null): boolean {
    const { current } = this;
    const { files } = this.provenance();
    const theirs = leader?.files ?? this.markFiles(state);
    if (files.digest === theirs.digest) return true;
    const isReached = current.positionsSince(files.version).some((position) => state.includes(position));
    if (isReached && containsOperations(state.lastOperations(), files.operations)) return true;
    // A forced quorum began with exactly these files, and this state has not undone its work.
    const isForkedHere = leader?.forks.some(({ digest }) => digest === files.digest) === true;
    return isForkedHere && !containsOperations(files.operations, theirs.operations);
  }

  /** False if no writer can have been told that one of the writes succeeded which `state` lacks. */
  private hasAcknowledgedBeyond(state: ReplicatedState, leader: Provenance | null): boolean {
    const { branch, version } = this.current;
    const confirmed = { ...version, index: Math.min(this.confirmed, version.index) };
    if (this.localFrom !== null || !state.includes({ version: confirmed, branch })) return true;
    // Under a forced quorum, a write that nobody acknowledged may have taken the index of one that the majority did.
    return (leader?.forced ?? null) !== null && confirmed.index === version.index;
  }

  /**
   * Replaces this node's state by the leader's, `state`. `catchUp` applies to it what was delivered since the epoch began. `lost`
   * is the old state if it may have changes of files that the new one lacks.
   */
  adopt(
    state: ReplicatedState,
    next: NextEpoch,
    catchUp: (state: ReplicatedState) => void,
  ): { record: RecordOf<'adopt'>; lost: ReplicaImage | null; hasAcknowledged: boolean } {
    const before = this.current;
    const lost = this.areFilesKeptIn(state, next.leader.provenance)
      ? null
      : before.image(this.promised, this.localFrom);
    const hasAcknowledged = this.hasAcknowledgedBeyond(state, next.leader.provenance);
    const { provenance } = this.enterEpoch(state, next);
    catchUp(state);
    const { nodes, ...rest } = state.image(this.promised, null);
    // Entries are immutable: the same object has not changed.
    const put = nodes.filter((node) => before.tree.get(node.inode) !== node);
    const removed = [...before.tree.all()]
      .map(({ inode }) => inode)
      .filter((inode) => state.tree.get(inode) === undefined);
    this.current = state;
    this.epochBegun();
    return { record: { kind: 'adopt', put, removed, rest: { ...rest, provenance } }, lost, hasAcknowledged };
  }

  private epochBegun(): void {
    [this.confirmed, this.localFrom, this.mayHaveLostWrites] = [0, null, false];
  }

  /** Applies an operation in local mode. Returns what to store, in order. */
  applyLocally(operation: DeliveredOperation): Result<readonly [...RecordOf<'local'>[], RecordOf<'operation'>], Errno> {
    const { index } = this.current.version;
    const done = this.current.apply(operation);
    if (!done.ok) return done;
    if (this.localFrom !== null) return ok([done.value]);
    // Local writes must not make this node the leader of a cluster that continued without it.
    this.localFrom = index;
    return ok([{ kind: 'local', from: index }, done.value]);
  }
}
