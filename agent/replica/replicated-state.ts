/**
 * The state that all members share (ReplicatedState), and what one node has of it (NodeState): its copy, its promises,
 * and how much of its history another member is known to have.
 */
import { ok, type Result } from '../result.ts';
import { nodeId, type NodeId } from '../totem/ids.ts';
import { applyOperation } from '../tree/apply.ts';
import { ByteWriter, count, list, Malformed, record, u32, type Codec } from '../totem/bytes.ts';
import { digestTree, versionCodec, type Hash } from '../tree/codec.ts';
import { treeOf, type Tree } from '../tree/tree.ts';
import type { AnyOperation, Errno, Version } from '../tree/types.ts';
import type { RoundId, StateMessage } from './messages.ts';
import type { ClosedEpoch, ReplicaImage, SessionRow, StoreRecord } from './types.ts';

type RecordOf<Kind extends StoreRecord['kind']> = Extract<StoreRecord, { kind: Kind }>;

// --- applied operations ---

/**
 * The operations that the state contains, by node and process. A node that does not know whether its operation was applied
 * before the view ended finds out here in the next epoch.
 */
export class Sessions {
  private readonly rows = new Map<NodeId, SessionRow>();

  constructor(rows: readonly SessionRow[] = []) {
    for (const row of rows) this.rows.set(row.node, row);
  }

  /** Operations below the floor were answered, so they were applied. */
  contains(node: NodeId, session: number, counter: number): boolean {
    const row = this.rows.get(node);
    return row !== undefined && row.session === session && (counter < row.floor || row.done.includes(counter));
  }

  /** Notes an applied operation and returns the node's new row. */
  note(node: NodeId, session: number, floor: number, counter: number): SessionRow {
    const before = this.rows.get(node);
    const known = before?.session === session ? before : { floor: 0, done: [] };
    const lowest = Math.max(known.floor, floor);
    const kept = known.done.findIndex((each) => each >= lowest);
    const done = kept === -1 ? [] : known.done.slice(kept);
    // The counters ascend, except after an operation was sent again.
    if (counter >= (done.at(-1) ?? 0)) done.push(counter);
    else done.splice(done.findLastIndex((each) => each <= counter) + 1, 0, counter);
    const row: SessionRow = { node, session, floor: lowest, done };
    this.rows.set(node, row);
    return row;
  }

  /** In ascending node id. */
  all(): SessionRow[] {
    return [...this.rows.values()].sort((left, right) => left.node - right.node);
  }
}

// --- the shared state ---

/** Closed epochs that are remembered. A node that was away for longer sets its state aside even without need. */
const MAX_LINEAGE_LENGTH = 256;

/** An operation with everything that members must agree on to apply it. */
export interface DeliveredOperation {
  readonly node: NodeId;
  readonly session: number;
  readonly counter: number;
  readonly floor: number;
  readonly mtimeS: number;
  readonly operation: AnyOperation;
}

/** A state without its entries. */
export type StateHeader = Pick<ReplicaImage, 'version' | 'branch' | 'lineage' | 'sessions' | 'nextInode'>;

export class ReplicatedState {
  readonly tree: Tree;
  private readonly sessions: Sessions;
  private currentVersion: Version;
  private currentBranch: string;
  private lineage: readonly ClosedEpoch[];

  constructor(tree: Tree, { version, branch, lineage, sessions }: Omit<StateHeader, 'nextInode'>) {
    this.tree = tree;
    this.sessions = new Sessions(sessions);
    this.currentVersion = version;
    this.currentBranch = branch;
    this.lineage = lineage;
  }

  /** Fails with the reason if the image is damaged. */
  static load(image: ReplicaImage): Result<ReplicatedState, string> {
    const tree = treeOf(image.nodes, image.nextInode);
    return tree.ok ? ok(new ReplicatedState(tree.value, image)) : tree;
  }

  get version(): Version {
    return this.currentVersion;
  }
  /** Tells the present epoch from others with the same number. */
  get branch(): string {
    return this.currentBranch;
  }

  contains(node: NodeId, session: number, counter: number): boolean {
    return this.sessions.contains(node, session, counter);
  }

  /** Applies the next operation of this epoch. Returns what to store; on an error nothing changes. */
  apply({
    node,
    session,
    counter,
    floor,
    mtimeS,
    operation,
  }: DeliveredOperation): Result<RecordOf<'operation'>, Errno> {
    const version = { epoch: this.version.epoch, index: this.version.index + 1 };
    const stamp = { inode: this.tree.nextInode, mtimeS, writer: node, version };
    const outcome = applyOperation(this.tree, operation, stamp);
    if (!outcome.ok) return outcome;
    this.currentVersion = version;
    const row = this.sessions.note(node, session, floor, counter);
    return ok({ kind: 'operation', version, change: outcome.value, nextInode: this.tree.nextInode, session: row });
  }

