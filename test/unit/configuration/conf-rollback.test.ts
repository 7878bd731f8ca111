/** Tests which services a node stops and starts when it rolls back a corosync.conf. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfLoading } from '../../../agent/changes/edit-conf/conf-load.ts';
import type { ConfPartPorts } from '../../../agent/changes/edit-conf/conf-ports.ts';
import type { ConfTrial } from '../../../agent/changes/edit-conf/conf-trial.ts';
import { readBaseline, storeBaseline } from '../../../agent/changes/edit-conf/health/baseline-file.ts';
import type { TreeAccess } from '../../../agent/node/node.ts';
import { LIMITS } from '../../../agent/core/tree/types.ts';
import { EngineDown, type EngineStatus } from '../../../agent/core/engine/engine.ts';
import { parseUnits } from '../../../agent/os/cluster-services.ts';
import type { ApplyMethod } from '../../../agent/core/rollout/kinds/conf-change.ts';
import { newRollout } from '../../../agent/rollout/run-rollout.ts';

const conf = (version: number, token: number): string => `totem {\n config_version: ${version}\n token: ${token}\n}\n`;
const BEFORE = conf(1, 3000);
const AFTER = conf(2, 30_000);

interface Situation {
  readonly method: ApplyMethod;
  /** Each reload throws this, until the second `reloadsAtS`. */
  readonly reloadError?: Error;
  readonly reloadsAtS?: number;
  readonly cannotStart?: readonly string[];
  /** This node is the DC, and Pacemaker runs on another node until this second. */
  readonly othersStopAtS?: number;
  /** Pacemaker has just started, and has an idle DC from this second on. */
  readonly idleAtS?: number;
}

/** Returns what the node did to its disk and its services. */
async function rollBack({
  cannotStart = [],
  idleAtS = 0,
  method,
  othersStopAtS = 0,
  reloadError,
  reloadsAtS = Infinity,
}: Situation): Promise<string[]> {
  const steps: string[] = [];
  let now = 0;
  let configVersion = 2;
  let onDisk = AFTER;
  const ports = {
    monotonic: () => now,
    clock: { sleep: async (ms: number) => void (now += ms) },
    log: () => undefined,
    disk: {
      readConf: () => AFTER,
      putBack: (text: string) => {
        onDisk = text;
        steps.push('old file');
      },
      writeConf: (text: string) => void (onDisk = text),
    },
    qdevice: { follow: async () => undefined },
    startFault: async (text: string) => (cannotStart.includes(text) ? { reason: 'broken', line: null } : null),
    stack: {
      list: async () => ['pacemaker', 'corosync-qdevice'].map((name) => ({ name, running: true })),
      isDcOfOthers: async () => now < othersStopAtS * 1000,
      hasIdleDc: async () => now >= idleAtS * 1000,
      stop: async (name: string) =>
        steps.push(`stop ${name}${othersStopAtS + idleAtS > 0 ? ` at ${now / 1000} s` : ''}`),
      start: async (name: string) => steps.push(`start ${name}`),
    },
    engine: {
      kind: () => 'corosync',
      status: () => ({ configVersion, members: [], quorum: { quorate: true }, state: { kind: 'operational' } }),
      reload: async () => {
        if (reloadError !== undefined && now < reloadsAtS * 1000) throw reloadError;
        configVersion = 1;
      },
      readBack: async () => (configVersion === 1 ? [] : ['another file runs']),
      restart: async () =>
        steps.push(`restart corosync ${onDisk.includes('config_version') ? 'with' : 'without'} a version`),
    },
  };
  const present = { loaded: true, change: { before: BEFORE, after: AFTER, method } };
  const trial = { present, note: (change: object) => Object.assign(present, change) };
  await new ConfLoading(ports as unknown as ConfPartPorts, trial as unknown as ConfTrial).rollBack('test', false);
  assert.equal(onDisk, steps.length === 0 ? AFTER : BEFORE);
  if (reloadError === undefined && steps.length > 1) assert.equal(configVersion, 1);
  return steps;
}

const RESTART = ['stop pacemaker', 'stop qdevice', 'restart corosync without a version', 'start qdevice'];

test('the stack restarts in the order of pcs, and Pacemaker waits for the others after a restart of all nodes', async () => {
  assert.deepEqual(await rollBack({ method: 'rolling-restart' }), ['old file', ...RESTART, 'start pacemaker']);
  assert.deepEqual(await rollBack({ method: 'whole-restart' }), ['old file', ...RESTART]);
});

