/** Keep and rollback on the demo compare the cluster with its baseline. No browser is needed. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { useFastClock } from '../fast-clock.ts';
import { DemoApp } from '../serve-demo.ts';

useFastClock();
let demo: DemoApp;
before(async () => void (demo = await DemoApp.start()));
after(() => demo.close());

const TRIAL_MS = 120_000;

async function applyEdit(edit: (text: string) => string): Promise<string> {
  await demo.waitFor('the end of the former trial', () => demo.cluster().apply === null);
  await demo.done(demo.apply(edit, TRIAL_MS));
  return demo.cluster().id;
}

const addGhost = (text: string): string =>
  text.replace(/ {2}node \{[^}]*\}\n/, (node) => {
    const ghost = node.replace(/name: .*/, 'name: ghost').replace(/nodeid: .*/, 'nodeid: 99');
    return node + ghost.replace(/(_addr: [\d.]+\.)\d+/g, '$199');
  });

test('a harmless edit is kept without an override', async () => {
  const id = await applyEdit((text) => text.replace(/token: \d+/, 'token: 3500'));
  assert.match(await demo.api.confirmConf(id), /^Version \d+ is confirmed\.$/);
});

async function splitBrain(): Promise<void> {
  await demo.api.labCut(['demo1']);
  await demo.waitFor('two partitions', () => demo.cluster().islands.length === 2);
  await demo.api.expectVotes(demo.hostId('demo1'), 1);
  await demo.waitFor('the split brain', () => demo.cluster().health.level === 'split-brain');
}

test('a split brain refuses Keep and every new change, but not the rollback', async () => {
  const { api } = demo;
  await api.labKill('demo1');
  await demo.waitFor('an offline node', () => demo.cluster().members[0]?.state === 'absent');
  const id = await applyEdit((text) => text.replace(/token: \d+/, 'token: 3600'));
  await api.labCut(['demo1']);
  await api.labStart('demo1');
  await splitBrain();
  await assert.rejects(api.confirmConf(id), /cannot be kept during a split brain/);
  await api.revertConf(id);
  await demo.waitFor('the end of the trial', () => demo.cluster().apply === null);

  const { file } = await api.openConf(id);
  const text = file.text.replace(/token: \d+/, 'token: 3700');
  const spare = demo.app.snapshot().hosts.find(({ clusterId }) => clusterId === null)?.id ?? assert.fail('no spare');
  const before = demo.app.snapshot().operations.length;
  for (const call of [
    () => api.planConf(id, text, file.digest),
    () => api.applyConf(id, { text, baseDigest: file.digest, method: 'reload', confirmWithinMs: TRIAL_MS }),
    () => api.preflightJoin(id, [spare]),
    () => api.join(id, [spare]),
    () => api.planRemoval(id, [1]),
    () => api.removeNodes(id, [1], true),
    () => api.addQDevice(id, { hostId: spare }),
    () => api.removeQDevice(id),
    () => api.changeLive(id, { kind: 'remove-link', link: 1 }),
    () => api.dissolve(id),
  ])
    await assert.rejects(
      call(),
      /cannot be changed during a split brain: the partitions \(demo2, demo3\) and \(demo1\)/,
    );
  assert.equal(demo.app.snapshot().operations.length, before);

  await api.labHeal();
  await demo.waitFor('a healthy cluster', () => demo.cluster().health.isSound);
});

test('a node that never joins is a loss, and the rollback is verified', async () => {
  const id = await applyEdit(addGhost);
  await assert.rejects(demo.api.confirmConf(id), /ghost is in corosync\.conf, but has not joined/);
  assert.match(await demo.api.revertConf(id), /^Version \d+ is running again on all nodes\.$/);
});

test('only an override that names the loss keeps it', async () => {
  const id = await applyEdit(addGhost);
  await assert.rejects(demo.api.confirmConf(id, ['link:1']), /found unexpected problems/);
  assert.match(await demo.api.confirmConf(id, ['member:ghost']), /is confirmed\. Accepted: ghost is in corosync\.conf/);
});
