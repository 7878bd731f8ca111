/** Tests the edge of a rolling update or reboot: its stored record, its leader, the changes that it holds off, and the order to reboot. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { setImmediate as tick } from 'node:timers/promises';
import { Command } from 'commander';
import { writableConf } from '../../../agent/changes/edit-conf/writable-conf.ts';
import { readLease, watchRun, writeLease } from '../../../agent/changes/rolling/leadership.ts';
import { addRollingCommands } from '../../../agent/cli/rolling/pvecm-rolling.ts';
import type { EngineStatus, MemberStatus } from '../../../agent/core/engine/engine.ts';
import { guestsToStart } from '../../../agent/guests/service/start-at-boot.ts';
import { readRun } from '../../../agent/node/rolling-run.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';
import { isRebootOrdered, orderReboot, whyNoReboot } from '../../../agent/os/reboot.ts';
import { runProgram } from '../../../agent/os/run-program.ts';
import { UNWATCHED } from '../../../agent/core/procedure.ts';
import { ok } from '../../../agent/core/result.ts';
import { ledgerOf } from '../../../agent/core/rolling/ledger.ts';
import { RUN_FILE, taskOfRun } from '../../../agent/core/rolling/run-task.ts';
import type { Run } from '../../../agent/core/rolling/run.ts';
import { actByShell, askByShell, type Shells } from '../../../agent/core/rolling/scripts.ts';
import { readStoredRun, storedText } from '../../../agent/core/rolling/stored.ts';
import { restWords, runText, stateWords } from '../../../agent/core/rolling/words.ts';
import type { Rollout } from '../../../agent/core/rollout/record.ts';
import { beginRollout, changeUnderWay } from '../../../agent/rollout/store.ts';
import { withClusterLock } from '../../../agent/rollout/wait-turn.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { whyNoLeader } from '../../../electron/host/rolling/node-led.ts';
import { inventedSnapshot } from '../../e2e/invented-clusters.ts';
import { memoryNode } from '../members/memory-node.ts';

/** The first program with this format has written it, in a simulated cluster whose node has not come back. */
const STORED = readFileSync(join(import.meta.dirname, '../../fixtures/formats/rolling-1/rolling.json'), 'utf8');
const read = readStoredRun(STORED);
const PAUSED = read.ok ? read.value : assert.fail(read.error);
const UNDER_WAY: Run = { ...PAUSED, pause: null };

function nodeWith(run: Run) {
  const node = memoryNode('pve1');
  node.tree?.set(RUN_FILE, storedText(run));
  return node;
}

test('a run that has lost quorum says which nodes it waits for', () => {
  const viewWith = (off: number[]) => inventedSnapshot([{ name: 'prod', nodes: 3, off }]).clusters[0] ?? assert.fail();
  assert.equal(whyNoLeader(viewWith([3])), null);
  assert.match(whyNoLeader(viewWith([2, 3])) ?? '', /no quorum while pve2 and pve3 are offline/);
});

describe('the record', () => {
  test('of format 1 is read whole', () => {
    assert.deepEqual(JSON.parse(storedText(PAUSED)), JSON.parse(STORED));
    assert.match(runText(PAUSED), /pve1 +is paused\n.*pve2 +waits\nMaintenance is paused\. pve1 is not in the ring\./);
    assert.deepEqual([taskOfRun(PAUSED).kind, taskOfRun(PAUSED).outcome], ['rolling-update', 'running']);
  });

  test('is refused with its way out when it is newer or damaged', async () => {
    const { ports, tree } = memoryNode('pve1');
    tree?.set(RUN_FILE, '{"format":2}');
    assert.match((await readRun(ports.tree)).fault ?? '', /has format 2, but this agent supports format 1/);
    tree?.set(RUN_FILE, STORED.slice(0, 100));
    assert.match((await readRun(ports.tree)).fault ?? '', /rolling\.json is damaged/);
  });

  test('holds other changes off while it cannot be read, unless it has ended', async () => {
    const { ports, tree } = memoryNode('pve1');
    const held = (text: string): Promise<string | null> => (tree?.set(RUN_FILE, text), changeUnderWay(ports.tree));
    assert.match(
      (await held(STORED.slice(0, 100))) ?? '',
      /^A rolling update or reboot may be in progress.*is damaged/,
    );
    assert.match((await held('{"format":2,"outcome":null}')) ?? '', /has format 2/);
    assert.equal(await held('{"format":2,"outcome":{"kind":"done"}}'), null);
  });

  test('keeps a guest off at the boot of the node in turn', async () => {
    const toStart = (run: Run): Promise<number[]> => {
      const { ports, tree } = nodeWith(run);
      for (const vmid of [101, 102]) tree?.set(`nodes/pve1/qemu-server/${vmid}.conf`, 'onboot: 1\n');
      return guestsToStart({ node: 'pve1', tree: ports.tree });
    };
    assert.deepEqual(await toStart(PAUSED), [102]);
    assert.deepEqual(await toStart({ ...PAUSED, outcome: { kind: 'aborted', atMs: 1 } }), [101, 102]);
  });
});

