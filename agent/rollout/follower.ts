/**
 * Runs inside pmxcfs on every node: reads the record of the last rollout, carries out the step that `nextStep` returns,
 * and writes the result into the tree for the other nodes. No command has to keep running for a rollout to finish or to
 * be rolled back.
 */
import type { EngineStatus } from '../core/engine/engine.ts';
import { IDLE_POLL_MS, type Idle } from '../os/idle.ts';
import type { ExpectedFile } from '../core/pmxcfs/control.ts';
import type { Clock } from '../core/procedure.ts';
import { messageOf } from '../core/result.ts';
import type { TreeAccess } from '../node/node.ts';
import type { JoinAnswer, JoinCall } from '../node/peers/join-calls.ts';
import { TREE_CONF } from '../node/conf-write.ts';
import { readOrNull } from '../node/tree/tree-files.ts';
import { errnoOf } from '../core/tree/file-calls.ts';
import { nextStep, REPLACED, steer, steered, type Course, type NextStep, type SeenRollout } from './decide.ts';
import { arrivedIn, LONGEST_START_MS } from './joining.ts';
import {
  isOpen,
  joiningOf,
  titleOf,
  type NodeAnswer,
  type NodeFacts,
  type Rollout,
  type Stage,
  type Trial,
} from '../core/rollout/record.ts';
import { allFacts, changeRecord, readRecord, writeFacts, type RecordRead } from './store.ts';

/**
 * The lowest node in the ring takes the record on. When it does not, because its pmxcfs is down, the next one does after this
 * time, and so on. Milliseconds.
 */
const SUCCESSION_MS = 2_000;
/** How often a node looks while something is under way, and while nothing is. Milliseconds. */
const BUSY_MS = 200;
const REST_MS = 2_000;
/** `lookSoon` waits so long for each node beyond the first few. */
const SOON_MS = { steering: 1, following: 25 };
const FEW_NODES = 5;

export type Said = Pick<NodeAnswer, 'state' | 'detail' | 'cause' | 'warnings' | 'startDelayMs'>;

/** The present state, as this node sees it. */
export interface Look extends SeenRollout {
  /** The facts that each node has written about itself, by node id. */
  readonly facts: ReadonlyMap<number, NodeFacts>;
  /** Ids of all nodes of corosync.conf. */
  readonly configured: readonly number[];
  readonly treeWritable: boolean;
}

/**
 * Carries out one kind of change on a node. Every step can be repeated, because a process that was killed starts the step
 * again.
 */
export interface Part {
  /** Returns null while the stage is not finished; it is then called again. `forMs`: time since the first call. */
  carryOut(rollout: Rollout, stage: Stage, forMs: number): Promise<Said | null>;
  /** Restores what this node ran before the rollout. Resolves to a sentence. */
  rollBack(why: string, treeWritable: boolean): Promise<string>;
  /**
   * Prepares the tree before the record becomes `next`. Only the steering node calls this. Resolves to the
   * files that must still be like that when the record is written.
   */
  beforeRecord(record: RecordRead, next: Rollout): Promise<readonly ExpectedFile[]>;
  /** Called while no rollout is open. Returns true to be called again soon. */
  rest(look: Look): Promise<boolean>;
  facts(): Partial<NodeFacts> | Promise<Partial<NodeFacts>>;
  /** Called when the record has changed, also that of another kind: a node's own deadline is set again. */
  recordChanged?(rollout: Rollout): void;
}

/** A change that a node rolls back by its own clock. */
export interface PartOnTrial extends Part {
  readonly trial: Trial | null;
  readonly deadline: number | null;
  endTrial(kept: boolean): Promise<void>;
  /** Follows what a node with quorum has said, unless a file is on trial here. */
  heed(): Promise<void>;
}

export interface FollowerPorts {
  readonly self: { readonly nodeId: number; readonly name: string };
  /** Version of the agent. */
  readonly agent: string;
  /** The addresses of its interfaces with their prefixes. */
  interfaces(): readonly string[];
  /** The address at which it serves metrics, if it does. */
  metrics?(): string | undefined;
  readonly tree: TreeAccess;
  readonly clock: Clock;
  readonly idle: Pick<Idle, 'isIdle' | 'wake'>;
  /** Milliseconds of a clock that never goes back. */
  monotonic(): number;
  status(): EngineStatus;
  /** This node's part in each kind of rollout. */
  readonly parts: Readonly<Record<Rollout['change']['kind'], Part>> & { readonly conf: PartOnTrial };
  /** Called before this node tells the others what it runs. */
  beforeFacts(): void;
  /** This node leaves the cluster. Called again until it has. */
  leave(rollout: Rollout): Promise<void>;
  /** Looks after the records of removed nodes. Called while no rollout is open. True to be called again soon. */
  tidy(look: Look): Promise<boolean>;
  log(severity: 'info' | 'notice' | 'warning' | 'error', message: string): void;
}

