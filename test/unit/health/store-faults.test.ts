/** A member that cannot store writes counts nowhere: the verdict, the failure tolerance, What if and may-stop all agree on that. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatProblems } from '../../../agent/core/health/presenter/plain-text.ts';
import { storeFinding, type StoreFault } from '../../../agent/core/health/node/store-fault.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { StoreWatch } from '../../../agent/pmxcfs/store-watch.ts';
import { afterFailures } from '../../../agent/core/quorum/failures.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { factsOf } from '../../../renderer/features/may-stop/facts-of.ts';
import { NO_FAILURE, outcomeOf, survivals } from '../../../renderer/features/topology/outcome.ts';
import { quorumWords } from '../../../renderer/shared/words/cluster-words.ts';
import { describeStopAnswer } from '../../stop-sentences.ts';
import { inventedReport, withCapabilities } from '../../e2e/invented-clusters.ts';
import { whyRefused } from '../../../agent/core/guard/guard.ts';

const FULL: StoreFault = { nodeId: 3, name: 'pve3', cause: 'its disk is full', step: 'free up space on that disk' };
const FROZEN: StoreFault = { ...FULL, cause: 'its pmxcfs is not responding', isFrozen: true };

interface Scene {
  readonly nodes: number;
  readonly fault: StoreFault;
  /** The nodes to which the app is connected. */
  readonly connected: readonly number[];
  readonly off?: number;
}

function reportOf(id: number, { fault, nodes, off }: Scene): NodeReport {
  const report = inventedReport({ name: 'prod', nodes }, id);
  const { engine, fileSystem } = report;
  assert.ok(engine !== null && fileSystem !== null);
  const isOwn = id === fault.nodeId;
  const refuses = isOwn || off !== undefined;
  const members = engine.members.map((member) =>
    member.nodeId === off ? { ...member, state: 'absent' as const } : member,
  );
  const totalVotes = off === undefined ? nodes : nodes - 1;
  return {
    ...report,
    findings: isOwn ? [storeFinding(fault)] : [],
    engine: { ...engine, members, quorum: { ...engine.quorum, quorate: !refuses, totalVotes } },
    fileSystem: {
      ...fileSystem,
      ...(refuses && { synced: false, writability: { kind: 'read-only', reason: 'Too few nodes.' } }),
      stores: { hasQuorum: true, faults: [fault] },
    },
  };
}

function viewOf(reports: readonly NodeReport[]): ClusterView {
  const hosts = reports.map((report) => ({
    hostId: report.hostname,
    reachable: true,
    report,
    reportedMs: 0,
    heardMs: 0,
  }));
  return withCapabilities(clusterView('prod', 'prod', hosts, [], null, 0) ?? assert.fail());
}

const sceneOf = (scene: Scene): ClusterView => viewOf(scene.connected.map((id) => reportOf(id, scene)));
const stop = (cluster: ClusterView, id: number) =>
  mayStop(factsOf({ cluster, guests: [], operations: [], details: null }, id, 'off'));

for (const [nodes, fault, survives] of [
  [3, FULL, 0],
  [5, FULL, 1],
  [5, FROZEN, 0],
] as const)
  for (const connected of fault.isFrozen ? [[1], [1, 2]] : [[1], [3], [1, 2, 3]])
    test(`${nodes} nodes, seen from ${connected.join()}, and on pve3 ${fault.cause}`, () => {
      const cluster = sceneOf({ nodes, fault, connected });
      assert.equal(cluster.health.survives, survives);
      assert.equal(cluster.health.level, survives === 0 ? 'degraded' : 'notice');
      assert.match(cluster.health.headline, /^pve3 cannot store changes to \/etc\/pve: its /);
      const advice = [cluster.health.headline, ...formatProblems(cluster).flat()].join(' ');
      assert.match(advice, /[Ff]ree up space/);
      assert.equal(survivals(cluster, [])[0]?.answer, survives === 0 ? 'no' : 'yes');
      for (const id of [1, 2, 3]) {
        const isSafe = id === 3 || survives > 0;
        assert.equal(outcomeOf(cluster, { ...NO_FAILURE, nodeIds: [id] }).quorate, isSafe, `What if ${id}`);
        assert.equal(stop(cluster, id).answer, isSafe ? 'yes' : 'no', describeStopAnswer(stop(cluster, id)));
      }
    });

test('when writes fail because of it, nothing blames the quorum', () => {
  const cluster = sceneOf({ nodes: 3, fault: FULL, connected: [1, 3], off: 2 });
  assert.equal(cluster.health.level, 'read-only');
  for (const text of [
    cluster.health.headline,
    cluster.summary,
    whyRefused(
      { clusters: [withCapabilities(cluster)], hosts: [], operations: [], marks: {} },
      { action: 'edit-files', id: cluster.id },
    )?.message ?? '',
    describeStopAnswer(stop(cluster, 1)),
  ]) {
    assert.match(
      text,
      /pve3 cannot store changes to \/etc\/pve: its disk is full\. On pve3, free up space on that disk\./,
    );
    assert.doesNotMatch(text, /no quorum/i);
  }
  assert.equal(quorumWords(cluster), 'Cannot store writes');
});

test('the vote of a QDevice does not stand in for a node that is online and stores nothing', () => {
  const ring = [1, 2, 3, 4].map((id) => ({ nodeId: id, votes: 1 }));
  const qdevice = { votes: 1, members: ring.map((node) => ({ ...node, votes: true })) };
  const quorum = {
    quorate: true,
    expectedVotes: 5,
    totalVotes: 5,
    quorum: 3,
    flags: [],
    witness: qdevice,
    notStoring: [{ nodeId: 3 }],
  };
  assert.deepEqual(afterFailures([1], ring, quorum, 'tree'), { votes: 4, quorate: false, lacksStores: true });
  assert.deepEqual(afterFailures([1, 3], ring, quorum, 'tree'), { votes: 3, quorate: true });
});

test('a pmxcfs that is starting is no fault, unless it stays away or writes fail', () => {
  const ring = [1, 2, 3].map((id) => ({ nodeId: nodeId(id), name: `pve${id}`, state: 'member' as const }));
  const evidence = { ring, hasQuorum: true, replicas: [1, 2], published: new Map(), silent: [], isRefusing: false };
  const watch = new StoreWatch('systemctl restart ringmaster-pmxcfs');
  const namesAt = (nowMs: number, more = {}): string[] =>
    watch.evaluate({ ...evidence, ...more }, nowMs).faults.map(({ name }) => name);
  assert.deepEqual([namesAt(0), namesAt(1_000, { isRefusing: true }), namesAt(5_000)], [[], ['pve3'], ['pve3']]);
  assert.deepEqual([namesAt(6_000, { replicas: [1, 2, 3] }), namesAt(7_000)], [[], []]);
});
