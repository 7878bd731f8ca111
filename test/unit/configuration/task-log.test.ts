/** Tests the log of tasks: which tasks are recorded, how they are found, and how every node gets them. */
import { appendFileSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import assert from 'node:assert/strict';
import { regularly } from '../../../agent/os/regularly.ts';
import { loginOf } from '../../../agent/os/login.ts';
import { Cancelled, Procedure, UNWATCHED } from '../../../agent/core/procedure.ts';
import type { Rollout } from '../../../agent/core/rollout/record.ts';
import { fileEnded } from '../../../agent/rollout/store.ts';
import { keepTasks, type TaskKeeper } from '../../../agent/rollout/task-log/keep-tasks.ts';
import { taskLog, type TaskLog } from '../../../agent/node/task-log/record-task.ts';
import { appendTo, readTasks, sizeOfTasks } from '../../../agent/os/task-files.ts';
import { latest, matching, type Task } from '../../../agent/core/task-log/task.ts';
import { memoryNode, type MemoryNode } from '../members/memory-node.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringmaster-tasks-'));
after(() => rmSync(folder, { recursive: true }));

const YEAR_2026 = Date.UTC(2026, 11, 24);

interface Host {
  readonly log: TaskLog;
  readonly keeper: TaskKeeper;
  readonly disk: Task[];
  readonly living: Set<string>;
  setClock(nowMs: number): void;
}

/** Makes a host with the tree of `cluster`. */
function host(name: string, cluster: MemoryNode): Host {
  const disk: Task[] = [];
  const living = new Set([name]);
  let now = YEAR_2026;
  const append = (task: Task): void => void disk.push(task);
  const ports = { node: name, process: name, now: () => (now += 1_000), append, read: () => disk, newer: () => 0 };
  return {
    disk,
    living,
    setClock: (nowMs) => void (now = nowMs),
    log: taskLog({ ...ports, login: { user: 'ann', from: '192.0.2.9' } }),
    keeper: keepTasks({
      node: name,
      tree: cluster.ports.tree,
      regularly,
      disk: { size: () => disk.length, read: () => disk, append },
      isLiving: (mark) => living.has(mark),
      now: ports.now,
      log: (_, message) => assert.fail(message),
    }),
  };
}

const restart = { kind: 'restart-engine', title: 'Restart the cluster engine of pve1' };
const summary = (tasks: readonly Task[]): string[] => latest(tasks).map(({ outcome, title }) => `${outcome}: ${title}`);

async function look(...hosts: readonly Host[]): Promise<void> {
  for (const { keeper } of hosts) {
    keeper.treeChanged('');
    await keeper.look();
  }
}

describe('a task', () => {
  const cluster = memoryNode('pve1');

  it('has who did it, from where, its steps and its end', async () => {
    const { disk, keeper, log } = host('pve1', cluster);
    const work = log.record({ ...restart, by: 'ann@laptop' }, UNWATCHED, (watcher) =>
      new Procedure([{ id: 'a', title: 'Stop it', command: null }], watcher).step('a', (say) => say('stopped')),
    );
    assert.deepEqual(summary(disk), ['running: Restart the cluster engine of pve1']);
    await work;
    keeper.close();
    const [task] = log.search({ most: 1 });
    const { by, endedMs, from, node, outcome, startedMs, steps } = task ?? assert.fail('no task');
    assert.deepEqual([by, from, node, outcome], ['ann@laptop', '192.0.2.9', 'pve1', 'done']);
    assert.ok(endedMs !== null && endedMs > startedMs);
    assert.deepEqual(steps, [{ title: 'Stop it', state: 'done', output: ['stopped'] }]);
  });

  it('fails or is cancelled with the reason, and the caller hears of it', async () => {
    const { disk, keeper, log } = host('pve1', cluster);
    keeper.close();
    const failing = log.record(restart, UNWATCHED, () => Promise.reject(new Error('no such unit')));
    await assert.rejects(failing, /no such unit/);
    await assert.rejects(
      log.record(restart, UNWATCHED, () => Promise.reject(new Cancelled())),
      Cancelled,
    );
    const ends = latest(disk).map(({ detail, outcome }) => [outcome, detail]);
    assert.deepEqual(ends, [
      ['cancelled', 'It was canceled.'],
      ['failed', 'no such unit'],
    ]);
  });
});