export class Follower {
  readonly #ports: FollowerPorts;
  #record = { key: '', since: 0 };
  #stage = { key: '', since: 0 };
  /** Since when the record could go on and does not. */
  #dueSince: number | null = null;
  #answer: NodeAnswer | undefined;
  /** The record at the last look. */
  #rollout: Rollout | null = null;
  /** The nodes of this join called first and last at these times. */
  #calls: { readonly id: string; readonly first: number; readonly last: number } | null = null;
  #told = '';
  #said = '';
  #waking = new AbortController();
  #again = true;
  #closed = false;
  #soonMs = 0;
  #isLookPlanned = false;
  readonly #ended: Promise<void>;

  constructor(ports: FollowerPorts) {
    this.#ports = ports;
    this.#ended = this.#follow();
  }

  /** Looks now, or once more when it is just looking. */
  look(): void {
    this.#again = true;
    this.#waking.abort();
  }

  /**
   * Looks after a time that grows with the cluster, for news of a single node. A look reads the facts of all N nodes, so a look of every
   * node at each answer would cost N³. The node that takes the record on waits less, because all others wait for it.
   */
  lookSoon(): void {
    if (this.#soonMs === 0) return this.look();
    if (this.#isLookPlanned) return;
    this.#isLookPlanned = true;
    void this.#ports.clock.sleep(this.#soonMs).then(() => {
      this.#isLookPlanned = false;
      this.look();
    });
  }

  /** Answers a node that joins. Null when this node knows of no such join. */
  answerCall({ isStarting, nodeId }: JoinCall): JoinAnswer | null {
    const rollout = this.#rollout;
    if (rollout === null || !joiningOf(rollout).some((one) => one.nodeId === nodeId)) return null;
    const own = this.#answer?.id === rollout.id && this.#answer.state === 'back' ? this.#answer.detail : null;
    const rolledBack = rollout.outcome?.kind === 'confirmed' ? null : (rollout.undo?.reason ?? own);
    if (rolledBack === null && isStarting) {
      const now = this.#ports.monotonic();
      const first = this.#calls?.id === rollout.id ? this.#calls.first : now;
      if (now - first <= LONGEST_START_MS) this.#calls = { id: rollout.id, first, last: now };
    }
    return { rolledBack };
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.look();
    await this.#ended;
  }

  async #follow(): Promise<void> {
    while (!this.#closed) {
      this.#again = false;
      let isBusy = true;
      try {
        isBusy = await this.#step();
      } catch (error) {
        // The tree became read-only since this look began.
        if (errnoOf(error) !== 'EACCES') this.#say(messageOf(error));
      }
      const { idle, clock } = this.#ports;
      if (isBusy) idle.wake();
      const restMs = idle.isIdle ? IDLE_POLL_MS : REST_MS;
      this.#waking = new AbortController();
      if (!this.#again) await clock.sleep(isBusy ? Math.max(BUSY_MS, this.#soonMs) : restMs, this.#waking.signal);
    }
  }

  /** One look and what follows from it. True while something is under way. */
  async #step(): Promise<boolean> {
    const { parts } = this.#ports;
    const { conf } = parts;
    await conf.heed();
    const look = await this.#see();
    const step = nextStep(look);
    let isWaiting = false;
    switch (step.kind) {
      case 'wait':
        break;
      case 'rest':
        // All look: a key may have to be forgotten while a file is waited for.
        for (const part of Object.values(parts)) if (await part.rest(look)) isWaiting = true;
        if (await this.#ports.tidy(look)) isWaiting = true;
        break;
      case 'steer':
        await this.#steer(step.rollout, step.course);
        break;
      case 'carry-out':
        await this.#carryOut(step.rollout, step.stage);
        break;
      case 'undo':
        await this.#rollBack(look, step);
        break;
      case 'leave':
        // Without quorum the record may be an old one: the others may have decided otherwise since.
        if (look.treeWritable) await this.#ports.leave(step.rollout);
        break;
      case 'end-trial':
        await conf.endTrial(step.kept);
        break;
    }
    if (look.treeWritable) await this.#tell();
    return isWaiting || conf.trial !== null || isOpen(look.rollout);
  }

