/** Tests the rules of agent/core/health on clusters with our agent. adopt-cluster.test.ts has those without it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findingOfCheck } from '../../../agent/core/health/precheck.ts';
import { findingText } from '../../../agent/core/health/finding.ts';
import { fault } from '../../../agent/core/health/node/fault.ts';
import { healthProblemOf } from '../../../agent/core/health/node/reported.ts';
import type { ClusterView, ConnectionState } from '../../../electron/host/api.ts';
import { whyRefused } from '../../../electron/host/drivers/check-gate.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { inventedSnapshot, type InventedCluster } from '../../e2e/invented-clusters.ts';
import { report } from '../app/node-reports.ts';

const view = (more: Partial<InventedCluster>): ClusterView =>
  inventedSnapshot([{ name: 'prod', nodes: 3, ...more }]).clusters[0] ?? assert.fail();
const messages = (more: Partial<InventedCluster>): string[] => view(more).findings.map(({ message }) => message);

test('a healthy cluster has no finding, and the links of a node that is off are none', () => {
  assert.deepEqual(messages({}), []);
  assert.deepEqual(messages({ off: [3] }), []);
});

test('a link that is down is one finding, however many pairs it parts', () => {
  const [found, ...others] = view({ nodes: 32, brokenLink: [5] }).findings;
  assert.equal(found?.message, 'Link 1 between pve5 and 31 other nodes is down; the cluster is using another link.');
  assert.deepEqual([found.id, found.severity, found.nodes, others], ['link-down', 'warning', ['pve5'], []]);
  assert.deepEqual([found.evidence.length, found.evidence[0]], [6, { node: 'pve1', text: 'No connection to pve5.' }]);
  assert.deepEqual(messages({ detour: { between: [2, 3], through: 1 } }), [
    'Link 0 between pve2 and pve3 is down.',
    'Link 1 between pve2 and pve3 is down.',
  ]);
});

test('a file that was never loaded is a finding, except while a change is under way', () => {
  const report = { localConfigVersion: 15 };
  assert.equal(
    messages({ report })[0],
    'The cluster engine on pve1 is running version 14, but the file on disk is version 15.',
  );
  assert.deepEqual(messages({ report: { ...report, underWay: 'ann is applying version 15.' } }), []);
});

test('the findings of a node arrive from its agent', () => {
  const shown = (more: Partial<InventedCluster>): string[] => (view(more).members[0]?.findings ?? []).map(findingText);
  const findings = [fault('machine', 'disk-full', 'the disk of /var is full', 'free up disk space')];
  const trouble = healthProblemOf(findings);
  assert.deepEqual(shown({ report: { findings, trouble } }), ['The disk of /var is full. Free up disk space.']);
  assert.deepEqual(shown({ withoutFiles: [1] }), ['/etc/pve is not working on pve1. It was killed by signal 9.']);
});

test('a rejected corosync.conf is one finding, which does not block the change that corrects it', () => {
  const rejectedConf = { version: 15, runs: 14, reason: 'nosuchhost does not resolve', line: 7, sinceMs: 0 };
  const cluster = view({ report: { rejectedConf } });
  assert.deepEqual(
    cluster.findings.map(({ fault: id, message }) => [id, message]),
    [
      [
        'conf-rejected',
        'Version 15 of corosync.conf cannot be used: nosuchhost does not resolve, line 7. pve1, pve2 and pve3 are running version 14.',
      ],
    ],
  );
  assert.deepEqual(cluster.rejectedConf, { ...rejectedConf, nodes: ['pve1', 'pve2', 'pve3'] });
  assert.equal(whyRefused(cluster, new Map(), 'start'), null);
});

test('when no node responds, that is the only finding, and it says how the connections fail', () => {
  const stale = { ...report({ local: 1 }), localConfigVersion: 9 };
  const findWith = (connection: ConnectionState): string[][] => {
    const reports = [{ hostId: 'h1', reachable: false, report: stale, reportedMs: 0, heardMs: 0 }];
    const cluster = clusterView('demo', 'demo', reports, [{ id: 'h1', address: '10.0.0.1', connection }], null, 0);
    return cluster?.findings.map(({ id, lead }) => [id, lead]) ?? [];
  };
  const lost = { kind: 'unreachable', reason: '', sinceMs: 0, retryAtMs: 0 } as const;
  assert.deepEqual(findWith(lost), [['no-contact', 'SSH is not responding on any node.']]);
  assert.deepEqual(findWith({ ...lost, refused: true }), [['no-contact', 'The nodes refuse SSH connections.']]);
  assert.deepEqual(findWith({ kind: 'connecting' }), [['no-contact', 'The app is not connected to any node.']]);
});

test('the states of a check are on the one scale', () => {
  const severities = (['fail', 'warn', 'pass'] as const).map(
    (state) => findingOfCheck({ id: 'a', title: 'A', detail: 'b', state }).severity,
  );
  assert.deepEqual(severities, ['error', 'warning', 'info']);
});
