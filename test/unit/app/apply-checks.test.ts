/** When the back end compares a cluster with its baseline, and what the page gets of it. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { whyNotKept, type ApplyHealth, type Loss } from '../../../agent/core/health/baseline/compare.ts';
import { finding } from '../../../agent/core/health/finding.ts';
import type { ApplyCheck, ClusterView, ConfTrial } from '../../../electron/host/api.ts';
import { ApplyChecks } from '../../../electron/host/fleet/apply-checks.ts';
import { withCheckup } from '../../../electron/host/fleet/cluster-view.ts';
import { verdictOf } from '../../../agent/core/health/verdict.ts';
import { inventedSnapshot } from '../../e2e/invented-clusters.ts';

const IDLE = inventedSnapshot([{ name: 'prod', nodes: 3 }]).clusters[0] ?? assert.fail();
const APPLY = { id: 'a1', version: IDLE.configVersion + 1 };
const STOPPED: Loss = { key: 'resource:web', text: 'web runs nowhere, and ran on pve1.', canOverride: true };

const onTrial = (phase: ConfTrial['phase'], more: Partial<ConfTrial> = {}): ClusterView => ({
  ...IDLE,
  configVersion: APPLY.version,
  trial: {
    ...APPLY,
    author: 'root@desk',
    leader: 'pve1',
    fromVersion: IDLE.configVersion,
    method: 'reload',
    changes: [],
    phase,
    rollsBackAtMs: null,
    explainsUntilMs: 0,
    extraMs: 0,
    before: { nodeIds: [1, 2, 3], linksDown: [], isSound: true, passed: ['reboot'] },
    lost: [],
    linksLost: [],
    brokenFromMs: null,
    ...more,
  },
});
const health = (stage: ApplyHealth['stage'], ...losses: Loss[]): ApplyHealth => ({ ...APPLY, stage, rows: [], losses });

function open({ mock }: TestContext) {
  mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const world = { cluster: IDLE, answer: null as ApplyHealth | Error | null, takesMs: 0, calls: 0, pushes: 0 };
  const checks: ApplyChecks = new ApplyChecks({
    clusters: () => [world.cluster],
    applyHealth: async () => {
      const { answer, takesMs } = world;
      world.calls += 1;
      if (takesMs > 0) await new Promise((resolve) => setTimeout(resolve, takesMs));
      if (answer instanceof Error) throw answer;
      return answer;
    },
    changed: () => {
      world.pushes += 1;
      checks.changed();
    },
  });
  const pass = async (seconds: number): Promise<void> => {
    checks.changed();
    for (let left = seconds * 4; left > 0; left--) {
      mock.timers.tick(250);
      await new Promise(setImmediate);
    }
  };
  return { world, checks, pass, view: () => withCheckup(checks.addTo(world.cluster), IDLE.checkup) };
}

test('an idle cluster is asked once, and a kept trial once more', async (context) => {
  const { pass, view, world } = open(context);
  await pass(120);
  assert.deepEqual([world.calls, world.pushes, view().applyCheck], [1, 0, undefined]);

  [world.cluster, world.answer] = [onTrial('confirm'), health('trial')];
  await pass(10);
  assert.equal(world.calls, 1 + 5);
  assert.deepEqual([view().applyCheck?.comparison?.losses, view().health.label], [[], 'Partly verified']);

  [world.cluster, world.answer, world.calls] = [{ ...IDLE, configVersion: APPLY.version }, null, 0];
  assert.deepEqual([view().applyCheck, view().trial], [undefined, undefined]);
  await pass(120);
  assert.equal(world.calls, 1);
});

test('a result from before the last change of the trial is dropped, and calls never overlap', async (context) => {
  const { pass, view, world } = open(context);
  Object.assign(world, { cluster: onTrial('confirm'), answer: health('trial'), takesMs: 3000 });
  await pass(1);
  Object.assign(world, { cluster: onTrial('confirm', { linksLost: [1] }), answer: health('trial', STOPPED) });
  await pass(1);
  assert.equal(world.calls, 1);
  await pass(2);
  assert.deepEqual([world.calls, view().applyCheck?.comparison], [2, null]);
  await pass(3);
  assert.deepEqual([view().applyCheck?.comparison?.losses, view().health.label], [[STOPPED], 'At risk']);
});

test('an error and a call that hangs make the health unknown', async (context) => {
  const { pass, view, world } = open(context);
  const shown = () => [view().applyCheck?.comparison?.losses, view().applyCheck?.error];
  [world.cluster, world.answer] = [onTrial('confirm'), health('trial')];
  await pass(1);
  world.answer = new Error('SSH timed out.');
  await pass(3);
  assert.deepEqual(shown(), [undefined, 'SSH timed out.']);
  world.answer = health('trial');
  await pass(3);
  assert.deepEqual(shown(), [[], null]);
  [world.takesMs, world.pushes] = [60_000, 0];
  await pass(15);
  assert.deepEqual([...shown(), world.pushes], [undefined, 'The nodes are not responding.', 1]);
});

test('a rollback that differs is never healthy, and is polled until it holds', async (context) => {
  const { checks, pass, view, world } = open(context);
  world.cluster = onTrial('confirm');
  await pass(1);
  [world.cluster, world.answer] = [IDLE, health('rollback', STOPPED)];
  assert.deepEqual([view().trial?.phase, view().health.label], ['revert', '1 warning']);
  const results: (ApplyCheck | null)[] = [];
  void checks.verifyRollback(IDLE.id, APPLY).then((check) => results.push(check));
  await pass(5);
  assert.deepEqual([view().trial?.phase, results.length], ['revert', 0], 'the resource may still be starting');
  await pass(10);
  assert.equal(view().trial, undefined);
  assert.equal(view().health.headline, `The rollback of version 15 is incomplete: ${STOPPED.text}`);
  assert.deepEqual(results[0]?.comparison?.losses, [STOPPED]);

  world.answer = new Error('SSH timed out.');
  await pass(5);
  assert.equal(view().findings[0]?.message, 'The rollback of version 15 is not verified yet. SSH timed out.');
  world.answer = health('rollback');
  await pass(5);
  assert.deepEqual([view().health.label, view().applyCheck], ['Partly verified', undefined]);
  world.calls = 0;
  await pass(120);
  assert.equal(world.calls, 0);
});

test('a rollback that holds ends the trial at once', async (context) => {
  const { checks, pass, view, world } = open(context);
  world.cluster = onTrial('revert');
  await pass(1);
  [world.cluster, world.answer] = [IDLE, health('rollback')];
  const verified = checks.verifyRollback(IDLE.id, APPLY);
  await pass(0.5);
  assert.deepEqual([await verified, view().trial, view().health.label], [null, undefined, 'Partly verified']);
});

test('a rollback from before the app started is found, also after an error', async (context) => {
  const { pass, view, world } = open(context);
  world.answer = new Error('Not connected yet.');
  await pass(1);
  assert.equal(view().health.label, 'Partly verified');
  world.answer = health('rollback', STOPPED);
  await pass(3);
  assert.deepEqual([view().findings[0]?.id, view().trial], ['rollback-incomplete', undefined]);
});

test('a check that passed before the trial and fails now is a loss, which can be accepted', async (context) => {
  const { pass, view, world } = open(context);
  const masked = finding('masked', 'warning', 'corosync.service is masked on pve2, so systemd cannot start it.');
  const failing = { health: verdictOf(IDLE.facts, IDLE.health.checks, [masked]) };
  [world.cluster, world.answer] = [onTrial('confirm'), health('trial')];
  await pass(5);
  assert.deepEqual(view().applyCheck?.comparison?.losses, []);

  world.cluster = { ...onTrial('confirm'), ...failing };
  const comparison = view().applyCheck?.comparison ?? assert.fail();
  assert.match(whyNotKept(comparison, []) ?? '', /corosync\.service is masked on pve2/);
  assert.equal(whyNotKept(comparison, ['check:reboot']), null);

  const before = { nodeIds: [1, 2, 3], linksDown: [], isSound: false, passed: [] };
  world.cluster = { ...onTrial('confirm', { before }), ...failing };
  assert.deepEqual(view().applyCheck?.comparison?.losses, [], 'a check that failed before is no loss');
});
