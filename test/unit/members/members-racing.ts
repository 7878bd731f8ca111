/**
 * Members of one cluster that run procedures at the same time. Each has its own replica of the tree, and applies the
 * total order at its own pace. Time is virtual, and a seed decides the order of events.
 */
import { modelOf } from '../../../agent/core/conf/read-model.ts';
import { messageOf } from '../../../agent/core/result.ts';
import type { Node } from '../../../agent/node/node.ts';
import { whyNotInTree } from '../../../agent/changes/edit-conf/conf-refusal.ts';
import { isOpen, joiningOf, type Outcome } from '../../../agent/core/rollout/record.ts';
import { changeRecord, readRecord } from '../../../agent/rollout/store.ts';
import { toBase64 } from '../../../agent/node/tree/tree-files.ts';
import { replaceTreeConf } from '../../../agent/node/conf-write.ts';
import type { FileSystemStatus } from '../../../agent/core/pmxcfs/control.ts';
import { CheckedTree } from '../../../agent/pmxcfs/checked-tree.ts';
import { treeCalls } from '../../../agent/pmxcfs/control-server.ts';
import { applyOperation } from '../../../agent/core/tree/apply.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import type { AnyOperation, Errno } from '../../../agent/core/tree/types.ts';
import { memoryNode, type MemoryNode } from './memory-node.ts';
import { randomOf } from '../file-system/replica-group.ts';

const CONF = 'corosync.conf';

export class Schedule {
  now = 1_000_000;
  readonly below: (limit: number) => number;
  private readonly due: { readonly at: number; readonly call: () => void }[] = [];

  constructor(seed: number) {
    this.below = randomOf(seed);
  }
  later(ms: number, call: () => void): void {
    this.due.push({ at: this.now + ms, call });
  }
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.later(ms, resolve));
  }
  /** Advances the time until the promise is settled. */
  async run<T>(work: Promise<T>): Promise<T> {
    let isOver = false;
    const over = (): void => void (isOver = true);
    work.then(over, over);
    for (;;) {
      await new Promise(setImmediate);
      if (isOver) return work;
      const next = this.due.reduce((first, each, at) => (each.at < (this.due[first]?.at ?? Infinity) ? at : first), 0);
      const [event] = this.due.splice(next, 1);
      if (event === undefined) throw new Error('somebody waits for nothing');
      this.now = Math.max(this.now, event.at);
      event.call();
    }
  }
}

/** An operation in the total order, with the answer for its sender. */
interface Delivery {
  readonly operation: AnyOperation;
  readonly by: Member;
  readonly done: (errno: Errno | null) => void;
}

export class Member {
  readonly node: MemoryNode;
  readonly ports: Node;
  readonly tree = new Tree();
  readonly refusals: string[] = [];
  private readonly order: Delivery[];
  private readonly all: readonly Member[];
  private readonly schedule: Schedule;
  private readonly checkedTree: CheckedTree;
  private at = 0;

  constructor(name: string, schedule: Schedule, order: Delivery[], all: readonly Member[]) {
    [this.schedule, this.order, this.all] = [schedule, order, all];
    const node = memoryNode(name);
    this.node = node;
    node.running.engine = true;
    const submit = (operation: AnyOperation, done: (errno: Errno | null) => void): (() => void) => {
      schedule.later(schedule.below(20), () => {
        order.push({ operation, by: this, done });
        for (const member of all) schedule.later(schedule.below(30), () => member.catchUp());
      });
      return () => undefined;
    };
    this.checkedTree = new CheckedTree({
      tree: () => this.tree,
      submit,
      refusesConf: (text, present) => whyNotInTree(text, present, 'totem'),
      confWritten: ({ refusal }) => void (refusal !== null && this.refusals.push(refusal)),
      now: () => schedule.now,
    });
    const status = (): FileSystemStatus => ({
      mode: 'cluster',
      pid: 1,
      mount: { kind: 'none', reason: 'a test' },
      writability: { kind: 'writable' },
      synced: true,
      version: { epoch: 1, index: this.at },
      entries: 0,
      bytes: 0,
      limits: { entries: 9, bytes: 9 },
    });
    const control = treeCalls({
      hostname: name,
      startTimeS: 0,
      tree: () => this.tree,
      status,
      virtual: () => null,
      submit: (operation, done) => this.checkedTree.submit(operation, done),
      submitUnchecked: submit,
    });
    /** The delay of a call and its answer over the socket. */
    const call =
      <Args extends unknown[], T>(of: (...args: Args) => T | Promise<T>) =>
      async (...args: Args): Promise<T> => {
        await schedule.sleep(schedule.below(4));
        return of(...args);
      };
    this.ports = {
      ...node.ports,
      clock: { now: () => schedule.now, monotonic: () => schedule.now, sleep: (ms) => schedule.sleep(ms) },
      tree: {
        status: call(control.status),
        list: call(control.list),
        stat: call(control.stat),
        read: call(control.read),
        write: call(control.write),
        changeIf: call(control.changeIf),
        rename: call(control.rename),
        remove: call(control.remove),
        makeDirectory: call(control.makeDirectory),
      },
    };
  }

