/** While quorum is forced or split, no advice brings a node back before the data is protected. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { finding, type Finding } from '../../../agent/core/health/finding.ts';
import { fault } from '../../../agent/core/health/node/fault.ts';
import { healthProblemOf } from '../../../agent/core/health/node/reported.ts';
import type { EngineStatus } from '../../../agent/core/health/observation/engine-status.ts';
import { known, valueOf, type Observation } from '../../../agent/core/health/observation/observation.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { clusterView, withCheckup } from '../../../electron/host/fleet/cluster-view.ts';
import { emptyClusters } from '../../../electron/host/fleet/clusters.ts';
import { hostReportOf } from '../../../electron/host/fleet/host-report.ts';
import { listProblems } from '../../../agent/core/health/presenter/problems.ts';
import { loadRecordings } from '../../broken-states/recording.ts';
import { inventedCheckup } from '../../e2e/invented-checkup.ts';
import { inventedReport, withCapabilities } from '../../e2e/invented-clusters.ts';
import { assertProtectsFirst } from '../../fixes/forced-quorum.ts';
import { NAMES, partition, STOPPED } from '../adopted/recorded-cluster.ts';
import { SimulatedCluster } from '../repair/simulated-cluster.ts';
import { assess, read, see, type Scene } from './proxmox-scenes.ts';

const FIXTURES = join(import.meta.dirname, '../../fixtures/broken-states');

/** The engine after "corosync-quorumtool -e 1" on a node that is alone. */
const forceEngine = (engine: EngineStatus): EngineStatus => ({
  ...engine,
  ringId: { representative: engine.localNode, sequence: 9999 },
  members: engine.members.map((node) => ({ ...node, state: node.nodeId === engine.localNode ? 'member' : 'absent' })),
  quorum: { quorate: true, expectedVotes: 1, highestExpected: 1, totalVotes: 1, quorum: 1, flags: [] },
});

const listActions = (view: ClusterState): string[] =>
  listProblems(withCapabilities(view)).flatMap(({ finding: { remedy } }) =>
    remedy ? [remedy.text, remedy.byHand ?? [], remedy.commands ?? []].flat().join(' ').trim() : [],
  );

for (const type of ['pcs', 'proxmox'] as const)
  test(`a forced quorum changes the advice of every recorded broken state on ${type}`, () => {
    const views = loadRecordings(FIXTURES, type).flatMap(({ broken }) => {
      const { atMs = 0, hosts = [], observations = [] } = broken?.frames.at(-1) ?? {};
      const forced = observations.find(({ isLive, observation }) => isLive && valueOf(observation.engine)?.members[2]);
      const engine = valueOf(forced?.observation.engine);
      if (engine === null) return [];
      const force = (observation: Observation): Observation =>
        observation === forced?.observation
          ? { ...observation, engine: known(forceEngine(engine), atMs) }
          : observation;
      const reports = observations.map(({ hostId, isLive, observation }) =>
        hostReportOf(hostId, force(observation), isLive),
      );
      return emptyClusters()
        .update(reports, hosts, atMs)
        .filter(({ findings }) => findings.some(({ id }) => id === 'forced-quorum'));
    });
    assert.ok(views.length >= 20, `only ${views.length} states`);
    for (const view of views) assertProtectsFirst(view);
  });

const forcedOnDb1: Scene = (name) => (name === 'db1' ? { quorum: partition([1], 1) } : STOPPED);

test('the page begins with the protection, for nodes that are off, stopped or cut off', () => {
  const cutOff: Scene = (name) => ({ quorum: partition([NAMES.indexOf(name) + 1], name === 'db1' ? 1 : 3) });
  for (const view of [assess(read(forcedOnDb1), ['db2', 'db3']), see(forcedOnDb1), see(cutOff)]) {
    assertProtectsFirst(view);
    assert.match(
      listActions(view)[0] ?? '',
      /^First protect the data of db1: .* keep in the repair\. Then start the nodes one at a time/,
    );
    assert.equal(view.findings[0]?.remedy?.doNot, 'Do not start or reconnect db2 and db3 yet.');
  }
});

test('a real majority keeps the usual advice, also with lowered votes', () => {
  const lowered: Scene = (name) =>
    name === 'db3' ? STOPPED : { quorum: partition([1, 2], 2, NAMES.indexOf(name) + 1) };
  const view = see(lowered);
  assert.equal(view.facts.contest, undefined);
  assert.match(listActions(view).join('\n'), /systemctl start corosync/);
  assert.match(listActions(view).join('\n'), /are a majority, so the others can return at any time/);
});