  async #see(): Promise<Look> {
    const { monotonic, parts, self, status, tree } = this.#ports;
    const { conf } = parts;
    const now = monotonic();
    const { members, quorum } = status();
    const treeStatus = await tree.status();
    const rollout = treeStatus === null ? null : (await readRecord(tree)).rollout;
    this.#rollout = rollout;
    const key = JSON.stringify([rollout?.id, rollout?.stage, rollout?.turn, rollout?.undo, rollout?.outcome]);
    if (key !== this.#record.key) {
      this.#record = { key, since: now };
      this.#dueSince = null;
      if (rollout !== null) for (const part of Object.values(parts)) part.recordChanged?.(rollout);
    }
    const treeConf = treeStatus === null ? null : await readOrNull(tree, TREE_CONF);
    const facts = treeStatus === null ? new Map<number, NodeFacts>() : await allFacts(tree);
    // An answer that an earlier process has written stays valid.
    this.#answer ??= facts.get(self.nodeId)?.answer;
    const answers = new Map<number, NodeAnswer>();
    for (const { nodeId, answer } of facts.values())
      if (answer?.id === rollout?.id && answer) answers.set(nodeId, answer);
    if (this.#answer !== undefined && this.#answer.id === rollout?.id) answers.set(self.nodeId, this.#answer);
    const votes = (node: number): number => members.find(({ nodeId }) => nodeId === node)?.votes ?? 0;
    const ring = new Set<number>(members.filter(({ state }) => state === 'member').map(({ nodeId }) => nodeId));
    const progress = {
      ring,
      arrived: arrivedIn(rollout, ring, facts),
      self: self.nodeId,
      rollout,
      now,
      since: this.#record.since,
      calledAt: this.#calls?.id === rollout?.id ? this.#calls?.last : undefined,
      facts,
      answers,
      trial: conf.trial,
      deadline: conf.deadline,
      treeConf,
      treeWritable: treeStatus?.writability.kind === 'writable' && treeStatus.mode === 'cluster',
      configured: members.map(({ nodeId }) => nodeId),
      nameOf: (node: number) => members.find(({ nodeId }) => nodeId === node)?.name ?? `node ${node}`,
      spares: (node: number) => !quorum.quorate || quorum.totalVotes - votes(node) >= quorum.quorum,
    };
    if (!isOpen(rollout) || steer(rollout, progress) === null) this.#dueSince = null;
    else this.#dueSince ??= now;
    const rank = [...progress.ring].filter((node) => node < self.nodeId).length;
    this.#soonMs = Math.max(0, ring.size - FEW_NODES) * (rank === 0 ? SOON_MS.steering : SOON_MS.following);
    const isLate = this.#dueSince !== null && now - this.#dueSince >= rank * SUCCESSION_MS;
    return { ...progress, steers: progress.treeWritable && (rank === 0 || isLate) };
  }

  #partOf({ change }: Rollout): Part {
    return this.#ports.parts[change.kind];
  }

  async #steer(rollout: Rollout, course: Course): Promise<void> {
    const { clock, log, self, tree } = this.#ports;
    const record = await readRecord(tree);
    // Another node was quicker.
    if (JSON.stringify(record.rollout) !== JSON.stringify(rollout)) return;
    const next = steered(rollout, course, { by: self.name, atMs: clock.now() });
    const held = await this.#partOf(rollout).beforeRecord(record, next);
    if (await changeRecord(tree, record, next, held)) {
      if (next.undo !== null && rollout.undo === null)
        log('warning', `${titleOf(next)} is being rolled back on every node: ${next.undo.reason}`);
      this.#again = true;
    } else if (held.length > 0 && JSON.stringify((await readRecord(tree)).rollout) === JSON.stringify(rollout)) {
      const undo = { kind: 'undo', by: null, reason: REPLACED } as const;
      await changeRecord(tree, record, steered(rollout, undo, { by: self.name, atMs: 0 }));
    }
  }

  async #carryOut(rollout: Rollout, stage: Stage): Promise<void> {
    const { monotonic } = this.#ports;
    const key = `${rollout.id} ${rollout.stage}`;
    if (key !== this.#stage.key) this.#stage = { key, since: monotonic() };
    const said = await this.#partOf(rollout).carryOut(rollout, stage, monotonic() - this.#stage.since);
    if (said !== null) this.#answer = { id: rollout.id, stage: rollout.stage, ...said };
  }

  async #rollBack({ rollout, treeWritable }: Look, { cause, why }: Extract<NextStep, { kind: 'undo' }>): Promise<void> {
    const { conf } = this.#ports.parts;
    const part = rollout === null || conf.trial !== null ? conf : this.#partOf(rollout);
    // The trial of an earlier rollout may still be here: its end is no answer to the present one.
    const isOfAnother = conf.trial !== null && conf.trial.id !== rollout?.id;
    const said = await part.rollBack(why, treeWritable);
    if (!isOpen(rollout) || isOfAnother) return;
    // Where the record does not ask for it, the others learn why from this answer.
    this.#answer = {
      id: rollout.id,
      stage: rollout.stage,
      state: 'back',
      ...(rollout.undo === null ? { detail: why, ...(cause && { cause }) } : { detail: said }),
    };
  }

  async #tell(): Promise<void> {
    const { agent, interfaces, metrics, parts, self, tree } = this.#ports;
    const told = await Promise.all(Object.values(parts).map((part) => part.facts()));
    const own: Partial<NodeFacts> = Object.assign({}, ...told, { interfaces: [...interfaces()], metrics: metrics?.() });
    const facts: NodeFacts = {
      disk: null,
      running: null,
      ...own,
      ...self,
      agent,
      ...(this.#answer === undefined ? {} : { answer: this.#answer }),
    };
    const text = JSON.stringify(facts);
    if (text === this.#told) return;
    this.#ports.beforeFacts();
    await writeFacts(tree, facts);
    this.#told = text;
  }

  /** Logs a repeated message only once. */
  #say(message: string): void {
    if (message !== this.#said) this.#ports.log('warning', `cluster-wide changes cannot be tracked: ${message}`);
    this.#said = message;
  }
}
