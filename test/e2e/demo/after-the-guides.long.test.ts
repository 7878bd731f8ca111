/** The demo's stories still work on a cluster that the guides have changed. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { withoutLink } from '../../../agent/core/conf/link-edits.ts';
import { DemoApp } from '../serve-demo.ts';

const demo = await DemoApp.start();
after(() => demo.close());
const { api } = demo;
const { id } = demo.cluster();
const countOnline = (): number => demo.cluster().members.filter(({ status }) => !status.isOut).length;

test('the demo has a switch for each link, and tolerates the loss of either', async () => {
  await demo.waitFor('the cabling', () => demo.cluster().topology.nodes.every(({ cabling }) => cabling !== null));
  const [first] = demo.cluster().topology.nodes;
  assert.deepEqual(
    first?.cabling?.links.map(({ device }) => device.neighbor?.name),
    ['switch1', 'switch2'],
  );
  assert.deepEqual(demo.cluster().findings, []);
});

test('a host joins a cluster that has no link 0', async () => {
  await demo.done(
    demo.apply((text) => {
      const edited = withoutLink(text, 0, 'bundled');
      return edited.ok ? edited.value : assert.fail(edited.error);
    }),
  );
  await api.confirmConf(id);
  await demo.waitFor('the end of the trial', () => demo.cluster().trial === undefined);
  await demo.done(api.join(id, [demo.hostId('spare1')]));
  await demo.waitFor('four nodes', () => countOnline() === 4);
});

test('a wrong authkey cuts a node off after another one was removed', async () => {
  await demo.done(api.removeNodes(id, [4], false));
  await demo.waitFor('three nodes', () => demo.cluster().members.length === 3 && countOnline() === 3);
  await api.labReplaceKey('demo3');
  await demo.waitFor('the loss of demo3', () => countOnline() === 2);
});
