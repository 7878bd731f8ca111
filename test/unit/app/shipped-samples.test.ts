/** The samples that come with the app must show all that a capture can. test/broken-states/README.md says how to record them again. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test, type TestContext } from 'node:test';
import { clustersOf, openApp, readSample } from './capture-samples.ts';

async function openShipped(context: TestContext, name: string) {
  const { app, open } = openApp(context);
  const id = await open(
    readFileSync(new URL(`../../../renderer/features/captures/samples/${name}.capture`, import.meta.url), 'utf8'),
  );
  const cluster = clustersOf(app)[0] ?? assert.fail('no cluster');
  assert.equal(app.snapshot().captures?.[0]?.alteration, null);
  for (const { cabling } of cluster.topology.nodes)
    assert.deepEqual(new Set(cabling?.links.map(({ device }) => device.kind)), new Set(['nic']));
  return { api: app.api, cluster, id };
}

test('the Proxmox VE sample is healthy, has its cabling, and forecasts where HA recovers a guest', async (context) => {
  const { api, cluster, id } = await openShipped(context, 'proxmox');
  assert.equal(cluster.health.label, 'Healthy');
  const { effects } = await api.forecastFailure(id, [1], true);
  assert.deepEqual(
    effects.map(({ fate, name }) => `${name} ${fate}`),
    ['vm:101 moves'],
  );
});

test('the Pacemaker sample has its cabling, a repair, and a forecast for the failure of one node', async (context) => {
  const { api, cluster, id } = await openShipped(context, 'pacemaker');
  assert.match((await api.planRepair(id, {})).script, /authkey/);
  const host = cluster.topology.nodes.find(({ resources }) => resources.some((resource) => resource.id === 'app'));
  const { effects } = await api.forecastFailure(id, [host?.nodeId ?? 0], true);
  const app = effects.find(({ name }) => name === 'app');
  assert.deepEqual([app?.fate, app?.to.length, app?.to.includes(`hp${host?.nodeId}`)], ['moves', 2, false]);
  const both = await api.forecastFailure(id, [1, 2], true);
  assert.deepEqual([both.isQuorate, ...new Set(both.effects.map(({ fate }) => fate))], [false, 'stops']);
});

test('a capture without an answer of the scheduler does not claim that nothing moves', async (context) => {
  const { app, open } = openApp(context);
  const id = await open(readSample('pacemaker'));
  const busy = clustersOf(app)[0]?.topology.nodes.find(({ resources }) => resources.length > 0);
  const { effects } = await app.api.forecastFailure(id, [busy?.nodeId ?? 0], true);
  assert.deepEqual([...new Set(effects.map(({ fate }) => fate))], ['unknown']);
});
