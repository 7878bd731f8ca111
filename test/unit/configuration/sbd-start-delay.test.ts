/** Tests that a change by the agent which restarts Corosync allows for SBD_DELAY_START. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { confStages } from '../../../agent/changes/edit-conf/apply.ts';
import { checkConf } from '../../../agent/changes/edit-conf/conf-check.ts';
import type { ConfPartPorts } from '../../../agent/changes/edit-conf/conf-ports.ts';
import { askSbdStart } from '../../../agent/changes/edit-conf/sbd-start.ts';
import { sbdSetupOf } from '../../../agent/core/health/observation/fencing.ts';
import { readSbdDetails } from '../../../agent/core/read-host/observation/settings.ts';
import type { TreeAccess } from '../../../agent/node/node.ts';
import { patienceMs, steer, steered, type Progress } from '../../../agent/rollout/decide.ts';
import type { Said } from '../../../agent/rollout/follower.ts';
import type { ApplyMethod } from '../../../agent/core/rollout/kinds/conf-change.ts';
import { loadTimeOf, type ConfRollout, type Rollout } from '../../../agent/core/rollout/record.ts';
import { untilRolledBack } from '../../../agent/rollout/run-rollout.ts';
import { observe } from '../adopted/recorded-cluster.ts';
import { confOf } from '../ha/sbd-cluster.ts';

const NODES = [1, 2, 3];

const rolloutOf = (method: ApplyMethod): ConfRollout => ({
  id: 'r',
  author: 'root@pve1',
  startedOn: 'pve1',
  startedMs: 0,
  change: { kind: 'conf', fromVersion: 1, version: 2, before: confOf(3), after: confOf(3), method, sentences: [] },
  nodes: NODES,
  stages: confStages('corosync', method),
  stage: 0,
  turn: null,
  undo: null,
  outcome: null,
});

function check(rollout: ConfRollout, delayS: number, timeoutS = 300): Promise<Said> {
  const ports = {
    self: { nodeId: 1, name: 'pve1' },
    disk: { readConf: () => null },
    engine: { kind: () => 'corosync', status: () => ({ localNode: 1, links: [], members: [] }) },
    startFault: async () => null,
    qdevice: { prepare: async () => null },
    stack: { list: async () => [], runsDlm: async () => false, readSbdStart: async () => ({ delayS, timeoutS }) },
  };
  const parts = { renaming: { whyNot: () => null }, trial: { stage: () => undefined } };
  return checkConf(ports as unknown as ConfPartPorts, parts as unknown as Parameters<typeof checkConf>[1], rollout);
}

/** The record after `waitedMs`, when the nodes have given these answers to the stage `stage`. */
function advance(rollout: Rollout, stage: number, answers: readonly Said[], waitedMs = 0): Rollout {
  const progress: Progress = {
    now: waitedMs,
    since: 0,
    ring: new Set(NODES),
    answers: new Map(answers.map((said, index) => [index + 1, { id: 'r', stage, ...said }])),
    arrived: new Set(),
    treeConf: null,
    nameOf: String,
    spares: () => true,
  };
  const course = steer(rollout, progress);
  return course === null ? rollout : steered(rollout, course, { by: 'pve1', atMs: 0 });
}

const INSTALLED = NODES.map((): Said => ({ state: 'done', detail: '' }));

async function reachLoad(method: ApplyMethod): Promise<Rollout> {
  const rollout = rolloutOf(method);
  const answers = await Promise.all([0, 200, 30].map((delayS) => check(rollout, delayS)));
  return advance(advance(rollout, 0, answers), 1, INSTALLED);
}

test('a restart waits for the longest delay of any node, and a reload for none', async () => {
  const loading = await reachLoad('whole-restart');
  assert.equal(advance(loading, 1, INSTALLED, 240_000).undo, null);
  assert.ok(patienceMs(loading) > 245_000);
  assert.match(advance(loading, 1, INSTALLED, 250_000).undo?.reason ?? '', /within 245 s/);
  assert.equal(loadTimeOf(await reachLoad('reload')), loadTimeOf(rolloutOf('reload')));
});

