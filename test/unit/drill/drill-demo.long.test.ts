/** Drills on the Proxmox VE demo, through the calls of the page. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, mock, test } from 'node:test';
import { listAffected, type Drill, type Fault } from '../../../agent/core/drill/drill.ts';
import { until } from '../../../agent/os/wait.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { HostApp } from '../../../electron/host/app.ts';

const home = mkdtempSync(join(tmpdir(), 'ringmaster-drill-demo-'));
const paths = { settingsDirectory: home, knownHostsFile: join(home, 'known_hosts'), bundleDirectory: home };
const app = new HostApp({ ...paths, demoDirectory: home, lab: null, shell: 'browser' });
const { api } = app;

const realNow = Date.now.bind(Date);
let skippedMs = 0;

const cluster = (): ClusterView => app.snapshot().clusters[0] ?? assert.fail('there is no cluster');
const last = (): Drill => cluster().drill?.last ?? assert.fail('there is no drill');
const toRequest = (fault: Fault) => ({ fault, guests: null, watch: null });

before(async () => {
  mock.method(Date, 'now', () => realNow() + skippedMs);
  await api.startDemo('proxmox');
  assert.ok(await until(() => app.snapshot().clusters[0]?.health.level === 'good', 30_000, 100));
});
after(() => {
  app.close();
  mock.restoreAll();
  rmSync(home, { recursive: true, force: true });
});

/** Lets a second pass at each look. Starting a node that is on only advances the model. */
async function skipUntil(look: () => boolean): Promise<void> {
  const step = async (): Promise<boolean> => {
    skippedMs += 1000;
    await api.labStart('pve4');
    return look();
  };
  assert.ok(await until(step, 60_000, 20), JSON.stringify(last()));
}

async function start(fault: Fault): Promise<void> {
  const { id, name } = cluster();
  const plan = await api.planDrill(id, toRequest(fault));
  assert.deepEqual(plan.refusals, []);
  await api.startDrill(id, toRequest(fault), { clusterName: name, workloads: listAffected(plan) });
  assert.ok(await until(() => last().waitsFor !== 'Starting the drill.', 10_000));
}

test('a drill needs the name of the cluster, the consent to each workload, and a node that exists', async () => {
  const { id, name } = cluster();
  const request = toRequest({ kind: 'isolate', node: 'pve2' });
  await assert.rejects(api.startDrill(id, request, { clusterName: 'pve', workloads: ['vm:101'] }), /Type the cluster/);
  await assert.rejects(api.startDrill(id, request, { clusterName: name, workloads: [] }), /also interrupt vm:101/);
  await assert.rejects(api.planDrill(id, toRequest({ kind: 'power', node: 'pve9' })), /no node pve9/);
  await assert.rejects(api.planDrill(id, toRequest({ kind: 'qdevice' })), /no QDevice/);
  const { refusals } = await api.planDrill(id, toRequest({ kind: 'isolate', node: 'pve1' }));
  assert.match(refusals.join(), /HA does not manage vm:110 on pve1/);
  assert.deepEqual(await api.drills(id), []);
});

test('a link drill passes, and holds other drills off', async () => {
  await start({ kind: 'link', link: 0, node: null });
  await assert.rejects(api.planDrill(cluster().id, toRequest({ kind: 'power', node: 'pve2' })), /is running/);
  await skipUntil(() => cluster().facts.linksDown.length === 3);
  await skipUntil(() => last().outcome !== null);
  assert.equal(last().outcome?.kind, 'passed');
  assert.equal(cluster().drill?.failover, null);
});

test('Stop ends the block at once', async () => {
  await start({ kind: 'link', link: 1, node: 'pve3' });
  await skipUntil(() => cluster().facts.linksDown.length === 2);
  await api.stopDrill(cluster().id);
  assert.equal(last().outcome?.kind, 'stopped');
  assert.ok(await until(() => cluster().facts.linksDown.length === 0, 5000));
});

test('an isolated node is fenced, and the drill confirms the failover', async () => {
  await start({ kind: 'isolate', node: 'pve2' });
  await skipUntil(() => last().outcome !== null);
  assert.equal(last().outcome?.kind, 'passed', last().outcome?.reasons.join());
  const steps = last().measured.steps.map(({ id }) => id);
  assert.deepEqual(steps, ['detection', 'membership', 'fencing', 'restart', 'back']);
  assert.deepEqual([last().away, last().uncleaned, cluster().drill?.failover?.hasPassed], [['vm:101'], [], true]);
  assert.equal(cluster().health.level, 'good', cluster().health.headline);
  const { id } = cluster();
  assert.match(await api.drillReport(id, last().id, 'html'), /Passed\.[^]*service status vm:101 started/);
  const { operation } = await api.moveBackAfterDrill(id, last().id);
  const read = () => app.snapshot().operations.find((own) => own.id === operation);
  assert.ok(await until(() => read()?.state !== 'running', 20_000));
  assert.deepEqual([read()?.error, last().away], [null, []]);
});

test('a second failure fails the drill and ends its block', async () => {
  await start({ kind: 'link', link: 0, node: null });
  await skipUntil(() => cluster().facts.linksDown.length === 3);
  await api.labKill('pve3');
  assert.ok(await until(() => last().outcome !== null, 10_000));
  assert.deepEqual(last().outcome?.reasons, ['pve3 left the membership.']);
  assert.deepEqual(cluster().facts.linksDown, []);
  const { refusals } = await api.planDrill(cluster().id, toRequest({ kind: 'power', node: 'pve2' }));
  assert.ok(refusals.includes('The cluster would lose quorum.'), refusals.join());
  assert.ok(!readdirSync(home).includes('operations'), 'the demo has left a record on the disk');
});
