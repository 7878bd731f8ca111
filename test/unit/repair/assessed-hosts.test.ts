/** The repair takes its hosts, strays and partitions from the functions of the assessment, and its facts from the observations. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findPartitions, rankPartitions } from '../../../agent/core/health/cluster/partitions.ts';
import { listReporters } from '../../../agent/core/health/cluster/identify.ts';
import type { EngineStatus } from '../../../agent/core/health/observation/engine-status.ts';
import { known, unreadable, valueOf } from '../../../agent/core/health/observation/observation.ts';
import type { RepairHost } from '../../../agent/core/repair/evidence.ts';
import { rosterOf, withoutNodes } from '../../../agent/core/repair/roster.ts';
import { changesOf, FAULTS, SimulatedCluster } from './simulated-cluster.ts';
import { assessHosts } from './simulated-host.ts';

function withEngine(host: RepairHost, change: Partial<EngineStatus>): RepairHost {
  const engine = known({ ...(valueOf(host.observation.engine) ?? assert.fail()), ...change }, 0);
  return { ...host, observation: { ...host.observation, engine } };
}

test('two hosts that have swapped their addresses keep their names, in the status and in the plan', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  for (const node of cluster.nodes) cluster.stop(node);
  cluster.node(0).address = '192.0.2.2';
  cluster.node(1).address = '192.0.2.1';
  const { assessment, hosts } = cluster.evidence();
  const ids = ['host-n1', 'host-n2', 'host-n3'];
  assert.deepEqual(
    rosterOf(cluster.conf, hosts).members.map(({ node }) => node.id),
    ids,
  );
  assert.deepEqual(
    assessment.nodes.map(({ host }) => host?.id),
    ids,
  );
});

test('a host that has lost its file and its address is known by its key', () => {
  const cluster = new SimulatedCluster('plain', 3);
  for (const fault of ['missing file', 'one address'] as const) FAULTS[fault](cluster, cluster.node(2));
  assert.equal(cluster.evidence().assessment.nodes[2]?.stray?.id, 'host-n3');
  assert.ok(changesOf(cluster.plan()).includes('n3 start corosync'));
  cluster.node(2).key = 'key of another cluster';
  assert.deepEqual(cluster.plan().steps, []);
});

test('partitions without a ring id are told apart by their members', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  cluster.node(2).network = 1;
  const hosts = cluster.evidence().hosts.map((host) => withEngine(host, { ringId: null }));
  assert.deepEqual(
    findPartitions(listReporters(hosts)).partitions.map(({ nodeIds }) => nodeIds),
    [[1, 2], [3]],
  );
});

test('a node that cannot form a ring is not restarted without a cause', () => {
  const cluster = new SimulatedCluster('agent', 3);
  cluster.node(2).network = 1;
  const evidence = cluster.evidence();
  const hosts = evidence.hosts.map((host) =>
    host.id === 'host-n3' ? withEngine(host, { state: { kind: 'forming' } }) : host,
  );
  const { causes, steps } = cluster.plan({}, { ...evidence, ...assessHosts(hosts, 'demo') });
  assert.deepEqual([causes.map(({ kind }) => kind), steps], [['unknown'], []]);
});

test('the last node is no fork because the removed ones return with their older file, unless its key is another', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  const text = withoutNodes(cluster.conf, cluster.nodes.slice(1)).replace('version: 5', 'version: 6');
  const isFork = (key: string): boolean => {
    Object.assign(cluster.node(0), { key, disk: text, shared: text, loaded: { text, key, expected: null } });
    return rankPartitions(listReporters(cluster.evidence().hosts)).some((partition) => partition.isFork);
  };
  assert.deepEqual([isFork('first key'), isFork('own key')], [false, true]);
});

for (const [count, removed] of [
  [2, 1],
  [4, 2],
] as const)
  test(`a key that is replaced after removing ${removed} of ${count} nodes does not let their data win when they boot`, () => {
    const cluster = new SimulatedCluster('proxmox', count);
    const text = withoutNodes(cluster.conf, cluster.nodes.slice(-removed)).replace('version: 5', 'version: 6');
    const key = 'new key';
    for (const node of cluster.nodes.slice(0, -removed))
      Object.assign(node, { key, disk: text, shared: text, loaded: { text, key, expected: null } });
    const { assessment } = cluster.evidence();
    assert.deepEqual([assessment.nodes.length, assessment.facts.unlisted.length], [count - removed, removed]);
    assert.deepEqual(cluster.plan().steps, []);
  });

test('a file that could not be read is not called missing', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  const late = unreadable('timed out', 0);
  const evidence = cluster.evidence(({ hostname }) =>
    hostname === 'n2' ? { storedConf: null, observation: { diskConf: late, sharedConf: late } } : {},
  );
  const { blockers, causes, nodes, steps } = cluster.plan({}, evidence);
  assert.deepEqual([causes, steps, nodes[1]?.disk, nodes[1]?.shared], [[], [], null, null]);
  assert.match(blockers.join(), /^n2: Could not read \/etc\/corosync\/corosync\.conf: timed out\./);
});

test('a Corosync beside the bundled engine is no part of the cluster, whether it runs or is masked', () => {
  const cluster = new SimulatedCluster('agent', 3);
  const evidence = cluster.evidence(({ ring, services }) => ({
    ring: ring && { ...ring, cmap: null },
    services: { ...services, corosync: { isRunning: true, boot: 'masked' } },
    observation: { runningConf: known({ 'totem.version': '2', 'totem.cluster_name': 'debian' }, 0) },
  }));
  const { causes, steps } = cluster.plan({}, evidence);
  assert.deepEqual([causes, steps], [[], []]);
});

test('the last known file of a node that is back, and that the app cannot read yet, is not reported', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  const old = cluster.conf.replace('version: 5', 'version: 4\n  rrp_mode: passive').replace('linknumber', 'ringnumber');
  const { hosts } = cluster.evidence(({ hostname }) => (hostname === 'n3' ? { diskConf: old, sharedConf: old } : {}));
  const listFileFindings = (isLive: boolean): string[] =>
    assessHosts(
      hosts.map((host) => (host.id === 'host-n3' ? { ...host, isLive } : host)),
      'demo',
    ).assessment.findings.flatMap(({ check, id, severity }) => (check === 'reboot' && severity !== 'info' ? id : []));
  assert.notDeepEqual(listFileFindings(true), []);
  assert.deepEqual(listFileFindings(false), []);
});

test('Pacemaker is not started on a node whose nodelist was cut down while the others were stopped', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  for (const node of cluster.nodes) cluster.stop(node);
  cluster.node(2).disk = withoutNodes(cluster.conf, cluster.nodes.slice(0, 2));
  cluster.start(cluster.node(2), 'corosync');
  const { blockers, steps } = cluster.plan();
  assert.deepEqual(steps, []);
  assert.match(blockers.join(), /^Pacemaker may fence n1 and n2 .* stop Corosync on n3, and run the repair again/);
  const stopped = cluster.evidence().assessment.allFindings.find(({ id }) => id === 'pacemaker-stopped');
  assert.match(stopped?.remedy?.doNot ?? '', /^Do not start Pacemaker yet: the running nodelist lacks n1 and n2/);
  cluster.stop(cluster.node(2));
  const next = cluster.plan();
  assert.equal(rosterOf(next.conf.text, cluster.evidence().hosts).members.length, 3);
  assert.ok(changesOf(next).includes('n1 start pacemaker'));
});
