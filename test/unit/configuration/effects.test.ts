/** Tests that commands and calls are in the log of tasks, and that changes wait for each other. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setImmediate as tick } from 'node:timers/promises';
import { Command } from 'commander';
import { applyEffects, COMMAND_EFFECTS } from '../../../agent/cli/command-effects.ts';
import { fullName } from '../../../agent/cli/manual/add-help.ts';
import { allPrograms } from '../../../agent/cli/manual/programs.ts';
import type { Node } from '../../../agent/node/node.ts';
import { beginStandby } from '../../../agent/node/standby.ts';
import { taskLog } from '../../../agent/node/task-log/record-task.ts';
import type { Task } from '../../../agent/core/task-log/task.ts';
import { UNWATCHED } from '../../../agent/core/procedure.ts';
import { ClusterLock, EXPIRES_MS } from '../../../agent/rollout/cluster-lock.ts';
import { RECORD_FILE, type Rollout, type Stage } from '../../../agent/core/rollout/record.ts';
import { beginRollout } from '../../../agent/rollout/store.ts';
import { asNextRollout, withClusterLock } from '../../../agent/rollout/wait-turn.ts';
import type { AgentApi } from '../../../agent/rpc/api.ts';
import { withCallEffects } from '../../../agent/rpc/call-effects.ts';
import { memoryNode } from '../members/memory-node.ts';

/** A node whose clock goes on only when the test lets time pass. */
function slowNode() {
  const memory = memoryNode('pve1');
  const lines: Task[] = [];
  const said: string[] = [];
  let now = 0;
  const sleep: Node['clock']['sleep'] = async (ms, signal) => {
    for (const end = now + ms; now < end && signal?.aborted !== true;) await tick();
  };
  const tasks = taskLog({
    node: 'pve1',
    login: { user: 'ann', from: null },
    process: null,
    now: () => ++now,
    append: (task) => void lines.push(task),
    read: () => lines,
    newer: () => 0,
  });
  const node: Node = { ...memory.ports, tasks, clock: { now: () => now, monotonic: () => now, sleep } };
  return {
    memory,
    node,
    said,
    waiting: { signal: UNWATCHED.signal, say: (line: string) => void said.push(line), withinMs: 100_000 },
    log: () => tasks.search({ most: 9 }).map(({ by, outcome, title }) => `${outcome}, ${by}: ${title}`),
    put: (rollout: Rollout) => memory.tree?.set(RECORD_FILE, JSON.stringify(rollout)),
    pass: async (ms: number) => {
      for (const end = now + ms; now < end; now += 250) await tick();
    },
  };
}

const open = (id: string, name: Stage['name'] = 'load'): Rollout => ({
  id,
  author: 'bob@pve2',
  startedOn: 'pve2',
  startedMs: 0,
  change: { kind: 'firewall', files: [] },
  nodes: [1],
  stages: [{ name, withinMs: 1 }],
  stage: 0,
  turn: null,
  undo: null,
  outcome: null,
});
const ended = (id: string): Rollout => ({ ...open(id), outcome: { kind: 'confirmed', reason: '', by: '', atMs: 0 } });

describe('the log of tasks', () => {
  test('every command of pvecm, pvesm and pvesh declares its effect', () => {
    const leaves = (command: Command): string[] => {
      const below = command
        .createHelp()
        .visibleCommands(command)
        .filter((one) => one.name() !== 'help');
      return below.length === 0 ? [fullName(command)] : below.flatMap(leaves);
    };
    const programs = allPrograms().filter((one) => ['pvecm', 'pvesm', 'pvesh'].includes(one.name()));
    assert.deepEqual(programs.flatMap(leaves).sort(), Object.keys(COMMAND_EFFECTS).sort());
  });

  test('has a command once, also one that fails, and nothing of a host without an agent', async () => {
    const { log, memory, node } = slowNode();
    const program = new Command('pvecm');
    applyEffects(program, node, UNWATCHED.signal);
    const ha = program.command('ha');
    ha.command('status').action(() => undefined);
    ha.command('pause').action(() => Promise.reject(new Error('no Pacemaker')));
    ha.command('prefer <name> <node>').action(() => undefined);
    const run = (line: string): Promise<unknown> => program.parseAsync(line.split(' '), { from: 'user' });
    await run('ha status');
    await assert.rejects(run('ha pause'), /no Pacemaker/);
    await run('ha prefer 100 pve2');
    assert.equal(memory.tree?.has('ringmaster/lock.json'), false);
    memory.tree = null;
    await run('ha prefer 101 pve2');
    assert.deepEqual(log(), [
      'done, ann@pve1: Set the HA rule: prefer pve2 for 100',
      'failed, ann@pve1: Pause HA: turn maintenance mode on',
    ]);
  });

  test('has a standby of the app once, and a refused write as a failure', async () => {
    const { log, memory, node } = slowNode();
    memory.conf = 'nodelist {\n node {\n name: pve1\n nodeid: 1\n }\n}\n';
    const store = (): Promise<void> => beginStandby(node.tree, 1, 'eve@laptop', 0);
    const refused = { kind: 'refused', errno: 'EACCES' } as const;
    const calls = { standbyHa: () => store().then(() => ''), markStandby: store, writeFile: async () => refused };
    const api = withCallEffects(node, calls as unknown as AgentApi);
    const request = { node: 'pve1', isStandby: true, author: 'eve@laptop' };
    await api.standbyHa(request);
    await api.markStandby(request);
    assert.deepEqual(await api.writeFile('priv/token', 'c2VjcmV0', null), refused);
    assert.deepEqual(log(), ['failed, ann@pve1: Write /etc/pve/priv/token', 'done, eve@laptop: Put pve1 into standby']);
  });
});