test('status --follow ends with an error when the record is cut off', async () => {
  const { ports, tree } = nodeWith(UNDER_WAY);
  const sleep = async (): Promise<void> => void tree?.set(RUN_FILE, STORED.slice(0, 100));
  const program = new Command();
  addRollingCommands(program, {
    node: { ...ports, clock: { ...ports.clock, sleep } },
    clusterStatus: async () => ({}) as EngineStatus,
    look: () => assert.fail('it needs no findings'),
    watcher: () => UNWATCHED,
    exitCode: 0,
    [Symbol.asyncDispose]: async () => undefined,
  });
  const follow = () => program.parseAsync(['rolling', 'status', '--follow', '--json'], { from: 'user' });
  await assert.rejects(follow(), /rolling\.json is damaged/, 'while it follows');
  await assert.rejects(follow(), /rolling\.json is damaged/, 'at its start');
});

test('a run holds other changes off, unless it is paused', async () => {
  const rollout: Rollout = {
    id: 'r1',
    author: 'bob@pve2',
    startedOn: 'pve2',
    startedMs: 0,
    change: { kind: 'firewall', files: [] },
    nodes: [1],
    stages: [{ name: 'load', withinMs: 1 }],
    stage: 0,
    turn: null,
    undo: null,
    outcome: null,
  };
  const waiting = {
    author: 'bob',
    what: 'pvecm upgrade',
    say: () => undefined,
    signal: UNWATCHED.signal,
    withinMs: 1000,
  };
  const held = nodeWith(UNDER_WAY);
  const free = nodeWith(PAUSED).ports;
  const words = /ann@pve1 is running a rolling update/;
  assert.match((await changeUnderWay(held.ports.tree)) ?? '', words);
  await assert.rejects(beginRollout(held.ports.tree, rollout), words);
  await assert.rejects(
    withClusterLock(held.ports, waiting, async () => undefined),
    words,
  );
  held.conf = 'nodelist {\n node {\n name: pve1\n nodeid: 1\n ring0_addr: 10.0.0.1\n }\n}\n';
  for (const service of ['engine', 'pmxcfs'] as const) await held.ports.services.start(service);
  await assert.rejects(writableConf(held.ports, UNWATCHED.signal, waiting.say), words);
  assert.equal(await changeUnderWay(free.tree), null);
  await withClusterLock(free, waiting, async () => undefined);
  await beginRollout(free.tree, rollout);
});

test('a node leads when the leader has left the ring or stopped renewing, and starts its process again', async () => {
  const { tree } = nodeWith(UNDER_WAY).ports;
  const world = { nowMs: 0, starts: 0, other: 'member' as MemberStatus['state'], look: (): void => undefined };
  const member = () => ({ name: 'pve2', nodeId: nodeId(2), votes: 1, addresses: [], local: false, state: world.other });
  const ports = { name: 'pve1', tree, log: () => undefined, monotonic: () => world.nowMs };
  const regularly = (_ms: number, look: () => void) => ((world.look = look), () => undefined);
  watchRun({ ...ports, regularly, status: () => ({ members: [member()] }) }, async () => void (world.starts += 1));
  const renew = async () => writeLease(tree, await readLease(tree, PAUSED.id), PAUSED.id, 'pve2', `7 ${world.nowMs}`);
  const leaderAfter = async (ms: number) => {
    world.nowMs += ms;
    world.look();
    await tick();
    return [(await readLease(tree, PAUSED.id)).leader, world.starts];
  };
  for (let renewals = 0; renewals < 3; renewals++) {
    await renew();
    assert.deepEqual(await leaderAfter(20_000), ['pve2', 0]);
  }
  assert.deepEqual(await leaderAfter(30_000), ['pve1', 1]);
  assert.deepEqual(await leaderAfter(2_000), ['pve1', 2]);
  await renew();
  world.other = 'absent';
  assert.deepEqual(await leaderAfter(2_000), ['pve1', 3]);
});

