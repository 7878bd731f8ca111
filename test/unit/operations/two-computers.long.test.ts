/** Two apps with their own settings manage the same simulated Proxmox VE cluster. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import { listAffected, type Fault } from '../../../agent/core/drill/drill.ts';
import { messageOf } from '../../../agent/core/result.ts';
import { until } from '../../../agent/os/wait.ts';
import { askMayStop } from '../../../electron/command/may-stop.ts';
import { buildReport } from '../../../electron/command/report.ts';
import { ProxmoxDemo } from '../../../electron/demo/proxmox/proxmox-demo.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { DemoRuns } from '../../../electron/host/fleet/demo-runs.ts';
import { ClusterLock } from '../../../electron/host/operations/cluster-lock.ts';

const NAMES_OWNER = /" is in progress, started by \S+@\S+\./;

const clusterOf = (app: HostApp): ClusterView => app.snapshot().clusters[0] ?? assert.fail('there is no cluster');
const check = (app: HostApp) => buildReport({ cluster: clusterOf(app), targets: [], gaps: [], isComplete: true });

async function openTwoApps(t: TestContext) {
  const demo = new ProxmoxDemo();
  const realNow = Date.now.bind(Date);
  let skippedMs = 0;
  // A mock would record each of the many calls.
  Date.now = () => realNow() + skippedMs;
  t.mock.method(DemoRuns.prototype, 'end', () => undefined);
  t.mock.method(DemoRuns.prototype, 'start', function (this: DemoRuns) {
    this.present = { name: 'demo-000000', demo, tried: new Set(), isStarting: true };
  });
  t.after(() => {
    demo.close();
    Date.now = realNow;
  });
  const open = async (): Promise<HostApp> => {
    const home = mkdtempSync(join(tmpdir(), 'ringmaster-two-computers-'));
    const paths = { settingsDirectory: home, knownHostsFile: join(home, 'known_hosts'), bundleDirectory: home };
    const app = new HostApp({ ...paths, demoDirectory: home, lab: null, shell: 'browser' });
    t.after(() => {
      app.close();
      rmSync(home, { recursive: true });
    });
    await app.api.startDemo('proxmox');
    return app;
  };
  /** Lets a second pass in the model at each look. */
  const skipUntil = async (look: () => boolean, describe = () => String(look)): Promise<void> => {
    const step = async (): Promise<boolean> => {
      skippedMs += 1000;
      await demo.start();
      return look();
    };
    assert.ok(await until(step, 60_000, 20), describe());
  };
  return { ann: await open(), bob: await open(), demo, skipUntil };
}

/** Plans a change, and returns the function that starts it and resolves to its operation. */
type Prepare = (app: HostApp) => Promise<() => Promise<{ operation: string }>>;

const drill =
  (fault: Fault): Prepare =>
  async (app) => {
    const { id, name } = clusterOf(app);
    const request = { fault, guests: null, watch: null };
    const workloads = listAffected(await app.api.planDrill(id, request));
    return async () => ({ operation: await app.api.startDrill(id, request, { clusterName: name, workloads }) });
  };

const CHANGES: Readonly<Record<string, Prepare>> = {
  apply: async (app) => {
    const { id } = clusterOf(app);
    const { file } = await app.api.openConf(id);
    const plan = await app.api.planConf(id, setValue(file.text, 'totem', 'token', '5000'), file.digest);
    return () => app.api.applyConf(id, { ...plan, confirmWithinMs: 60_000, disarmHa: plan.ha?.needsDisarm ?? false });
  },
  join: async (app) => {
    const spare = app.snapshot().hosts.find(({ clusterId }) => clusterId === null)?.id ?? '';
    return () => app.api.join(clusterOf(app).id, [spare]);
  },
  removal: async (app) => () => app.api.removeNodes(clusterOf(app).id, [3], true),
  'address change': async (app) => () =>
    app.api.changeAddresses(clusterOf(app).id, {
      kind: 'change',
      gateway: null,
      nodes: [{ nodeId: 2, from: '198.51.100.12', to: '198.51.100.22' }],
    }),
  repair: async (app) => () => app.api.repair(clusterOf(app).id, {}, { planId: 'a1', confirmed: [] }),
  'drill of link 0': drill({ kind: 'link', link: 0, node: null }),
  'drill of link 1': drill({ kind: 'link', link: 1, node: null }),
  shutdown: async (app) => () => app.api.shutDownCluster(clusterOf(app).id, { killAfterS: null }),
};

