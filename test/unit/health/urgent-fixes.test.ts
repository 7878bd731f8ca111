/** The fixes that run against a clock on Proxmox VE: when they are offered, and that nothing comes before them. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import { findingKey, withEffects, type Finding } from '../../../agent/core/health/finding.ts';
import type { ClusterEvidence } from '../../../agent/core/repair/evidence.ts';
import { planUrgentFixes } from '../../../agent/core/repair/urgent-plan.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { readRepairFacts } from '../../../electron/host/drivers/repair/read-evidence.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { listProblems } from '../../../agent/core/health/presenter/problems.ts';
import { withCapabilities } from '../../e2e/invented-clusters.ts';
import { conf, NAMES, partition, reportOf, STOPPED } from '../adopted/recorded-cluster.ts';
import { SimulatedCluster } from '../repair/simulated-cluster.ts';
import { haFiles, manager, on, read, see, unit, type Answers, type Scene } from './proxmox-scenes.ts';

const HUNG = { 'tree-hangs': 'yes', 'tree-conf': { kind: 'late' } } as const;

const listCauses = (view: ClusterState): Finding[] =>
  listProblems(withCapabilities(view)).map(({ finding }) => finding);

/** The commands of the first problem on the page, if that is urgent. */
function listUrgent(view: ClusterState): string[] {
  const [first, ...others] = listCauses(view);
  assert.ok(others.every(({ remedy }) => remedy?.averts === undefined));
  return first?.remedy?.averts ? (first.remedy.steps ?? []).map(({ command, node }) => `${node}: ${command}`) : [];
}

/** The app has seen the healthy cluster before, so it counts down for a node that loses quorum. */
function seeAfterHealthy(scene: Scene): ClusterState {
  const reports = read(scene).map((host, index) => reportOf(`${NAMES[index]}`, host));
  return (
    clusterView(
      'payroll',
      'payroll',
      reports,
      [],
      see(() => ({})),
      0,
    ) ?? assert.fail()
  );
}

const withoutDb2 =
  (own: Answers): Scene =>
  (name) =>
    name === 'db2' ? own : { quorum: partition([1, 3], 3, NAMES.indexOf(name) + 1) };

describe('a watchdog that is running out', () => {
  test('puts the restart of a hung pmxcfs first, even before a guest that runs twice', () => {
    const view = see((name) => ({ ...(name === 'db2' ? HUNG : { guests: 'vm:100' }) }));
    assert.deepEqual(listUrgent(view), [
      'db2: timeout 2 systemctl stop pve-cluster || systemctl kill --signal=KILL pve-cluster; systemctl start pve-cluster',
    ]);
    assert.match(listCauses(view)[0]?.remedy?.text ?? '', /^Act now to avert the reset of db2\./);
    assert.equal(listCauses(view)[1]?.fault, 'running-twice');
    assert.deepEqual(listUrgent(see(on('db2', { ...HUNG, 'ha-node': 'watchdog closed\nlrm running' }))), []);
  });

  test('is not averted on a node whose guests the majority recovers', () => {
    for (const expectedVotes of [3, 1]) {
      const view = seeAfterHealthy(withoutDb2({ ...HUNG, quorum: partition([2], expectedVotes) }));
      assert.ok(
        listCauses(view)
          .flatMap(withEffects)
          .some(({ fault }) => fault === 'pmxcfs-hangs'),
      );
      assert.deepEqual(listUrgent(view), []);
    }
  });

  const stopped = { ...STOPPED, running: 'pmxcfs\nwatchdog-mux', units: unit('corosync', 'failed', 'enabled') };

  test('is averted by starting the Corosync that has stopped', () => {
    const view = seeAfterHealthy(withoutDb2(stopped));
    assert.deepEqual(listUrgent(view), ['db2: systemctl start corosync']);
    assert.ok(listCauses(view)[0]?.effects?.some(({ fault }) => fault === 'reset-coming'));
    assert.deepEqual(listUrgent(seeAfterHealthy((name) => (name === 'db1' ? { quorum: partition([1]) } : stopped))), [
      'db2: systemctl start corosync',
      'db3: systemctl start corosync',
    ]);
  });

  test('is averted by resuming a Corosync that hangs', () => {
    const silent = Object.fromEntries(['cmap', 'quorum', 'stats'].map((name) => [name, { kind: 'late' } as const]));
    assert.deepEqual(listUrgent(see(withoutDb2(silent))), ['db2: systemctl kill --signal=CONT corosync']);
    assert.deepEqual(listUrgent(see(withoutDb2({ ...silent, 'ha-files': haFiles({ db2: 1 }) }))), []);
  });

  test('starts no Corosync whose node has other files, or has written under a quorum of its own', () => {
    for (const own of [
      { conf: `${conf}# edited\n` },
      { key: 'ba9876543210\nbytes 256' },
      { units: unit('corosync', 'inactive', 'masked') },
      { 'ha-files': haFiles({ db2: 1 }) },
    ])
      assert.deepEqual(listUrgent(seeAfterHealthy(withoutDb2({ ...stopped, ...own }))), [], Object.keys(own).join());
  });
});