test('a run says that its coordinator keeps failing', async () => {
  const { tree } = nodeWith(UNDER_WAY).ports;
  const world = { look: (): void => undefined };
  const regularly = (_ms: number, look: () => void) => ((world.look = look), () => undefined);
  const ports = { name: 'pve1', tree, log: () => undefined, monotonic: () => 0, regularly };
  watchRun({ ...ports, status: () => ({ members: [] }) }, () => Promise.reject(new Error('it has crashed')));
  const states: string[] = [];
  for (let looks = 0; looks < 3; looks++) {
    world.look();
    await tick();
    states.push(stateWords((await readRun(tree)).run ?? assert.fail()));
  }
  assert.doesNotMatch(states[1] ?? '', /coordinator/);
  assert.match(states[2] ?? '', /^Waiting: The coordinator keeps failing on pve1: it has crashed\./);
});

test('a run that ends without a guest that ran before is not complete', () => {
  const notes = ['VM 100 is not running on pve1.'];
  const ended: Run = { ...UNDER_WAY, notes, outcome: { kind: 'done', atMs: 1 } };
  const run = { ...ended, ledger: { ...ledgerOf(ended), lost: ['guest:100'] } };
  assert.equal(stateWords(ended), 'Maintenance is done.');
  assert.match(stateWords(run), /not complete.*start them/);
  assert.match(restWords(run), /is not complete\. VM 100 is not running/);
});

describe('a node with a root of its own', () => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-rolling-'));
  after(() => rmSync(root, { recursive: true, force: true }));
  const env = { RINGMASTER_ROOT: root };
  const layout = nodeLayout(env);

  test('reboots only by its own program, and once', async () => {
    assert.match(whyNoReboot(layout) ?? '', /neither systemd nor the program/);
    await assert.rejects(orderReboot(layout), /neither systemd/);
    for (const folder of [layout.run, join(root, 'etc/ringmaster')]) mkdirSync(folder, { recursive: true });
    const put = (script: string): void =>
      writeFileSync(join(root, 'etc/ringmaster/reboot'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    put('echo inhibited >&2; exit 1');
    await assert.rejects(orderReboot(layout), /inhibited/);
    assert.equal(isRebootOrdered(layout), false);
    put(`echo ordered >> '${root}/orders'`);
    await orderReboot(layout);
    await assert.rejects(orderReboot(layout));
    assert.deepEqual([isRebootOrdered(layout), readFileSync(join(root, 'orders'), 'utf8')], [true, 'ordered\n']);
  });

  test('starts its coordinator although that may not raise its priority', async () => {
    const [leader, layouts] = ['cli/rolling/rolling-leader.ts', 'os/layout.ts'].map((path) =>
      JSON.stringify(join(import.meta.dirname, '../../../agent', path)),
    );
    const code = `const { run } = await import(${leader}), { nodeLayout } = await import(${layouts});
      console.log(await run([], nodeLayout(process.env)).catch((error) => error.message), os.getPriority())`;
    const unprivileged = process.getuid?.() === 0 ? ['setpriv', '--bounding-set', '-sys_nice'] : [];
    const args = ['-n', '5', ...unprivileged, process.execPath, '--input-type=module', '-e', code];
    const stdout = await runProgram('nice', args, { env });
    assert.match(stdout, /not in a cluster.* [1-9]\d*$/m, 'it gets as far as the cluster, which this node lacks');
  });

  const shells: Shells = {
    nodes: ['pve1'],
    isProxmox: false,
    run: (_node, script) => runProgram('sh', ['-c', script], { env }),
  };

  test('is updated by hand, and refuses to start an update', async () => {
    const software = await askByShell(shells, { kind: 'software', node: 'pve1' });
    assert.match(JSON.stringify(software), /"byHand":"This node does not use apt/);
    await assert.rejects(actByShell(shells, { kind: 'update', node: 'pve1', id: 'run-1' }, PAUSED), /does not use apt/);
  });

  test('tells how its update has ended', async () => {
    const state = () => askByShell(shells, { kind: 'update', node: 'pve1', id: 'run-2' });
    assert.deepEqual(await state(), ok({ state: 'not-begun', reason: null, lines: 0 }));
    const folder = join(root, 'var/lib/ringmaster-updates/run-2');
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'begun'), 'an-earlier-boot 7\n');
    assert.match(JSON.stringify(await state()), /rebooted in the middle.*"state":"failed"/);
    writeFileSync(join(folder, 'ended'), '0\n');
    assert.deepEqual(await state(), ok({ state: 'done', reason: null, lines: 0 }));
  });
});
