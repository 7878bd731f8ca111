/**
 * A simulated machine: its disk, its power, its engine and its replica of the tree. Every change that it makes is counted, so that a
 * fault can be set at each of them.
 */
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import { setConfigVersion } from '../../../agent/core/conf/index.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { listedNodes } from '../../../agent/core/engine/settings.ts';
import type { Follower } from '../../../agent/rollout/follower.ts';
import { isConfirmed } from '../../../agent/rollout/last-good/choose-conf.ts';
import type { LastGood } from '../../../agent/rollout/last-good/keep-last-good.ts';
import type { Rollout, Trial } from '../../../agent/core/rollout/record.ts';
import { lastRollout } from '../../../agent/rollout/store.ts';
import type { ConfRecord } from '../../../agent/node/conf-record.ts';
import type { LeftCluster } from '../../../agent/node/left-cluster/left-cluster.ts';
import type { TreeAccess } from '../../../agent/node/node.ts';
import { applyOperation } from '../../../agent/core/tree/apply.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import type { AnyOperation, Errno } from '../../../agent/core/tree/types.ts';
import type { Schedule } from '../../unit/members/members-racing.ts';
import { statusOf } from './engine-status.ts';
import { finishRollback, type JoinNote } from './joining.ts';
import { chooseStart, keptText, rolloutEndedBy } from './last-good.ts';
import { heardBy } from './leaving.ts';
import { ENGINE_MS, OFF_MS, PROCESS_MS, type Options } from './options.ts';
import { treeAccess } from './tree-access.ts';

class Died extends Error {}

interface Process {
  readonly alive: boolean;
}

/** An operation on the tree, in the order on which the majority has agreed. */
export interface Ordered {
  readonly operation: AnyOperation;
  readonly by: Machine;
  readonly done: (errno: Errno | null) => void;
}

/** The cluster, as far as its machines use it. */
interface MachinesCluster {
  readonly schedule: Schedule;
  readonly options: Options;
  readonly isArmed: boolean;
  readonly nodes: readonly Machine[];
  readonly order: readonly Ordered[];
  sawEnd(text: string): void;
  ringOf(node: Machine): readonly Machine[];
  isQuorate(node: Machine): boolean;
  expectVotes(node: Machine, votes: number): void;
  ringChanged(): void;
  submit(operation: AnyOperation, by: Machine, done: (errno: Errno | null) => void): void;
  /** Starts pmxcfs on a machine, as pmxcfs.ts says. */
  runPmxcfs(machine: Machine, process: Process): (text: string) => void;
}

export class Machine {
  readonly id: number;
  readonly cluster: MachinesCluster;
  /** On its disk. */
  conf: string;
  trial: Trial | null = null;
  staged: { readonly trial: Trial; readonly before: string } | null = null;
  preference: EngineKind;
  keys: { sealing: string | null; accepted: string | null; previous: string | null };
  hostname: string;
  knownConfs: ConfRecord;
  lastGood: LastGood | null = null;
  readonly tree = new Tree();
  applied = 0;
  /** The state of the running machine. */
  isOn = false;
  isCut = false;
  readonly engine: {
    kind: EngineKind;
    text: string;
    keys: readonly string[];
    isUp: boolean;
    starts: number;
    expected: number | null;
    /** A file gives the bundled engine no quorum: a ring with another number of nodes than this does, or the hand of a person. */
    lacking?: number | null;
  };
  /** The note of a node that leaves, on its disk. `own`: it is a host of its own. */
  left: LeftCluster | 'own' | null = null;
  join: JoinNote | null = null;
  follower: Follower | null = null;
  changes = 0;
  readonly log: string[] = [];
  /** Commands that were started on this machine. */
  commands = { alive: true };
  #listed: { readonly text: string; readonly ids: readonly number[] } = { text: '', ids: [] };
  #process: { alive: boolean } = { alive: false };
  /** Tells the simulated process that this machine has written a file into the tree. */
  #wrote: (text: string) => void = () => undefined;

  constructor(cluster: MachinesCluster, id: number) {
    const { conf, engine = 'totem', key = 'old' } = cluster.options;
    this.cluster = cluster;
    this.id = id;
    this.hostname = `n${id}`;
    [this.conf, this.left] = cluster.options.free?.includes(id) === true ? ['', 'own'] : [conf, null];
    this.preference = engine;
    // The cluster was created with an earlier file.
    const first = setConfigVersion(conf, 0);
    this.knownConfs = { proven: [{ text: first, engine, started: true }], refused: null, starts: null };
    this.keys = { sealing: key, accepted: null, previous: null };
    this.engine = { kind: engine, text: conf, keys: [key], isUp: true, starts: 0, expected: null };
  }

