/** The state that all members share: the tree, its version and the operations that it contains. */
import { ok, type Result } from '../result.ts';
import { nodeId, type NodeId } from '../totem/ids.ts';
import { applyOperation } from '../tree/apply.ts';
import { isBookkeeping } from '../tree/bookkeeping.ts';
import { ByteWriter, count, list, Malformed, record, u32, type Codec } from '../totem/bytes.ts';
import { digestTree, versionCodec, type Hash } from '../tree/codec.ts';
import { treeOf, type Tree } from '../tree/tree.ts';
import type { AnyOperation, Errno, Version } from '../tree/types.ts';
import type { FilesMark, LastOperation } from './provenance.ts';
import type { ClosedEpoch, RecordOf, ReplicaImage, SessionRow } from './types.ts';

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
  /** The last operation that changed more than bookkeeping, or else the version with which this object was created. */
  private editVersion: Version;
  /** The operations up to `editVersion`; null while no other has followed. */
  private editOperations: readonly LastOperation[] | null = null;

  constructor(tree: Tree, { version, branch, lineage, sessions }: Omit<StateHeader, 'nextInode'>) {
    this.tree = tree;
    this.sessions = new Sessions(sessions);
    this.currentVersion = version;
    this.editVersion = version;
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
    if (outcome.value.paths.every(isBookkeeping)) this.editOperations ??= this.lastOperations();
    else {
      this.editVersion = version;
      this.editOperations = null;
    }
    const row = this.sessions.note(node, session, floor, counter);
    return ok({ kind: 'operation', version, change: outcome.value, nextInode: this.tree.nextInode, session: row });
  }

  lastOperations(): LastOperation[] {
    return this.sessions
      .all()
      .map(({ done, floor, node, session }) => ({ node, session, counter: done.at(-1) ?? floor }));
  }

  /** A position since which only bookkeeping has changed. */
  lastEdit(): Omit<FilesMark, 'digest'> {
    return { version: this.editVersion, operations: this.editOperations ?? this.lastOperations() };
  }

  /** The first position from `from` on in each epoch of this history. */
  positionsSince(from: Version): { readonly version: Version; readonly branch: string }[] {
    return [...this.lineage, { epoch: this.version.epoch, branch: this.branch }]
      .filter(({ epoch }) => epoch >= from.epoch)
      .map(({ branch, epoch }) => ({ version: epoch === from.epoch ? from : { epoch, index: 0 }, branch }));
  }

  /** Closes the present epoch and begins the next one. */
  beginEpoch(epoch: number, branch: string): Pick<StateHeader, 'version' | 'branch' | 'lineage'> {
    const closed: ClosedEpoch = { epoch: this.version.epoch, branch: this.branch, end: this.version.index };
    this.lineage = [...this.lineage, closed].slice(-MAX_LINEAGE_LENGTH);
    this.currentVersion = { epoch, index: 0 };
    this.currentBranch = branch;
    return { version: this.version, branch, lineage: this.lineage };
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
