/** The passing states that hosts/health/agent-operations has recorded: no alarm while the app changes the node, and one afterwards. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import { isMarkedAsChanging, markChange } from '../../../agent/node/task-log/change-mark.ts';
import { processMark } from '../../../agent/os/process-state.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import type { ClusterState, ConnectionState } from '../../../electron/host/api.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import type { AgentHostReport } from '../../../electron/host/fleet/host-report.ts';
import { reporter } from '../app/node-reports.ts';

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
  const host = reporter({ local });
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
  const starting = [reporter({ local: 1, nodes: 1, ring: [], state: { kind: 'forming' } })];
  assert.deepEqual([isAlarm(assess(starting, 'h1')), advisesForce(assess(starting, 'h1'))], [false, false]);
  assert.equal(isAlarm(assess(starting, null)), true);
});

test('a cluster that has all its votes is never told to force quorum', () => {
  const reports = [1, 2, 3].map(synchronizing);
  for (const changing of ['h1', null]) assert.equal(advisesForce(assess(reports, changing)), false);
  assert.deepEqual([isAlarm(assess(reports, 'h1')), isAlarm(assess(reports, null))], [false, true]);
});

test('the only node may be silent while its agent is replaced, as long as SSH works', () => {
  const silent = [reporter({ local: 1, nodes: 1 }, false)];
  assert.equal(isAlarm(assess(silent, 'h1')), false);
  assert.equal(isAlarm(assess(silent, 'h1', { kind: 'unreachable', reason: '', sinceMs: 0 })), true);
  assert.equal(isAlarm(assess(silent, null)), true);
});

test('the changes of a command count too: a node reports its own, and a member the nodes that join', () => {
  const telling = (host: AgentHostReport, more: Partial<NodeReport>) => ({
    ...host,
    report: { ...host.report, ...more },
  });
  const starting = reporter({ local: 1, nodes: 1, ring: [], state: { kind: 'forming' } });
  const waiting = reporter({ local: 1, nodes: 2, ring: [1] });
  for (const host of [telling(starting, { isChanging: true }), telling(waiting, { joining: [2] })])
    assert.deepEqual([isAlarm(assess([host], null)), advisesForce(assess([host], null))], [false, false]);
  assert.equal(isAlarm(assess([waiting], null)), true);
  // The last report of a node that has died in its change explains nothing.
  const died = telling(reporter({ local: 2, nodes: 2 }, false), { isChanging: true });
  assert.equal(isAlarm(assess([waiting, died], null)), true);
});

test('the mark of a task ends with its failure, with its process, and soon after its success', (context) => {
  const layout = { run: mkdtempSync(join(tmpdir(), 'ringmaster-mark-')) };
  context.after(() => rmSync(layout.run, { recursive: true }));
  const own = processMark(process.pid) ?? assert.fail();
  const isMarkedAfter = (outcome: string, laterMs = 0, mark = own, kind = 'join'): boolean => {
    markChange(layout, { kind, outcome, process: mark });
    return isMarkedAsChanging(layout, Date.now() + laterMs);
  };
  assert.equal(isMarkedAfter('running', 0, own, 'back-up-guest'), false);
  assert.deepEqual([isMarkedAfter('running', 60_000), isMarkedAfter('running', 600_000)], [true, false]);
  assert.deepEqual([isMarkedAfter('failed'), isMarkedAfter('running', 0, `${own}0`)], [false, false]);
  assert.deepEqual([isMarkedAfter('done'), isMarkedAfter('done', 5_000)], [true, false]);
});

test('a quorum that is lost with another node is an alarm during the change', () => {
  const cluster = assess(
    [reporter({ local: 2, ring: [2] }), reporter({ local: 1 }, false), reporter({ local: 3 }, false)],
    'h1',
  );
  assert.deepEqual([isAlarm(cluster), cluster.health.checks[0]?.answer], [true, 'no']);
});