const prepare = (name: string, app: HostApp) => CHANGES[name]?.(app) ?? assert.fail(name);

/** Resolves to the refusal of a change, or to null when its steps have run. */
async function findRefusal(app: HostApp, start: Awaited<ReturnType<Prepare>>): Promise<string | null> {
  try {
    const { operation } = await start();
    const find = () => app.snapshot().operations.find(({ id }) => id === operation);
    assert.ok(await until(() => find()?.state !== 'running' || find()?.steps.length !== 0, 20_000, 10));
    return find()?.outcome === 'refused' ? (find()?.error ?? '') : null;
  } catch (error) {
    return messageOf(error);
  }
}

for (const first of Object.keys(CHANGES))
  test(`during the ${first} of one computer, every change of another is refused with its name and its owner`, async (t) => {
    const { ann, bob } = await openTwoApps(t);
    const starts = [];
    for (const name of Object.keys(CHANGES)) starts.push([name, await prepare(name, bob)] as const);
    const start = await prepare(first, ann);
    // The first change stops just after it has taken the lock.
    const take = Reflect.get(ClusterLock.prototype, 'take');
    const taken = Promise.withResolvers<string | null>();
    async function takeAndHang(this: ClusterLock, id: string): Promise<never> {
      taken.resolve(await take.call(this, id));
      return new Promise(() => undefined);
    }
    t.mock.method(ClusterLock.prototype, 'take', takeAndHang, { times: 1 });
    start().catch(taken.reject);
    assert.equal(await taken.promise, null);
    const title = ann.snapshot().operations[0]?.title ?? assert.fail();
    for (const [name, second] of starts) {
      const refusal = (await findRefusal(bob, second)) ?? `the ${name} has started`;
      assert.match(refusal, NAMES_OWNER);
      assert.ok(refusal.includes(title), refusal);
    }
    assert.equal(check(bob).operation?.title, title);
    assert.ok(check(bob).summary.includes(title), check(bob).summary);
  });

test('while the apply of one computer is on trial, the guard of another refuses a change with its author', async (t) => {
  const { ann, bob } = await openTwoApps(t);
  await (
    await prepare('apply', ann)
  )();
  assert.ok(await until(() => ann.snapshot().operations[0]?.state !== 'running', 30_000, 50));
  assert.equal(ann.snapshot().operations[0]?.isOpen, true);
  const { id } = clusterOf(bob);
  const api = bob.guardedApi();
  await assert.rejects(api.removeNodes(id, [3], true), /\S+@\S+ is changing corosync\.conf/);
  await assert.rejects(api.shutDownCluster(id, { killAfterS: null }), /\S+@\S+ is changing corosync\.conf/);
  await ann.api.confirmConf(id);
  assert.ok(await until(() => ann.snapshot().operations[0]?.outcome === 'kept', 10_000, 50));
});

test('of two drills that start at the same moment, exactly one runs, and it passes', async (t) => {
  const { ann, bob, skipUntil } = await openTwoApps(t);
  const first = await prepare('drill of link 0', ann);
  const second = await prepare('drill of link 1', bob);
  const refusals = await Promise.all([findRefusal(ann, first), findRefusal(bob, second)]);
  assert.equal(refusals.filter((refusal) => refusal === null).length, 1, refusals.join());
  assert.match(refusals.join(), NAMES_OWNER);
  const outcomes = () => [ann, bob].flatMap((app) => clusterOf(app).drill?.last.outcome?.kind ?? []);
  await skipUntil(() => outcomes().length > 0);
  assert.deepEqual(outcomes(), ['passed']);
});

