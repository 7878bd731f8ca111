/** The calls of the repair on the demo's simulated hosts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setNodeKey } from '../../../agent/core/conf/index.ts';
import { isFixedByDefault, toFixTarget } from '../../../agent/core/health/finding.ts';
import { RepairThroughApp } from '../../node/repair/repair-through-app.ts';
import { DemoApp } from '../serve-demo.ts';

test('the demo regains quorum without two lost nodes, and is healthy when they are back', async (context) => {
  const demo = await DemoApp.start();
  context.after(() => demo.close());
  const app = new RepairThroughApp(demo.app, 'demo');
  assert.deepEqual((await app.plan([])).steps, []);
  for (const name of ['demo2', 'demo3']) await demo.api.labKill(name);
  await app.repair(['no-majority'], { missingNodes: 'temporary' });
  await demo.waitFor('a writable /etc/pve', () => demo.cluster().writability === 'writable');
  for (const name of ['demo2', 'demo3']) await demo.api.labStart(name);
  assert.deepEqual((await app.plan([])).steps, []);

  // The agent takes an edit of the votes, and the nodes that return get it too.
  for (const name of ['demo2', 'demo3']) await demo.api.labKill(name);
  const votes = setNodeKey((await app.plan(['no-majority'])).conf.text, 1, 'quorum_votes', '3');
  await app.repair(['no-majority'], { text: votes.ok ? votes.value : assert.fail() });
  await demo.waitFor('a writable /etc/pve', () => demo.cluster().writability === 'writable');
  for (const name of ['demo2', 'demo3']) await demo.api.labStart(name);
  const { conf, steps } = await app.plan([]);
  assert.deepEqual(steps, []);
  assert.match(conf.text, /quorum_votes: 3$/m);
});

test('the demo checks a failed link again', async (context) => {
  const demo = await DemoApp.start();
  context.after(() => demo.close());
  const { api } = demo;
  await api.labCutLink('demo2', 1);
  const findLink = () => demo.cluster().findings.find(({ id }) => id === 'link-down');
  await demo.waitFor('the failed link', () => findLink() !== undefined);
  const link = findLink() ?? assert.fail();
  const checkAgain = async (): Promise<string> => (await api.checkAgain(demo.cluster().id, toFixTarget(link))).state;
  assert.deepEqual(demo.cluster().findings.filter(isFixedByDefault), [], 'Repair has no steps for a failed link');
  assert.notDeepEqual((await api.planRepair(demo.cluster().id, {})).causes, []);
  assert.equal(await checkAgain(), 'remains');
  await api.labHeal();
  await demo.waitFor('the fixed link', async () => (await checkAgain()) === 'fixed');
});