describe('a rollout', () => {
  test('waits for an open one, says for what, and plans anew when it is overtaken', async () => {
    const { node, pass, put, said, waiting } = slowNode();
    put(open('a'));
    let plans = 0;
    const done = asNextRollout(node, waiting, async () => {
      if (++plans === 1) put(open('b'));
      await beginRollout(node.tree, open('own'));
    });
    for (const [index, id] of ['a', 'b'].entries()) {
      await pass(70_000);
      assert.equal(plans, index);
      put(ended(id));
    }
    await Promise.all([done, pass(1_000)]);
    assert.equal(plans, 2);
    assert.equal(
      said[0],
      'Waiting for another change to finish (timeout: 100 s): bob@pve2 is changing the firewall on pve2.',
    );
  });

  test('is planned anew when another one has begun and ended since its plan', async () => {
    const { node, put, waiting } = slowNode();
    let plans = 0;
    await asNextRollout(node, waiting, async () => {
      if (++plans === 1) put(ended('a'));
      await beginRollout(node.tree, open('own'));
    });
    assert.equal(plans, 2);
  });

  test('is not repeated after its own rollout, or when nobody else has changed anything', async () => {
    const { node, put, waiting } = slowNode();
    put(ended('a'));
    for (const begins of [false, true]) {
      let runs = 0;
      const failing = asNextRollout(node, waiting, async () => {
        runs++;
        if (begins) await beginRollout(node.tree, open('own'));
        throw new Error('it fails');
      });
      await assert.rejects(failing, /it fails/);
      assert.equal(runs, 1);
    }
  });

  test('waits within its bound, and only briefly for a trial that a person must confirm', async () => {
    for (const [stage, ms, refusal] of [
      ['load', 101_000, /did not finish within 100 s: bob@pve2/],
      ['confirm', 4_000, /run "pvecm firewall confirm"/],
    ] as const) {
      const { node, pass, put, waiting } = slowNode();
      put(open('a', stage));
      const second = asNextRollout(node, waiting, () => beginRollout(node.tree, open('own')));
      await Promise.all([assert.rejects(second, refusal), pass(ms)]);
    }
  });
});

describe('the lock of the cluster', () => {
  const asked = { what: 'pvecm ha add', author: 'ann@pve1' };

  test('has one holder at a time, however long it works', async () => {
    const { node, pass, said, waiting } = slowNode();
    const order: string[] = [];
    const work = async (): Promise<void> => {
      order.push('begin');
      await node.clock.sleep(2 * EXPIRES_MS);
      order.push('end');
    };
    const both = [1, 2].map(() => withClusterLock(node, { ...waiting, ...asked }, work));
    await Promise.all([...both, pass(4 * EXPIRES_MS + 5_000)]);
    assert.deepEqual(order, ['begin', 'end', 'begin', 'end']);
    assert.match(said.join('\n'), /^Waiting .*: ann@pve1 is running "pvecm ha add" on pve1\.$/);
  });

  test('expires when its holder was killed', async () => {
    const { node, pass, waiting } = slowNode();
    const killed = {
      ...node,
      hostname: node.hostname,
      clock: { ...node.clock, sleep: () => new Promise<void>(() => undefined) },
    };
    assert.ok(await new ClusterLock(killed).take(asked.what, asked.author));
    const next = withClusterLock(node, { ...waiting, ...asked }, async () => node.clock.monotonic());
    const [atMs] = await Promise.all([next, pass(EXPIRES_MS + 2_000)]);
    assert.ok(atMs >= EXPIRES_MS, `${atMs} ms`);
  });
});
