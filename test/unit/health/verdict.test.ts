/** Tests that all statements about a cluster follow from one verdict, also while the reports of its nodes disagree. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { finding } from '../../../agent/core/health/finding.ts';
import { describeAlarm } from '../../../agent/core/health/presenter/alarm.ts';
import { readConfiguration } from '../../../agent/core/pacemaker/configuration.ts';
import { readMonitor } from '../../../agent/core/pacemaker/monitor.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import type { ClusterState, ClusterView } from '../../../electron/host/api.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { seeded, type Chance } from '../../../electron/simulator/chance.ts';
import { haVerdict } from '../../../renderer/features/ha/ha-verdict.ts';
import { resourceWords } from '../../../renderer/features/ha/ha-words.ts';
import { withoutSilentNodes } from '../../../renderer/shared/words/cluster-words.ts';
import { examined, inventedCheckup } from '../../e2e/invented-checkup.ts';
import {
  inventedReport,
  inventedSnapshot,
  withCapabilities,
  type InventedCluster,
} from '../../e2e/invented-clusters.ts';
import { inventedGuest } from '../../e2e/invented-guests.ts';
import { inventedHa, inventedResource } from '../../e2e/invented-ha.ts';
import { contradictions, statementsOf } from '../../e2e/statements.ts';

const UNFENCED = finding('no-fencing', 'error', 'Pacemaker cannot fence pve3.', { nodes: ['pve3'] });
const SLOW = finding('disk-slow', 'warning', 'The disk of pve1 is slow.', { nodes: ['pve1'] });

const invented = (more: Partial<InventedCluster> = {}): ClusterView =>
  inventedSnapshot([{ name: 'prod', nodes: 3, ...more }]).clusters[0] ?? assert.fail();
const having = (cluster: ClusterView, ...news: (typeof SLOW)[]): ClusterView =>
  examined(cluster, inventedCheckup(cluster, news));

/** A node without a report does not answer, and has that of a whole ring from before. */
function viewOf(reports: readonly (NodeReport | null)[], previous: ClusterState | null = null, nowMs = 0): ClusterView {
  const hosts = reports.map((report, index) => ({
    hostId: `host${index + 1}`,
    reachable: report !== null,
    report: report ?? inventedReport({ name: 'prod', nodes: reports.length }, index + 1),
    reportedMs: nowMs,
    heardMs: nowMs,
  }));
  return withCapabilities(clusterView('prod', 'prod', hosts, [], previous, nowMs) ?? assert.fail());
}

/** The report of a node whose links to this peer are down, while the ring still has it. */
const missing = (report: NodeReport, peer: number): NodeReport => ({
  ...report,
  engine: report.engine && {
    ...report.engine,
    links: report.engine.links.map((one) => (one.peer === peer ? { ...one, connected: false, state: 'down' } : one)),
  },
});

test('an error of the check-up reaches the sidebar, the strip, HA, "Survives losing" and may-stop', () => {
  const cluster = having(invented(), UNFENCED);
  const said = statementsOf(cluster);
  assert.deepEqual(said.sidebar, { tone: 'bad', words: 'At risk' });
  assert.equal(said.strip, 'Pacemaker cannot fence pve3.');
  assert.equal(said.survives, 'quorum only');
  assert.equal(said.mayStop[0]?.words, 'Yes, but the cluster is at risk');
  assert.deepEqual(haVerdict(inventedHa([inventedResource('vm:101', 'pve1')]), cluster.health.haGaps), {
    tone: 'bad',
    text: 'HA is not ready. Pacemaker cannot fence pve3.',
  });
  const down = having(invented({ off: [3] }), UNFENCED).health;
  assert.equal(
    down.headline,
    'Pacemaker cannot fence pve3. pve3 is offline. Degraded: one more failure makes the cluster read-only.',
  );
});

test('a warning is counted in the sidebar and makes no strip, and a note changes nothing', () => {
  const { sidebar, strip } = statementsOf(having(invented(), SLOW));
  assert.deepEqual([sidebar, strip], [{ tone: 'warn', words: '1 warning' }, '']);
  assert.equal(having(invented(), { ...SLOW, severity: 'info' }).health.label, 'Partly verified');
});

test('a dead node that the ring has yet to drop is no link that is down, and its guests are not running', () => {
  const [one, two] = [1, 2].map((self) => missing(inventedReport({ name: 'prod', nodes: 3 }, self), 3));
  const cluster = viewOf([one ?? null, two ?? null, null]);
  assert.equal(cluster.health.headline, 'No link works between pve3 and 2 other nodes.');
  const guests = [inventedGuest(101), inventedGuest(103, { node: 'pve3' })];
  const shown = withoutSilentNodes(guests, cluster, (hostId) => hostId !== 'host3');
  assert.deepEqual(
    shown.map(({ state }) => state),
    ['running', 'unknown'],
  );
});

