/** Deliberate defects of the replica. Each replaces one piece of source text, and an invariant must catch it. */
import type { Mutation } from '../../defects/mutant.ts';
import type { ReplicaInvariant } from '../checkers.ts';

export interface ReplicaDefect extends Mutation {
  /** The mistake of the mutated code. */
  readonly name: string;
  readonly caughtBy: ReplicaInvariant;
  readonly nodes: number;
  /** The defect shows only with rules that let less than a majority go on. */
  readonly rules?: true;
}

const core = (file: string): string => `agent/replica/${file}.ts`;

export const defects: readonly ReplicaDefect[] = [
  {
    name: 'a half that the engine counts as quorate needs a majority of all votes to write',
    file: 'agent/quorum/tree-votes.ts',
    find: 'Math.min(here, majorityOf(expected))',
    replace: 'majorityOf(expected)',
    caughtBy: 'quorate-writes',
    nodes: 2,
    rules: true,
  },
  {
    name: 'one disk of a half is enough',
    file: 'agent/quorum/tree-votes.ts',
    find: 'Math.min(here, majorityOf(expected))',
    replace: '1',
    caughtBy: 'stored-by-majority',
    nodes: 4,
    rules: true,
  },
  {
    name: 'one disk is enough',
    file: core('acknowledgements'),
    find: 'index > highest && isMajority(this.votesFrom(index, members, quorum), total, quorum)',
    replace: 'index > highest',
    caughtBy: 'stored-by-majority',
    nodes: 3,
  },
  {
    name: 'operations count as stored when they are applied',
    file: core('view-replication'),
    find: 'const index = this.acks.majorityIndex(this.view.members, this.quorum);',
    replace: 'const { index } = nodeState.replicated.version;',
    caughtBy: 'stored-by-majority',
    nodes: 3,
  },
  {
    name: 'an operation is acknowledged before it is on disk',
    file: core('view-replication'),
    find: "this.port.store(done.value, { kind: 'ack', version }, isPrompt || sender === config.self);",
    replace:
      "this.port.store(done.value, { kind: 'nothing' }); this.ownAcks.stored(version.index); this.acknowledge();",
    caughtBy: 'stored-by-majority',
    nodes: 3,
  },
  {
    name: 'a direct ack names what is applied, not what is on disk',
    file: core('view-replication'),
    find: 'const index = this.ownAcks.storedIndex;',
    replace: 'const { index } = this.port.nodeState.replicated.version;',
    caughtBy: 'stored-by-majority',
    nodes: 3,
  },
  {
    name: 'the conditions of an operation are not checked',
    file: 'agent/tree/apply.ts',
    find: 'operation.conditions.every(',
    replace: '[].every(',
    caughtBy: 'one-successor',
    nodes: 3,
  },
  {
    name: 'the least advanced state wins',
    file: core('agreement'),
    find: 'compareProgress(state, best.state) > 0',
    replace: 'compareProgress(state, best.state) < 0',
    caughtBy: 'acknowledged-kept',
    nodes: 3,
  },
  {
    name: 'an operation with an unknown outcome is answered as done',
    file: core('submissions'),
    find: 'if (state.contains(self, session, submission.counter)) {',
    replace: "if (submission.progress.kind === 'unknown' || state.contains(self, session, submission.counter)) {",
    caughtBy: 'stored-by-majority',
    nodes: 3,
  },
  {
    name: 'an adopted state is not stored',
    file: core('replicated-state'),
    find: "record: { kind: 'adopt', put,",
    replace: "record: { kind: 'adopt', put: [],",
    caughtBy: 'acknowledged-kept',
    nodes: 3,
  },
  {
    name: 'a new view counts as quorate',
    file: core('view-replication'),
    find: 'new Agreement(ring, members);\n    this.quorum = quorum;',
    replace: 'new Agreement(ring, members);\n    this.quorum = { ...quorum, quorate: true, needed: 1 };',
    caughtBy: 'quorum-only',
    nodes: 3,
  },
  {
    name: 'an operation with an unknown outcome is answered as refused',
    file: core('submissions'),
    find: "submission.progress.kind === 'queued' ? 'EACCES' : 'EIO'",
    replace: "'EACCES'",
    caughtBy: 'refused-not-done',
    nodes: 3,
  },
  {
    name: 'a new view reuses the epoch of the previous one',
    file: core('agreement'),
    find: 'epoch: highest + 1',
    replace: 'epoch: Math.max(1, state.version.epoch)',
    caughtBy: 'one-order',
    nodes: 3,
  },
  {
    name: 'members that are behind keep their own state',
    file: core('replicated-state'),
    find: 'this.current = state;',
    replace: '',
    caughtBy: 'replicas-identical',
    nodes: 3,
  },
  {
    name: 'the last record of a commit counts as stored only with the next commit',
    file: core('acknowledgements'),
    find: 'each.ticket > ticket',
    replace: 'each.ticket >= ticket',
    caughtBy: 'quorate-writes',
    nodes: 3,
  },
  {
    name: 'operations submitted before the view are never sent',
    file: core('submissions'),
    find: "submission.progress = { kind: 'queued' };\n        submission.deadline = Infinity;",
    replace: 'submission.deadline = Infinity;',
    caughtBy: 'everybody-answered',
    nodes: 3,
  },
  {
    name: 'operations delivered during a state transfer are dropped',
    file: core('view-replication'),
    find: 'for (const { sender, message } of buffered) this.apply(replicated, sender, message);',
    replace: 'void buffered;',
    caughtBy: 'replicas-identical',
    nodes: 3,
  },
  {
    name: 'a member that is behind applies operations to its old state',
    file: core('view-replication'),
    find: 'if (this.stateReceiver !== null) {\n      if (this.stateReceiver.buffer(sender, message)) return;',
    replace:
      'if (this.stateReceiver !== null && this.stateReceiver.state !== null) {\n      if (this.stateReceiver.buffer(sender, message)) return;',
    caughtBy: 'replicas-identical',
    nodes: 3,
  },
  {
    name: 'the leader sends its present state, not the one from which the epoch began',
    file: core('state-transfer'),
    find: 'this.snapshot = { nodes: [...state.tree.all()], header: state.header() };',
    replace:
      'this.snapshot = { get nodes() { return [...state.tree.all()]; }, get header() { return state.header(); } };',
    caughtBy: 'replicas-identical',
    nodes: 3,
  },
  {
    name: 'members that are behind keep entries that the leader does not have',
    file: core('state-transfer'),
    find: 'if (!present.has(inode)) removed.add(inode);',
    replace: 'void inode;',
    caughtBy: 'replicas-identical',
    nodes: 3,
  },
  {
    name: 'queued operations are never sent',
    file: core('view-replication'),
    find: 'if (submission !== undefined) this.sendQueued();',
    replace: '',
    caughtBy: 'everybody-answered',
    nodes: 3,
  },
  {
    name: 'each replica uses its own clock for mtimes',
    file: core('replicated-state'),
    find: 'inode: this.tree.nextInode, mtimeS,',
    replace: 'inode: this.tree.nextInode, mtimeS: mtimeS + Math.floor(Math.random() * 9),',
    caughtBy: 'replicas-identical',
    nodes: 3,
  },
  {
    name: 'mkdir of an existing lock succeeds',
    file: 'agent/tree/apply.ts',
    find: "if (at.value.node !== undefined || isReserved(at.value.names)) return err('EEXIST');",
    replace: 'if (at.value.node !== undefined) return ok(NOTHING);',
    caughtBy: 'one-winner',
    nodes: 3,
  },
];