describe('the log of tasks in a cluster', () => {
  it('ends the departure of a node when that is a host of its own', async () => {
    const { disk, keeper, log } = host('pve1', memoryNode('pve1'));
    for (const name of ['pve1', 'pve10'])
      void log.record(
        { kind: 'remove-node', title: `Remove ${name} from the cluster` },
        UNWATCHED,
        () => new Promise(() => undefined),
      );
    await keeper.look();
    keeper.close();
    assert.deepEqual(summary(disk), ['running: Remove pve10 from the cluster', 'done: Remove pve1 from the cluster']);
  });

  it('is the same on every node, with the past of a host that joins', async () => {
    const cluster = memoryNode('pve1');
    const one = host('pve1', cluster);
    const two = host('pve2', cluster);
    await two.log.record({ kind: 'install-agent', title: 'Install agent 1 on pve2' }, UNWATCHED, async () => undefined);
    await one.log.record(restart, UNWATCHED, async () => undefined);
    await look(one, two, one);
    for (const { disk, keeper } of [one, two]) {
      keeper.close();
      assert.deepEqual(summary(disk).toSorted(), ['done: Install agent 1 on pve2', `done: ${restart.title}`]);
    }
  });

  it('ends a task whose program was killed', async () => {
    const cluster = memoryNode('pve1');
    const one = host('pve1', cluster);
    const two = host('pve2', cluster);
    void one.log.record(restart, UNWATCHED, () => new Promise<void>(() => undefined));
    await look(one, two);
    assert.deepEqual(summary(two.disk), [`running: ${restart.title}`]);
    one.living.clear();
    await look(one, two);
    for (const { disk, keeper } of [one, two]) {
      keeper.close();
      assert.deepEqual(summary(disk), [`broken-off: ${restart.title}`]);
    }
  });

  it('has the new task of a node whose clock was set back, although the tree is full of later ones', async () => {
    const cluster = memoryNode('pve1');
    const one = host('pve1', cluster);
    const two = host('pve2', cluster);
    for (let round = 0; round < 6; round += 1) {
      for (let index = 0; index < 90; index += 1) await one.log.record(restart, UNWATCHED, async () => undefined);
      await look(one);
    }
    one.setClock(Date.UTC(2001, 0));
    await one.log.record({ kind: 'join', title: 'Join' }, UNWATCHED, async () => undefined);
    await look(one, two);
    for (const { keeper } of [one, two]) keeper.close();
    assert.equal(two.disk.length, 500);
    assert.ok(summary(two.disk).includes('done: Join'));
  });

  it('has every rollout, and each node takes it from the record', async () => {
    const cluster = memoryNode('pve1');
    const two = host('pve2', cluster);
    const ended: Rollout = {
      id: 'r1',
      author: 'ann@laptop',
      from: null,
      startedOn: 'pve1',
      startedMs: YEAR_2026,
      change: { kind: 'dissolution', leaving: [] },
      nodes: [1, 2],
      stages: [],
      stage: 0,
      turn: null,
      undo: null,
      outcome: { kind: 'reverted', reason: 'pve2 did not answer', by: 'pve1', atMs: YEAR_2026 + 1 },
    };
    await fileEnded(cluster.ports.tree, ended);
    await look(two);
    two.keeper.close();
    assert.deepEqual(
      two.disk.map(({ detail, outcome }) => [outcome, detail]),
      [['undone', 'pve2 did not answer (pve1)']],
    );
    for (const text of ['undone', 'rolled back']) assert.equal(two.log.search({ text, most: 1 }).length, 1, text);
  });
});

