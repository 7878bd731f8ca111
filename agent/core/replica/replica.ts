/**
 * One node's replica of the tree as a state machine: `step(input, now)` returns the effects to carry out, in order. It
 * uses no clock, disk or socket.
 *
 * Operations are multicast. Once the members of a view have agreed on a state (agreement.ts), every member applies them
 * at their position in the total order, and acknowledges those that it has on disk. The submitting node answers its
 * caller when a majority has acknowledged. Every quorate view contains a member of that majority, and the most advanced
 * state wins, so that no answered write is lost. Only a forced quorum or the administrator's choice overrides that (choose-leader.ts).
 *
 * Messages carry the tag and the round of their view and are ignored elsewhere. When a view ends before the outcome of an
 * operation is known, the submitting node looks it up in the next agreed state, and sends it again if it is missing.
 *
 * The confirmed index: when a ring breaks, an engine may deliver last messages after a gap (Totem, section 5.3; Corosync
 * does it too). Other members never receive these messages, or receive them at another index, and nobody can have
 * acknowledged one in its own view. So the history is certain up to the last ack of another member with the same history
 * (HistoryMarks). What comes after this index counts less when a leader is chosen. Up to this index a member also counts
 * its own disk without sending itself an ack: in a 3-node cluster one ack answers a write. A member that tells a sender directly
 * that it has stored an operation counts its own history as certain too.
 */
import { err, ok, type Result } from '../result.ts';
import type { NodeId } from '../totem/ids.ts';
import { decodeOperation, encodeOperation } from '../tree/codec.ts';
import type { Tree } from '../tree/tree.ts';
import { canBeReused, LIMITS, type AnyOperation, type Errno, type Version } from '../tree/types.ts';
import { PendingStores, type WhenStored } from './acknowledgements.ts';
import { MAX_REPORTED_FILES, type CopyReport } from './copy-report.ts';
import { listFiles } from './files-digest.ts';
import { decodeMessage, type ReplicaMessage } from './messages.ts';
import { NodeState } from './node-state.ts';
import type { StateHeader } from './replicated-state.ts';
import { Submissions } from './submissions.ts';
import type {
  Quorum,
  ReplicaConfig,
  ReplicaEffect,
  ReplicaInput,
  ReplicaStatus,
  ReplicaWritability,
  StoreRecord,
} from './types.ts';
import { ViewReplication } from './view-replication.ts';

/** Defaults of ReplicaConfig. */
const OUTCOME_TIMEOUT_MS = 3000;
const AGREEMENT_TIMEOUT_MS = 30_000;
const NO_BYTES = new Uint8Array();

export class Replica {
  private readonly config: ReplicaConfig;
  private readonly nodeState: NodeState;
  private readonly submissions: Submissions;
  private readonly pendingStores = new PendingStores();
  /** Null in local mode, and without a connection to the engine. */
  private view: ViewReplication | null = null;
  /** How many views this process has seen. */
  private views = 0;
  private unreached: ReadonlySet<NodeId> = new Set();
  private now = 0;
  private effects: ReplicaEffect[] = [];
  private lastStatus: ReplicaStatus;

  private constructor(config: ReplicaConfig, nodeState: NodeState) {
    this.config = config;
    this.nodeState = nodeState;
    this.submissions = new Submissions(config, (effect) => this.effects.push(effect));
    this.lastStatus = this.status();
  }

  /** Fails with the reason if the stored image is damaged. */
  static open(config: ReplicaConfig): Result<Replica, string> {
    const nodeState = NodeState.load(config.image, config);
    // Sessions must ascend (provenance.ts), also after the clock was set back.
    const last = config.image.sessions.find(({ node }) => node === config.self)?.session ?? -1;
    const session = Math.max(config.session, last + 1);
    return nodeState.ok ? ok(new Replica({ ...config, session }, nodeState.value)) : nodeState;
  }

  /** Read-only. The effect `replaced` means that this is another object. */
  get tree(): Tree {
    return this.nodeState.replicated.tree;
  }
  get header(): StateHeader {
    return this.nodeState.replicated.header();
  }
  get version(): Version {
    return this.nodeState.replicated.version;
  }