test('in a restart of all nodes the DC stops Pacemaker last, but does not wait for ever', async () => {
  const stopOf = async (situation: Situation): Promise<string | undefined> => (await rollBack(situation))[1];
  assert.equal(await stopOf({ method: 'whole-restart', othersStopAtS: 4 }), 'stop pacemaker at 4 s');
  assert.equal(await stopOf({ method: 'whole-restart', othersStopAtS: Infinity }), 'stop pacemaker at 15 s');
  assert.equal(await stopOf({ method: 'rolling-restart', othersStopAtS: 4 }), 'stop pacemaker at 0 s');
});

test('a Pacemaker that has just started is stopped when its DC is idle, or has had the time for that', async () => {
  assert.equal((await rollBack({ method: 'whole-restart', idleAtS: 21 }))[1], 'stop pacemaker at 21 s');
  assert.equal((await rollBack({ method: 'rolling-restart', idleAtS: Infinity }))[1], 'stop pacemaker at 30 s');
});

test('the rollback of a reload restarts no working engine, and outwaits a long token timeout', async () => {
  assert.deepEqual(await rollBack({ method: 'reload', reloadError: new Error('refused') }), ['old file']);
  const busy = new EngineDown('too busy');
  assert.deepEqual(await rollBack({ method: 'reload', reloadError: busy, reloadsAtS: 66 }), ['old file']);
  assert.deepEqual(await rollBack({ method: 'reload', reloadError: busy }), [
    'old file',
    ...RESTART,
    'start pacemaker',
  ]);
});

test('no engine is stopped that could not start again, and no broken file replaces one that works', async () => {
  assert.deepEqual(await rollBack({ method: 'whole-restart', cannotStart: [BEFORE, AFTER] }), ['old file']);
  assert.deepEqual(await rollBack({ method: 'whole-restart', cannotStart: [BEFORE] }), []);
});

test('the time to load a file grows with the token timeout', () => {
  const loadMs = (after: string): number | undefined =>
    newRollout({
      node: { hostname: 'n1', clock: { now: () => 0, monotonic: () => 0, sleep: async () => undefined } },
      status: { engine: 'corosync', members: [] } as unknown as EngineStatus,
      author: 'root@n1',
      change: { kind: 'conf', fromVersion: 1, version: 2, before: BEFORE, after, method: 'reload', sentences: [] },
      stages: [{ name: 'load', withinMs: 12_000 }],
    }).stages[0]?.withinMs;
  assert.equal(loadMs(conf(2, 3100)), 12_000);
  assert.ok((loadMs(AFTER) ?? 0) > 30_000 + 36_000);
});

test('a masked unit that still runs is told from one that is not installed', () => {
  // Written by hand after systemctl(1).
  const shown = [
    'Id=corosync.service\nLoadState=masked\nActiveState=active\nUnitFileState=masked',
    'Id=corosync-qdevice.service\nLoadState=not-found\nActiveState=inactive\nUnitFileState=',
    'Id=pacemaker.service\nLoadState=loaded\nActiveState=failed\nUnitFileState=enabled\n',
  ].join('\n\n');
  assert.deepEqual(parseUnits(shown), [
    { name: 'corosync', running: true, enabled: false, masked: true },
    { name: 'pacemaker', running: false, enabled: true, masked: false },
  ]);
});

test('the baseline of 128 nodes with two links fits into a file of /etc/pve', async () => {
  const ids = Array.from({ length: 128 }, (_, index) => index + 1);
  const nodes = ids.map((nodeId) => ({
    nodeId,
    name: `n${nodeId}`,
    members: ids,
    quorate: true,
    links: ids.flatMap((peer) => [0, 1].map((link) => ({ link, peer, connected: true }))),
    qdeviceVote: null,
    services: [],
    writable: true,
    tokenSeen: true,
    rejected: [],
  }));
  let stored = '';
  const tree = {
    stat: async () => ({}),
    list: async () => [],
    write: async (_path: string, contents: string) => void (stored = contents),
    read: async () => stored,
  } as unknown as TreeAccess;
  const apply = { id: 'a', startedMs: 0 };
  await storeBaseline(tree, apply, { nodes, ha: null, workloads: [] });
  assert.ok(Buffer.from(stored, 'base64').length < LIMITS.file);
  assert.deepEqual((await readBaseline(tree, apply))?.nodes, nodes);
});