it('tasks are found by all their words, and within a time', () => {
  const base: Omit<Task, 'id' | 'startedMs' | 'title'> = {
    format: 1,
    kind: 'join',
    by: 'ann@laptop',
    from: '192.0.2.9',
    node: 'pve1',
    endedMs: null,
    outcome: 'failed',
    detail: 'no quorum',
  };
  const tasks = latest([
    { ...base, id: 'a', startedMs: 1, title: 'Join with pve2' },
    { ...base, id: 'b', startedMs: 2, title: 'Join with pve3' },
  ]);
  const found = (text: string, time = {}): string =>
    matching(tasks, { text, most: 9, ...time })
      .map(({ id }) => id)
      .join('');
  assert.equal(found('ANN quorum'), 'ba');
  assert.equal(found('ann PVE3'), 'b');
  assert.equal(found('bob'), '');
  assert.equal(found('', { sinceMs: 2 }), 'b');
  assert.equal(found('', { beforeMs: 2 }), 'a');
});

it('a line that a crash has cut short costs that line only', () => {
  const warned: string[] = [];
  const write = appendTo(join(folder, 'cut'), (message) => warned.push(message));
  const task: Task = {
    format: 1,
    id: 'a',
    kind: 'join',
    title: 'Join',
    by: 'ann',
    from: null,
    node: 'pve1',
    startedMs: YEAR_2026,
    endedMs: null,
    outcome: 'running',
    detail: '',
  };
  write(task);
  const [name = ''] = readdirSync(join(folder, 'cut'));
  assert.equal(name, '2026.jsonl');
  appendFileSync(join(folder, 'cut', name), '{"format":1,"id":"b"');
  const size = sizeOfTasks(join(folder, 'cut'));
  write({ ...task, id: 'c' });
  assert.deepEqual(
    readTasks(join(folder, 'cut')).map(({ id }) => id),
    ['a', 'c'],
  );
  assert.ok(sizeOfTasks(join(folder, 'cut')) > size);
  assert.deepEqual(warned, []);
});

describe('the person behind a process', () => {
  const files: Record<string, string> = {
    '/proc/30/status': 'Name:\tpvecm\nPPid:\t20\nUid:\t0\t0\t0\t0\n',
    '/proc/30/environ': 'SUDO_USER=ann\0HOME=/root\0',
    '/proc/30/loginuid': '4294967295',
    '/proc/20/status': 'Name:\tsudo\nPPid:\t10\nUid:\t0\t0\t0\t0\n',
    '/proc/20/environ': 'HOME=/home/ann\0',
    '/proc/10/status': 'Name:\tbash\nPPid:\t1\nUid:\t1000\t1000\t1000\t1000\n',
    '/proc/10/environ': 'SSH_CONNECTION=192.0.2.9 50000 192.0.2.1 22\0',
    '/etc/passwd': 'root:x:0:0:root:/root:/bin/sh\nbob:x:1001:1001::/home/bob:/bin/sh\n',
  };
  const read = (path: string): string => files[path] ?? '';

  it('is the one who logged in, also with sudo, which clears the environment', () => {
    assert.deepEqual(loginOf(30, read), { user: 'ann', from: '192.0.2.9' });
  });
  it('is known by the kernel where it keeps account of logins', () => {
    files['/proc/30/loginuid'] = '1001';
    assert.equal(loginOf(30, read).user, 'bob');
  });
  it('is unknown when the process has ended, which is no error', () => {
    assert.deepEqual(loginOf(99, read), { user: 'unknown', from: null });
  });
});

it('the log of the first release with one is read whole', () => {
  const tasks = readTasks(new URL('../../fixtures/formats/task-log-1', import.meta.url).pathname);
  assert.equal(tasks.length, 7);
  assert.deepEqual(summary(tasks), [
    'done: Join the cluster lab with pve2',
    'done: Add pve2 to corosync.conf',
    'done: Create the cluster lab',
    'done: Install agent 0.1.0-9c1eee81 on pve1',
    'done: Install agent 0.1.0-9c1eee81 on pve2',
  ]);
});

it('a task is found by the outcome label that the log shows', () => {
  const [task = assert.fail()] = readTasks(new URL('../../fixtures/formats/task-log-1', import.meta.url).pathname);
  const tasks = (['done', 'cancelled', 'broken-off'] as const).map((outcome) => ({ ...task, outcome }));
  const find = (text: string): string[] => matching(tasks, { text, most: 3 }).map(({ outcome }) => outcome);
  assert.deepEqual([find('canceled'), find('interrupted')], [['cancelled'], ['broken-off']]);
});