test('a restart is refused when systemd would give up the start of sbd', async () => {
  const { detail, state } = await check(rolloutOf('rolling-restart'), 200, 90);
  assert.equal(state, 'failed');
  assert.match(detail, /SBD_DELAY_START is 200 s, but sbd.service times out after 90 s/);
});

test('the command outwaits a rollback in which each node has that delay', async () => {
  const open = { ...(await reachLoad('rolling-restart')), undo: { by: 'pve1', reason: 'it was canceled' } };
  const ended = { ...open, outcome: { kind: 'refused', by: 'pve1', reason: '', atMs: 0 } };
  let now = 0;
  const clock = { now: () => now, monotonic: () => now, sleep: async () => void (now += 10_000) };
  const read = async () => Buffer.from(JSON.stringify(now < 650_000 ? open : ended));
  assert.equal(await untilRolledBack({ clock, tree: { read } as unknown as TreeAccess }, 'r'), 'Nothing was changed.');
});

test('the delay is a time, the msgwait of the disk, or twice the watchdog timeout', async () => {
  // Written by hand after sbd(8) and systemctl(1).
  const outputs: Readonly<Record<string, string>> = {
    sbd: 'Timeout (watchdog) : 15\nTimeout (msgwait)  : 40\n',
    systemctl: '1min 30s\n',
  };
  const read = (settings: string, state = 'sbd-runs\nsbd-enabled') =>
    askSbdStart(async (program) => outputs[program] ?? `${state}\nsbd-file\n${settings}\n`);
  assert.deepEqual(await read('SBD_DELAY_START=no'), { delayS: 0, timeoutS: 90 });
  assert.deepEqual(await read('SBD_DELAY_START=5\nSBD_DELAY_START="2m"', 'sbd-runs'), { delayS: 120, timeoutS: 0 });
  assert.equal((await read('SBD_DELAY_START=yes\nSBD_DEVICE="/dev/a;/dev/b"'))?.delayS, 40);
  assert.equal((await read('SBD_DELAY_START=1\nSBD_WATCHDOG_TIMEOUT=14'))?.delayS, 28);
  assert.equal(await read('SBD_DELAY_START=60', ''), undefined);
});

/** The functions of the rollback timer's script, on a host whose sbd settings are `settings`. */
const runOnNode = (call: string, settings = ''): number =>
  Number(
    execFileSync(
      'sh',
      [
        '-c',
        `. "$0"; cat() { printf '%s\\n' "$SETTINGS"; }; ${call}`,
        join(import.meta.dirname, '../../../electron/host/node-scripts/stack.sh'),
      ],
      {
        env: { ...process.env, SETTINGS: settings },
      },
    ),
  );

test('the agent, the health check and the script on a node read the same delay and the same start timeout', async () => {
  const delays = {
    '90000ms': 90,
    '1500 msec': 1,
    '2m': 120,
    '2min': 120,
    '1.9m': 60,
    '1H': 3600,
    '45s': 45,
    '3000000us': 3,
    '-5': 0,
    '5d': 0,
    off: 0,
    YES: 24,
    '1': 24,
  };
  for (const [value, delayS] of Object.entries(delays)) {
    const settings = `SBD_DELAY_START="${value}"\nSBD_WATCHDOG_TIMEOUT=5\nSBD_OPTS="-1 12"`;
    const sbd = `sbd-runs\nsbd-file\n${settings}\n`;
    const read = [
      (await askSbdStart(async () => sbd))?.delayS,
      sbdSetupOf(observe({ sbd, 'sbd-details': settings }).observation)?.startDelayS,
      runOnNode('sbd_sleep', settings),
    ];
    assert.deepEqual(read, [delayS, delayS, delayS], value);
  }
  for (const [value, timeoutS] of Object.entries({
    '1min 30s': 90,
    '2h 500ms': 7200,
    '1d 1s': 86_401,
    '1.500000s': 1,
    infinity: 0,
  })) {
    const read = [
      readSbdDetails(`start-timeout ${value}`).startTimeoutS ?? 0,
      runOnNode(`to_seconds 'TimeoutStartUSec=${value}'`),
    ];
    assert.deepEqual(read, [timeoutS, timeoutS], value);
  }
});