describe('pmxcfs in local mode', () => {
  const local = {
    running: 'corosync\npmxcfs\npmxcfs-local',
    'tree-members': '{"nodename": "db1", "version": 0}',
    'ha-node': 'watchdog closed\nlrm running',
  };
  const withoutCrm = { units: unit('pve-ha-crm', 'inactive', 'enabled') };
  const listStops = (...names: string[]): string[] => names.map((name) => `${name}: systemctl stop pve-ha-crm`);

  test('stops its own manager, and the others only if they would recover one of its guests', () => {
    assert.deepEqual(listUrgent(see(on('db3', local))), listStops('db3'));
    assert.deepEqual(
      listUrgent(see(on('db2', { ...local, guests: 'vm:100' }, { guests: '' }))),
      listStops('db2', 'db3', 'db1'),
    );
  });

  test('stops an LRM that would start the guests of an old status', () => {
    assert.deepEqual(listUrgent(see(on('db1', { ...local, guests: '' }))), [
      'db1: systemctl stop pve-ha-lrm',
      ...listStops('db1'),
    ]);
  });

  test('counts down where HA has lost its lock, and returns the node without its database', () => {
    const lost = { ...local, 'ha-node': 'watchdog armed\nlrm running', 'ha-files': haFiles({ db1: 15 }) };
    const view = see(on('db1', lost));
    assert.equal(view.members[0]?.resetsAtMs, 45_000);
    assert.match(
      listUrgent(view).join('\n'),
      /^db1: pkill -x pmxcfs.*\ndb1: .*local-XXXXXX.*\ndb1: systemctl restart pve-cluster$/,
    );
    assert.deepEqual(listUrgent(see(on('db1', { ...lost, conf: `${conf}# edited\n` }))), []);
    assert.equal(see(on('db1', { ...lost, 'ha-files': haFiles() })).health.reset, null, 'it has taken a new lock');
  });

  test('is an alarm at its first reading, also without Corosync, and announces no reset', () => {
    const view = seeAfterHealthy(withoutDb2({ ...STOPPED, ...local, running: 'pmxcfs\npmxcfs-local' }));
    assert.match(
      view.health.headline,
      /HA is about to start guests a second time: pmxcfs is running in local mode on db2\./,
    );
    assert.equal(view.health.reset, null);
    assert.doesNotMatch(JSON.stringify(listCauses(view).map(({ remedy }) => remedy)), /start corosync/);
  });

  test('stops a guest only after the cluster has begun to fence its node', () => {
    const fenced = { ...withoutCrm, 'ha-manager': manager({ state: 'fence' }) };
    const view = see((name) => (name === 'db1' ? { ...withoutCrm, ...local, 'ha-node': 'watchdog closed' } : fenced));
    assert.match(listUrgent(view).join('\n'), /^db1: .*start-stop-daemon --stop[^\n]*$/);
    assert.equal(listCauses(view)[0]?.remedy?.confirmation, 'Stop vm:100 on db1 without a shutdown.');
  });

  test('keeps the managers stopped until Repair has ended it', () => {
    const view = see(on('db1', { ...local, 'ha-node': 'watchdog closed' }, withoutCrm));
    assert.deepEqual(listUrgent(view), []);
    assert.match(listCauses(view).find(({ fault }) => fault === 'no-ha-manager')?.remedy?.doNot ?? '', /^Do not start/);

    const cluster = new SimulatedCluster('proxmox', 3);
    const evidence = cluster.evidence(({ hostname, services }) => ({
      isLocalMode: hostname === 'n1',
      services: { ...services, 'ha-crm': { isRunning: false, boot: 'enabled' } },
    }));
    const steps = cluster.plan({}, evidence).steps.map(({ title, where }) => `${where}: ${title}`);
    assert.ok(steps.includes('n1: Stop pmxcfs in local mode'));
    assert.deepEqual(steps.slice(-3), ['n1: Start pve-ha-crm', 'n2: Start pve-ha-crm', 'n3: Start pve-ha-crm']);
  });
});

test('Repair plans an urgent fix from the observations alone, unless it is deselected', () => {
  const hosts = read(on('db3', { running: 'corosync\npmxcfs\npmxcfs-local' })).map(({ observation }, index) => ({
    id: `${NAMES[index]}`,
    isLive: true,
    observation,
    sshArguments: [],
    needsSudo: false,
    ...readRepairFacts({ answers: new Map(), asked: [], observation, report: null }),
  }));
  const assessment = assessCluster({ hosts }) ?? assert.fail();
  const evidence: ClusterEvidence = { ...new SimulatedCluster('proxmox', 3).evidence(), hosts, assessment };
  const logins = new Map(hosts.map((host) => [host.id, host]));
  const plan = planUrgentFixes(evidence, logins, {}, '/backups');
  assert.deepEqual(
    [plan?.steps.map(({ command, where }) => `${where}: ${command}`), plan?.blockers, plan?.isPartial],
    [['db3: systemctl stop pve-ha-crm'], [], true],
  );
  const fixes = { [findingKey(plan?.causes[0]?.finding ?? assert.fail())]: false };
  assert.equal(planUrgentFixes(evidence, logins, { fixes }, '/backups'), null);
});