  status(): ReplicaStatus {
    const isLocal = this.config.mode === 'local';
    const synced = isLocal || this.view?.synced === true;
    const accepting = isLocal || this.view?.accepting === true;
    const kept = isLocal || this.view?.kept === true;
    return { writability: this.writability(synced, accepting), accepting, synced, kept, version: this.version };
  }

  /** Equal on all members that are in sync. */
  digest(): Uint8Array {
    return this.nodeState.replicated.digest(this.config.hash);
  }

  /** What this node would tell the members of the next view, and its files. */
  report(): CopyReport {
    const { confirmed, mayHaveLostWrites, provenance, version } = this.nodeState.summary();
    const files = this.tree.entries > MAX_REPORTED_FILES ? null : listFiles(this.tree, this.config.hash);
    return { version, confirmed, mayHaveLostWrites, provenance, files };
  }

  /** The members whose disks a write of this node waits for; null while this node is not in sync. */
  awaitedMembers(): readonly NodeId[] | null {
    return this.view?.synced === true ? this.view.awaitedMembers() : null;
  }

  /** When `step({kind: 'timer'})` is due, in the unit of `now`; Infinity for never. */
  deadline(): number {
    return Math.min(this.submissions.deadline(), this.view?.deadline() ?? Infinity);
  }

  /** `now`: milliseconds of a monotonic clock. */
  step(input: ReplicaInput, now: number): ReplicaEffect[] {
    this.now = now;
    this.effects = [];
    this.handle(input);
    this.reportStatus();
    return this.effects;
  }

  private handle(input: ReplicaInput): void {
    switch (input.kind) {
      case 'view':
        return this.onView(input);
      case 'quorum':
        return this.onQuorum(input.quorum);
      case 'deliver':
        if (input.isRemainder) this.view?.ringEnded();
        return this.receive(input.payload, (view, message) => view.deliver(input.sender, message));
      case 'direct':
        return this.receive(input.payload, (view, message) => view.direct(input.sender, message));
      case 'unreached':
        return this.onUnreached(input.members);
      case 'submit':
        return this.onSubmit(input.id, input.operation, input.mtimeS);
      case 'withdraw':
        return this.submissions.withdraw(input.id);
      case 'prefer':
        this.store(this.nodeState.prefer(input.choice), { kind: 'answer', id: input.id });
        return this.view?.announceAgain();
      case 'compare':
        return this.view?.compare();
      case 'stored':
        return this.onStored(input.ticket);
      case 'disconnected':
        this.leaveView();
        this.unreached = new Set();
        return this.submissions.refuseQueued();
      case 'timer':
        this.view?.timer();
        return this.submissions.answerOverdue(this.now);
    }
  }

  // --- effects ---

  private store(record: StoreRecord, then: WhenStored, urgent = true): void {
    this.effects.push({ kind: 'store', ticket: this.pendingStores.add(then), record, urgent });
  }

  private writability(synced: boolean, accepting: boolean): ReplicaWritability {
    if (synced && accepting) return { kind: 'writable' };
    const reason = this.view?.whyReadOnly() ?? 'This node is not connected to the cluster.';
    return { kind: 'read-only', reason };
  }

  private reportStatus(): void {
    const { view, lastStatus } = this;
    const isWritable = view !== null && view.synced && view.accepting;
    // Mostly nothing has changed: then no new status is made only to compare it.
    if (isWritable && lastStatus.writability.kind === 'writable' && view.kept === lastStatus.kept)
      if (this.version.epoch === lastStatus.version.epoch) return;
    const status = this.status();
    if (isSameStatus(status, this.lastStatus)) return;
    this.lastStatus = status;
    this.effects.push({ kind: 'status', status });
  }

  // --- views and quorum ---

  private get quorate(): boolean {
    return this.view?.quorate === true;
  }
  private outcomeDeadline(): number {
    return this.now + (this.config.outcomeTimeoutMs ?? OUTCOME_TIMEOUT_MS);
  }
  private agreementDeadline(): number {
    return this.now + (this.config.agreementTimeoutMs ?? AGREEMENT_TIMEOUT_MS);
  }