  /** Closes the present epoch and begins the next one. */
  beginEpoch(epoch: number, branch: string): RecordOf<'epoch'> {
    const closed: ClosedEpoch = { epoch: this.version.epoch, branch: this.branch, end: this.version.index };
    this.lineage = [...this.lineage, closed].slice(-MAX_LINEAGE_LENGTH);
    this.currentVersion = { epoch, index: 0 };
    this.currentBranch = branch;
    return { kind: 'epoch', version: this.version, branch, lineage: this.lineage };
  }

  /** Does this state contain every operation of a state with this version? Says no for histories of local mode. */
  includes({ version, branch }: { readonly version: Version; readonly branch: string }): boolean {
    const { epoch, index } = version;
    if (epoch === 0) return index === 0;
    if (epoch === this.version.epoch && branch === this.branch) return index <= this.version.index;
    return this.lineage.some((closed) => closed.epoch === epoch && closed.branch === branch && index <= closed.end);
  }

  image(promised: number, localFrom: number | null): ReplicaImage {
    return { nodes: [...this.tree.all()], ...this.header(), promised, localFrom };
  }

  header(): StateHeader {
    const { version, branch, lineage, sessions, tree } = this;
    return { version, branch, lineage, sessions: sessions.all(), nextInode: tree.nextInode };
  }

  /** Equal for two replicas if and only if their trees and sessions are equal. */
  digest(hash: Hash): Uint8Array {
    const out = new ByteWriter();
    out.raw(digestTree(this.tree, hash));
    sessionRows.write(out, this.sessions.all());
    return hash(out.done());
  }
}

// --- the state of one node ---

export class NodeState {
  private current: ReplicatedState;
  private promised: number;
  /** Up to this index of its epoch, another member had the same history (replica.ts). */
  private confirmed: number;
  private localFrom: number | null;
  private mayHaveLostWrites: boolean;

  private constructor(replicated: ReplicatedState, image: ReplicaImage) {
    this.current = replicated;
    this.promised = Math.max(image.promised, replicated.version.epoch);
    // This node may have acknowledged everything that it had on disk, except what it wrote in local mode.
    this.confirmed = image.localFrom ?? replicated.version.index;
    this.localFrom = image.localFrom;
    this.mayHaveLostWrites = image.mayHaveLostWrites === true;
  }

  /** Fails with the reason if the image is damaged. */
  static load(image: ReplicaImage): Result<NodeState, string> {
    const replicated = ReplicatedState.load(image);
    return replicated.ok ? ok(new NodeState(replicated.value, image)) : replicated;
  }

  get replicated(): ReplicatedState {
    return this.current;
  }

  /** The members of a view choose the most advanced state by these summaries. */
  summary(hash: Hash): Omit<StateMessage, 'kind' | keyof RoundId> {
    const { current, confirmed, promised, mayHaveLostWrites } = this;
    const { version, branch } = current;
    return { version, branch, confirmed, promised, digest: current.digest(hash), mayHaveLostWrites };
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
  beginEpoch(epoch: number, branch: string): RecordOf<'epoch'> {
    const record = this.current.beginEpoch(epoch, branch);
    this.epochBegun();
    return record;
  }

  /**
   * Replaces this node's state by the leader's, `state`. `catchUp` applies to it what was delivered since. `lost` is the
   * old state if it may have writes that the new one lacks.
   */
  adopt(
    state: ReplicatedState,
    catchUp: (state: ReplicatedState) => void,
  ): { record: RecordOf<'adopt'>; lost: ReplicaImage | null; hasAcknowledged: boolean } {
    const before = this.current;
    const isIncluded = state.includes(before) && this.confirmed >= before.version.index;
    const lost = isIncluded ? null : before.image(this.promised, this.localFrom);
    const confirmed = { ...before.version, index: Math.min(this.confirmed, before.version.index) };
    const hasAcknowledged = this.localFrom !== null || !state.includes({ version: confirmed, branch: before.branch });
    catchUp(state);
    const { nodes, ...rest } = state.image(this.promised, null);
    // Entries are immutable: the same object has not changed.
    const put = nodes.filter((node) => before.tree.get(node.inode) !== node);
    const removed = [...before.tree.all()]
      .map(({ inode }) => inode)
      .filter((inode) => state.tree.get(inode) === undefined);
    this.current = state;
    this.epochBegun();
    return { record: { kind: 'adopt', put, removed, rest }, lost, hasAcknowledged };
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

// --- encoding ---

const node: Codec<NodeId> = {
  write: u32.write,
  read: (input) => {
    const value = input.u32();
    if (value === 0) throw new Malformed('0 is not a valid node ID');
    return nodeId(value);
  },
};
const branch: Codec<string> = {
  write: (out, value) => out.text(value),
  read: (input) => {
    const value = input.text(64);
    if (!/^[0-9a-f]*$/.test(value))
      throw new Malformed('internal error: the received state contains a branch ID that is not hexadecimal');
    return value;
  },
};
const sessionRows = list<SessionRow>(record({ node, session: count, floor: count, done: list(count, 8) }), 24);

export const stateHeader: Codec<StateHeader> = record({
  version: versionCodec,
  branch,
  lineage: list<ClosedEpoch>(record({ epoch: count, branch, end: count }), 20),
  sessions: sessionRows,
  nextInode: count,
});