  /** Ids of the nodes in the file that its engine runs. */
  get listed(): readonly number[] {
    const { text } = this.engine;
    if (this.#listed.text !== text) this.#listed = { text, ids: listedNodes(text).nodes.map(({ nodeId }) => nodeId) };
    return this.#listed.ids;
  }
  /** The votes that the running file gives to a node, or to all nodes together when none is named. */
  votesOf(node?: number): number {
    const { nodes } = listedNodes(this.engine.text);
    return nodes.reduce((sum, { nodeId, votes }) => sum + (node === undefined || nodeId === node ? votes : 0), 0);
  }
  get isRunning(): boolean {
    return this.isOn && this.engine.isUp;
  }

  boot(): void {
    const { schedule } = this.cluster;
    this.isOn = true;
    finishRollback(this);
    // A trial that ran out while the node was off is over (trial-disk.ts).
    const isOverdue = this.trial?.undone === false && schedule.now >= this.trial.deadlineWallMs;
    if (this.trial !== null && isOverdue && !isConfirmed(this.knownConfs, this.trial.change.after)) {
      this.conf = this.trial.change.before;
      this.preference = this.trial.change.engine?.from ?? this.preference;
    }
    this.startEngine();
    schedule.later(PROCESS_MS, () => this.startProcess());
  }
  powerOff(): void {
    this.isOn = false;
    this.engine.isUp = false;
    this.commands.alive = false;
    this.endProcess();
    this.cluster.ringChanged();
  }
  endProcess(): void {
    this.#process.alive = false;
    this.follower = null;
    this.lastGood = null;
  }

  startEngine(): void {
    this.engine.isUp = false;
    this.engine.starts += 1;
    const { starts } = this.engine;
    this.cluster.ringChanged();
    this.cluster.schedule.later(ENGINE_MS, () => {
      void heardBy(this).then(({ removal }) => {
        if (!this.isOn || starts !== this.engine.starts || this.left !== null) return;
        if (removal !== null) {
          const { clusterName, by } = removal;
          this.left = { state: 'removed', clusterName, by, atMs: 0, isDissolution: false };
          return;
        }
        chooseStart(this);
        Object.assign(this.engine, {
          isUp: true,
          kind: this.preference,
          text: this.conf,
          expected: null,
          lacking: null,
        });
        this.loadKeys();
        this.cluster.ringChanged();
      });
    });
  }
  reloadConf(): void {
    const isLacking = this.engine.kind === 'totem' && !this.cluster.isQuorate(this);
    const lacking = isLacking ? this.cluster.ringOf(this).length : null;
    Object.assign(this.engine, { text: this.conf, expected: null, lacking });
  }
  stopEngine(): void {
    this.engine.isUp = false;
    this.engine.starts += 1;
    this.cluster.ringChanged();
  }

  loadKeys(): void {
    this.engine.keys = Object.values(this.keys).filter((key) => key !== null);
  }

  /** Applies what the majority has ordered. */
  catchUp(): void {
    if (!this.isOn || !this.cluster.isQuorate(this)) return;
    for (let step = this.cluster.order[this.applied]; step !== undefined; step = this.cluster.order[this.applied]) {
      this.applied += 1;
      const stamp = { inode: this.tree.nextInode, mtimeS: 1, writer: 1, version: { epoch: 1, index: this.applied } };
      const outcome = applyOperation(this.tree, step.operation, stamp);
      const ended = outcome.ok ? rolloutEndedBy(step.operation) : null;
      if (ended !== null) this.cluster.sawEnd(keptText(ended) ?? this.cluster.options.conf);
      if (step.by === this) step.done(outcome.ok ? null : outcome.error);
    }
    this.follower?.look();
  }
  /** Writes the file into the tree, as `mv` to /etc/pve/corosync.conf does on this machine. */
  async moveToTree(text: string): Promise<void> {
    await this.access().write('corosync.conf', Buffer.from(text).toString('base64'));
    this.#wrote(text);
    this.follower?.look();
  }
  treeConf(): string | null {
    const found = this.tree.find('corosync.conf');
    return found.ok ? Buffer.from(found.value.data).toString() : null;
  }

  /** Counts a change, and has the fault happen that is set at it. */
  counted<T>(process: Process, change: () => T): T {
    const { fault, schedule } = { ...this.cluster.options, schedule: this.cluster.schedule };
    if (!process.alive) throw new Died();
    const isDue = fault?.node === this.id && fault.at === this.changes && this.cluster.isArmed;
    this.changes += 1;
    if (!isDue) return change();
    const victim = this.cluster.nodes.find(({ id }) => id === fault.victim);
    if (victim !== undefined) {
      victim.powerOff();
      schedule.later(OFF_MS[fault.kind], () => victim.boot());
      return change();
    }
    // Nobody is there any more to hear how it ended.
    if (fault.after) Promise.resolve(change()).catch(() => undefined);
    const offMs = OFF_MS[fault.kind];
    if (fault.kind === 'network cut') {
      this.isCut = true;
      schedule.later(0, () => this.cluster.ringChanged());
      schedule.later(offMs, () => {
        this.isCut = false;
        this.cluster.ringChanged();
      });
      if (!fault.after) return change();
      throw new Error('the answer was lost');
    }
    if (fault.kind === 'pmxcfs restarts' || fault.kind === 'pmxcfs is down') {
      this.endProcess();
      schedule.later(offMs, () => this.startProcess());
    } else {
      this.isOn = false;
      this.endProcess();
      schedule.later(0, () => this.powerOff());
      schedule.later(offMs, () => this.boot());
    }
    throw new Died();
  }

  /** The tree as a process of this machine uses it. `count`: its writes count as changes, at which a fault may happen. */
  access(process: Process = { alive: true }, count = false): TreeAccess {
    return treeAccess(this, process, count);
  }

  startProcess(): void {
    if (!this.isOn || this.#process.alive || this.left === 'own') return;
    this.#process = { alive: true };
    this.#wrote = this.cluster.runPmxcfs(this, this.#process);
  }

  status(): EngineStatus {
    return statusOf(this, new Set(this.cluster.ringOf(this)), this.cluster.isQuorate(this));
  }

  record(): Promise<Rollout | null> {
    return lastRollout(this.access());
  }
}