  private onView(input: Extract<ReplicaInput, { kind: 'view' }>): void {
    const { config, nodeState, submissions } = this;
    this.leaveView();
    this.view = new ViewReplication(input, {
      config,
      nodeState,
      submissions,
      effect: (effect) => this.effects.push(effect),
      store: (record, then, urgent) => this.store(record, then, urgent),
      now: () => this.now,
      isUnreached: (member) => this.unreached.has(member),
      agreementDeadline: () => this.agreementDeadline(),
    });
    this.views += 1;
    if (!this.quorate) submissions.refuseQueued();
    else submissions.waitUntil(this.agreementDeadline());
    this.view.sayHello(this.views);
  }

  private onUnreached(members: readonly NodeId[]): void {
    const lost = members.filter((member) => !this.unreached.has(member));
    this.unreached = new Set(members);
    this.view?.pathsLost(lost);
  }

  private leaveView(): void {
    this.view = null;
    this.submissions.viewEnded(this.outcomeDeadline());
  }

  private onQuorum(quorum: Quorum): void {
    const before = this.quorate;
    this.view?.setQuorum(quorum);
    if (!before && this.quorate) this.submissions.waitUntil(this.agreementDeadline());
    if (!before || this.quorate) return;
    this.submissions.refuseQueued();
    this.submissions.waitAtMostUntil(this.outcomeDeadline());
  }

  /** Ignores malformed bytes, and everything without a view. */
  private receive(payload: Uint8Array, take: (view: ViewReplication, message: ReplicaMessage) => void): void {
    const message = this.view === null ? null : decodeMessage(payload);
    if (this.view !== null && message !== null) take(this.view, message);
  }

  private onStored(ticket: number): void {
    const all = this.pendingStores.stored(ticket);
    for (const then of all)
      if (then.kind === 'answer') this.effects.push({ kind: 'answer', id: then.id, result: ok(null) });
    this.view?.stored(all);
  }

  // --- operations ---

  private onSubmit(id: number, operation: AnyOperation, mtimeS: number): void {
    const refuse = (errno: Errno): void => {
      this.effects.push({ kind: 'answer', id, result: err(errno) });
    };
    const change = operation.kind === 'conditional' ? operation.operation : operation;
    if ('data' in change && change.data.length > LIMITS.file) return refuse('EFBIG');
    const seconds = Math.floor(mtimeS);
    if (this.config.mode === 'local') return this.applyLocally(id, operation, seconds);
    if (this.view?.accepting !== true) return refuse('EACCES');
    const bytes = encodeOperation(operation);
    // Never send an operation that the other members could not decode.
    if (!decodeOperation(bytes).ok) return refuse('EINVAL');
    const inode = 'target' in change && typeof change.target === 'number' ? change.target : null;
    const file = inode !== null && canBeReused(inode) ? { inode, path: this.tree.pathOf(inode) } : null;
    if (file?.path === null) return refuse('ENOENT');
    this.submissions.add(id, bytes, seconds, this.agreementDeadline(), file);
    this.view.sendQueued();
  }

  private applyLocally(id: number, operation: AnyOperation, mtimeS: number): void {
    const { self: node, session } = this.config;
    const submission = this.submissions.add(id, NO_BYTES, mtimeS, Infinity);
    const { counter } = submission;
    const done = this.nodeState.applyLocally({ node, session, counter, floor: counter, mtimeS, operation });
    if (!done.ok) return this.submissions.answer(submission, done.error);
    this.submissions.remove(submission);
    for (const record of done.value) {
      const isOperation = record.kind === 'operation';
      this.store(record, isOperation ? { kind: 'answer', id } : { kind: 'nothing' });
      if (isOperation) this.effects.push({ kind: 'changed', change: record.change, writer: node });
    }
  }
}

/** Every operation changes the version's index, so only the epoch is compared. */
function isSameStatus(left: ReplicaStatus, right: ReplicaStatus): boolean {
  const now = left.writability;
  const before = right.writability;
  return (
    left.accepting === right.accepting &&
    left.synced === right.synced &&
    left.kept === right.kept &&
    left.version.epoch === right.version.epoch &&
    (now.kind === 'writable' ? before.kind === 'writable' : before.kind !== 'writable' && now.reason === before.reason)
  );
}