test('lowered votes show as forced quorum', () => {
  const alone = inventedReport({ name: 'prod', nodes: 3, off: [2, 3] }, 1);
  const engine = alone.engine ?? assert.fail();
  const quorum = { ...engine.quorum, quorate: true, expectedVotes: 1, quorum: 1 };
  const { headline } = viewOf([
    { ...alone, fileSystem: null, services: [], engine: { ...engine, quorum } },
    null,
    null,
  ]).health;
  assert.match(headline, /Quorum is forced on pve1: the expected votes were lowered from 3 to 1\./);
});

test('an old health check no longer says that the QDevice is missing', () => {
  const cluster = invented();
  const last = inventedCheckup(cluster, [finding('no-witness', 'warning', 'The cluster has no QDevice.')]);
  assert.deepEqual(
    [false, true].map((isOld) => examined(cluster, last, isOld).health.label),
    ['1 warning', 'Partly verified'],
  );
});

test('a node that loses quorum beside an armed watchdog has a countdown, and one that boots without quorum has none', () => {
  const watchdog = { by: 'sbd', timeoutS: 60 } as const;
  const reports = (apart: number[]): NodeReport[] =>
    [1, 2, 3].map((self) => ({
      ...inventedReport({ name: 'prod', nodes: 3, apart }, self),
      ...(apart.includes(self) && { watchdog }),
    }));
  const lost = viewOf(reports([3]), viewOf(reports([])), 1_000);
  assert.equal(lost.health.headline, 'pve3 is cut off. pve3 will be reset by its watchdog.');
  const later = viewOf(reports([3]), lost, 19_000);
  assert.match(describeAlarm(later.health.alarm, 19_000), /pve3 will be reset by its watchdog in about 42 s\.$/);
  assert.equal(viewOf(reports([]), later, 20_000).health.reset, null);
  const reset = viewOf([...reports([3]).slice(0, 2), null], later, 65_000);
  const booted = viewOf(reports([3]), reset, 120_000);
  assert.deepEqual(
    [reset, booted].map((one) => one.members[2]?.resetsAtMs),
    [undefined, undefined],
  );
});

test('a resource on a pending node is not shown as running', () => {
  assert.equal(resourceWords(inventedResource('service:web', null)).label, 'Not running');
  const monitor = `<r><summary><current_dc with_quorum="true"/></summary>
    <nodes><node name="pve1" online="true" pending="true"/><node name="pve2" online="true"/></nodes>
    <resources><resource id="web" role="Started" active="true" managed="true"><node name="pve1"/></resource></resources></r>`;
  const cib =
    '<cib><configuration><resources><primitive id="web" class="systemd" type="web"/></resources></configuration></cib>';
  const { nodes, resources } = readMonitor(monitor, readConfiguration(cib));
  const unclean = readMonitor(monitor.replace('pending=', 'unclean='), readConfiguration(cib));
  assert.equal(unclean.resources[0]?.doubt, 'unknown');
  assert.deepEqual(
    resources.map((resource) => resourceWords(resource).label),
    ['Unknown'],
  );
  assert.deepEqual(haVerdict(inventedHa([inventedResource('service:web', 'pve2')], { nodes })), {
    tone: 'warn',
    text: 'HA is waiting for pve1.',
  });
});

function randomScene(chance: Chance, nodes: number): InventedCluster {
  const some = (probability: number): number[] =>
    Array.from({ length: nodes }, (_, index) => index + 1).filter(() => chance.happens(probability));
  const off = some(0.15);
  const apart = some(chance.happens(0.4) ? 0.4 : 0);
  return { name: 'prod', nodes, off, apart, brokenLink: some(0.1), withoutFiles: some(0.05) };
}

test('no two statements contradict each other, whichever nodes have noticed a change', () => {
  for (let seed = 1; seed <= 1500; seed++) {
    const chance = seeded(seed);
    const nodes = 2 + chance.below(5);
    const before = randomScene(chance, nodes);
    const after = randomScene(chance, nodes);
    const lagging = chance.happens(0.5) ? 0.4 : 0;
    const reports = Array.from({ length: nodes }, (_, index) => {
      const scene = chance.happens(lagging) ? before : after;
      if (scene.off?.includes(index + 1)) return null;
      // The links to a node go down before the ring drops it.
      const gone = scene === before && chance.happens(0.5) ? (after.off ?? []) : [];
      return gone.reduce(missing, inventedReport(scene, index + 1));
    });
    const cluster = having(viewOf(reports), ...[UNFENCED, SLOW].filter(() => chance.happens(0.25)));
    const said = statementsOf(cluster);
    assert.deepEqual(contradictions(said), [], `seed ${seed}: ${JSON.stringify(said)}`);
  }
});
