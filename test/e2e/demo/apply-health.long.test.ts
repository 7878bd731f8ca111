/** Keep and rollback on the demo compare the cluster with its baseline. No browser is needed. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { DemoApp } from '../serve-demo.ts';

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