  get conf(): string {
    const found = this.tree.find(CONF);
    return found.ok ? Buffer.from(found.value.data).toString() : '';
  }

  /** Applies ordered operations up to a random position, and in the end all of them. */
  catchUp(): void {
    for (let step = this.order[this.at]; step !== undefined; step = this.order[this.at]) {
      this.at += 1;
      const { by, done, operation } = step;
      const stamp = { inode: this.tree.nextInode, mtimeS: 1, writer: 1, version: { epoch: 1, index: this.at } };
      const before = this.conf;
      const outcome = applyOperation(this.tree, operation, stamp);
      if (this.conf !== before) this.schedule.later(this.schedule.below(50), () => this.install());
      if (by === this) done(outcome.ok ? null : outcome.error);
      if (this.schedule.below(3) === 0) return this.schedule.later(this.schedule.below(20), () => this.catchUp());
    }
  }

  /**
   * Carries out joins, and changes that nobody confirms, as the followers of the nodes do. Each new node arrives soon.
   */
  async followJoins(): Promise<void> {
    const { ports, schedule } = this;
    for (; ; await schedule.sleep(schedule.below(50))) {
      const record = await readRecord(ports.tree);
      const { rollout } = record;
      if (!isOpen(rollout) || rollout.change.kind !== 'conf') continue;
      if (joiningOf(rollout).length === 0 && rollout.stages.at(-1)?.name !== 'load') continue;
      const { after, before } = rollout.change;
      const end = async (kind: Outcome['kind'], reason: string): Promise<void> => {
        const read = await readRecord(ports.tree);
        await changeRecord(ports.tree, read, { ...rollout, outcome: { kind, reason, by: '', atMs: 0 } });
      };
      try {
        await replaceTreeConf(ports, before, after, () => undefined, [record.file]);
        await schedule.sleep(schedule.below(500));
        await end('confirmed', 'it joined');
      } catch (error) {
        await end('refused', messageOf(error));
      }
    }
  }

  /** The engine loads the file from the tree. */
  private install(): void {
    this.node.conf = this.conf;
    this.node.runningVersion = modelOf(this.conf).totem.configVersion ?? 0;
    this.node.others = this.all.map((_, index) => index + 1);
  }

  /** `mv corosync.conf.new corosync.conf` through the mount, some time after the file was read. Null: it succeeded. */
  async move(edit: (text: string) => string): Promise<string | null> {
    const text = edit(this.conf);
    await this.schedule.sleep(this.schedule.below(60));
    await this.ports.tree.write('mine', toBase64(text));
    return new Promise((resolve) =>
      this.checkedTree.submit({ kind: 'rename', from: 'mine', to: CONF, noReplace: false }, resolve),
    );
  }
}

/** Three members, pve1 to pve3, that run with this configuration. */
export function members(schedule: Schedule, conf: string): Member[] {
  const order: Delivery[] = [];
  const all: Member[] = [];
  for (const name of ['pve1', 'pve2', 'pve3']) all.push(new Member(name, schedule, order, all));
  const write = { kind: 'write', target: CONF, data: Buffer.from(conf), create: true } as const;
  const [first] = all;
  if (first !== undefined) order.push({ operation: write, by: first, done: () => undefined });
  for (const member of all) {
    member.node.conf = conf;
    member.catchUp();
  }
  void all[0]?.followJoins();
  return all;
}
