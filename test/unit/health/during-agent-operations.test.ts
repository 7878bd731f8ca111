/** The passing states that hosts/health/agent-operations has recorded: no alarm while the app changes the node, and one afterwards. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import type { ClusterState, ConnectionState } from '../../../electron/host/api.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import type { AgentHostReport } from '../../../electron/host/fleet/host-report.ts';
import { witness } from '../app/node-reports.ts';

const CONNECTED: ConnectionState = { kind: 'connected', sudo: false };

function assess(reports: readonly AgentHostReport[], changing: string | null, connection = CONNECTED): ClusterState {
  const hosts = reports.map(({ hostId: id }) => ({
    id,
    address: '',
    connection,
    changing: id === changing ? 'Change' : null,
  }));
  return clusterView('demo', 'demo', reports, hosts, null, 1000) ?? assert.fail();
}

const isAlarm = ({ health }: ClusterState): boolean => isWorse(health.level, 'notice');
const advisesForce = (cluster: ClusterState): boolean => JSON.stringify(cluster).includes('pvecm expected');

/** All votes are there, and /etc/pve is being synchronized. */
function synchronizing(local: number): AgentHostReport {
  const host = witness({ local });
  const { engine, fileSystem } = host.report;
  assert.ok(engine && fileSystem);
  const report: NodeReport = {
    ...host.report,
    engine: { ...engine, quorum: { ...engine.quorum, quorate: false } },
    fileSystem: { ...fileSystem, synced: false, writability: { kind: 'read-only', reason: 'synchronizing' } },
  };
  return { ...host, report };
}

test('a new cluster whose engine is starting gets no advice to force quorum', () => {
  const starting = [witness({ local: 1, nodes: 1, ring: [], state: { kind: 'forming' } })];
  assert.deepEqual([isAlarm(assess(starting, 'h1')), advisesForce(assess(starting, 'h1'))], [false, false]);
  assert.equal(isAlarm(assess(starting, null)), true);
});

test('a cluster that has all its votes is never told to force quorum', () => {
  const reports = [1, 2, 3].map(synchronizing);
  for (const changing of ['h1', null]) assert.equal(advisesForce(assess(reports, changing)), false);
  assert.deepEqual([isAlarm(assess(reports, 'h1')), isAlarm(assess(reports, null))], [false, true]);
});

test('the only node may be silent while its agent is replaced, as long as SSH works', () => {
  const silent = [witness({ local: 1, nodes: 1 }, false)];
  assert.equal(isAlarm(assess(silent, 'h1')), false);
  assert.equal(isAlarm(assess(silent, 'h1', { kind: 'unreachable', reason: '', sinceMs: 0 })), true);
  assert.equal(isAlarm(assess(silent, null)), true);
});

test('a quorum that is lost with another node is an alarm during the change', () => {
  const cluster = assess(
    [witness({ local: 2, ring: [2] }), witness({ local: 1 }, false), witness({ local: 3 }, false)],
    'h1',
  );
  assert.deepEqual([isAlarm(cluster), cluster.health.checks[0]?.answer], [true, 'no']);
});