test('a link drill is no alarm on either computer, may-stop says no, and a second fault is an alarm', async (t) => {
  const { ann, bob, demo, skipUntil } = await openTwoApps(t);
  assert.equal(await findRefusal(ann, await prepare('drill of link 0', ann)), null);
  await skipUntil(() => clusterOf(bob).facts.linksDown.length === 3);
  for (const app of [ann, bob]) {
    const { health, id } = clusterOf(app);
    assert.deepEqual([health.isSound, health.label, check(app).state], [true, 'Failure drill', 'warning']);
    assert.match(health.headline, /^"Failure drill: Block link 0 on all nodes" is in progress/);
    assert.notEqual(check(app).checks[0]?.state, 'passed');
    assert.doesNotMatch(JSON.stringify(check(app)), /Check the/);
    const { answer, findings } = await askMayStop(app, id, [3]);
    assert.equal(answer, 'no');
    assert.match(findings.map(({ message }) => message).join(), NAMES_OWNER);
  }
  await demo.cutLink('pve3', 1);
  assert.ok(await until(() => !clusterOf(bob).health.isSound, 5000, 10));
  assert.match(clusterOf(bob).health.headline, /pve3/);
});

test('the isolation of a node is no alarm from its block to its return', async (t) => {
  const { ann, bob, skipUntil } = await openTwoApps(t);
  assert.equal(await findRefusal(ann, await drill({ kind: 'isolate', node: 'pve2' })(ann)), null);
  const alarms = new Set<string>();
  await skipUntil(() => {
    if (clusterOf(ann).drill?.last.outcome !== null) return true;
    const { facts, health } = clusterOf(ann);
    if (!health.isSound) alarms.add(health.headline);
    // The model's time runs faster than the renewals of the mark.
    if (clusterOf(bob).facts.operation?.id === facts.operation?.id && !clusterOf(bob).health.isSound)
      alarms.add(clusterOf(bob).health.headline);
    return false;
  });
  assert.deepEqual([clusterOf(ann).drill?.last.outcome?.kind, [...alarms]], ['passed', []]);
});

test('another computer shows a shutdown as one, and monitoring does not call the cluster sound', async (t) => {
  const { ann, bob, skipUntil } = await openTwoApps(t);
  assert.equal(await findRefusal(ann, await prepare('shutdown', ann)), null);
  const alarms = new Set<string>();
  await skipUntil(() => {
    for (const { health } of [clusterOf(ann), clusterOf(bob)]) if (!health.isSound) alarms.add(health.headline);
    return clusterOf(bob).reportedBy === null;
  });
  assert.deepEqual([clusterOf(bob).health.label, [...alarms]], ['Shut down', []]);
  assert.deepEqual([check(bob).state, check(bob).isReachable], ['unknown', false]);
  assert.match(check(bob).summary, /The shutdown was started by/);
});

test('a mark ends by itself when its owner has gone, also with a node down', async (t) => {
  const { ann, bob, demo, skipUntil } = await openTwoApps(t);
  const removal = await prepare('removal', bob);
  assert.equal(await findRefusal(ann, await prepare('drill of link 0', ann)), null);
  ann.close();
  await demo.kill('pve3');
  assert.match((await findRefusal(bob, removal)) ?? '', NAMES_OWNER);
  await skipUntil(() => clusterOf(bob).facts.operation === undefined);
  const { operation } = await removal();
  const find = () => bob.snapshot().operations.find(({ id }) => id === operation);
  await skipUntil(() => find()?.isOpen !== true);
  assert.equal(clusterOf(bob).members.length, 2, find()?.error ?? '');
});