test('with our agent the advice names "pmxcfs prefer", and replaces what a stopped node says about itself', () => {
  const stopped = [fault('engine', 'stopped', 'the engine is stopped', 'start it with "pvecm service start engine"')];
  const hosts = [1, 2, 3].map((nodeId) => {
    const report = inventedReport({ name: 'prod', nodes: 3 }, nodeId);
    const engine = report.engine ?? assert.fail();
    const down = { ...engine, state: { kind: 'down', reason: 'stopped' } } as const;
    const own =
      nodeId === 1
        ? { engine: forceEngine(engine) }
        : { engine: down, findings: stopped, trouble: healthProblemOf(stopped) };
    return { hostId: `host${nodeId}`, reachable: true, report: { ...report, ...own }, reportedMs: 0, heardMs: 0 };
  });
  const view = clusterView('prod', 'prod', hosts, [], null, 0) ?? assert.fail();
  assertProtectsFirst(view);
  assert.match(listActions(view)[0] ?? '', /, or run "pmxcfs prefer" on pve1\./);
});

test('the findings of an earlier health check follow the forced quorum', () => {
  const start = {
    text: 'Start Pacemaker.',
    byHand: 'Power it on, and start the cluster there.',
    doNot: 'Do not wait: start the node now.',
    steps: [{ node: 'db2', title: 'Start', command: 'systemctl start pacemaker' }],
  };
  const stored = finding('pacemaker-stopped', 'error', 'Pacemaker is not running on db2.', {
    nodes: ['db2'],
    remedy: start,
  });
  const withNews = (view: ClusterState, news: readonly Finding[]): ClusterState => {
    const last = { ...inventedCheckup(withCapabilities(view), news), news };
    return withCheckup(view, { last, isOld: false, isRunning: false, error: null });
  };
  const during = withNews(see(forcedOnDb1), [stored]);
  assert.equal(during.checkup.last?.news.length, 1);
  assertProtectsFirst(during);
  assert.deepEqual(Object.keys(during.checkup.last.news[0]?.remedy ?? {}).sort(), ['doNot', 'text']);
  const afterwards = withNews(
    see(() => ({})),
    during.checkup.last.news,
  );
  assert.deepEqual(afterwards.checkup.last?.news, []);
});

test('Repair does not advise starting the missing nodes of a forced quorum', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  for (const index of [1, 2]) Object.assign(cluster.node(index), { isOn: false, loaded: null });
  cluster.node(0).loaded = { text: cluster.conf, key: 'first key', expected: 1 };
  const { causes } = cluster.plan();
  assert.match(
    causes.find(({ kind }) => kind === 'unreachable')?.advice ?? '',
    /^Leave n2 and n3 off until you have chosen the side to keep\. Then start the nodes one at a time/,
  );
});

test('once the data is protected, the advice leads to the other nodes, but only in that membership', () => {
  const seeKept = (keptRing: (ring: string) => string, scene: Scene, off: string[] = []): ClusterState => {
    const ring = see(scene).ringId ?? assert.fail();
    return assess(
      read((name) => ({ ...scene(name), ...(name === 'db1' && { 'kept-ring': keptRing(ring) }) })),
      off,
    );
  };
  const off = seeKept(String, forcedOnDb1, ['db2', 'db3']);
  const { action, task, text } = off.health.causes.find(({ fault }) => fault === 'node-absent')?.remedy ?? {};
  assert.match(text ?? '', /^The data of db1 is protected\. Start the nodes one at a time/);
  assert.deepEqual([task, action?.kind], [{ kind: 'power-on', nodes: ['db2', 'db3'] }, 'remove-nodes']);
  assert.deepEqual(seeKept(String, forcedOnDb1, ['db3']).facts.contest?.waiting, {
    held: [],
    stopped: ['db2'],
    unreachable: ['db3'],
  });

  assertProtectsFirst(seeKept((ring) => `${ring}0`, forcedOnDb1, ['db2', 'db3']));
  const cutOff: Scene = (name) => ({ quorum: partition([NAMES.indexOf(name) + 1], name === 'db1' ? 1 : 3) });
  assertProtectsFirst(seeKept(String, cutOff, ['db3']));
});
