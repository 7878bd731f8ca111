/** What a repair does so that a start of Corosync harms neither the running nodes nor HA. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterEvidence } from '../../../agent/core/repair/evidence.ts';
import { DISARM_COMMANDS } from '../../../electron/host/drivers/adopted/disarm.ts';
import { changesOf, FAULTS, SimulatedCluster } from './simulated-cluster.ts';

test('pve-cluster, which starts Corosync too, waits for the turn of its node', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  for (const node of cluster.nodes) {
    cluster.stop(node);
    node.running.clear();
  }
  const plan = cluster.plan();
  for (const step of plan.steps) {
    assert.ok(cluster.apply(step, plan));
    if (step.action.kind === 'wait-for-members')
      assert.equal(cluster.nodes.filter(({ loaded }) => loaded !== null).length, step.action.count);
  }
  assert.ok(cluster.isQuorate(cluster.node(2)));
});

test('Corosync is not started again beside unreachable nodes that had a newer version', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  cluster.stop(cluster.node(0));
  for (const node of cluster.nodes.slice(1)) cluster.powerOff(node);
  // The message of cmap_sync_activate in Corosync's exec/cmap.c.
  const log = ['[CMAP  ] Received config version (6) is different than my config version (5)! Exiting'];
  const evidence = cluster.evidence(() => ({ log }));
  assert.ok(changesOf(cluster.plan()).includes('n1 start corosync'));
  assert.match(cluster.plan({}, evidence).blockers.join(), /another node had config_version 6/);
  assert.deepEqual(cluster.plan({ missingNodes: 'temporary' }, evidence).blockers, []);
});

test('a repair that raises the version while a node is off says how to bring it back, unless Corosync has the fix', () => {
  const advice = (kind: 'proxmox' | 'pacemaker', corosyncPackage: string | null): string => {
    const cluster = new SimulatedCluster(kind, 5);
    cluster.powerOff(cluster.node(4));
    FAULTS['typo while running'](cluster);
    const { warnings } = cluster.plan(
      {},
      cluster.evidence(() => ({ corosyncPackage })),
    );
    return warnings.find((warning) => warning.includes('systemd.mask')) ?? '';
  };
  for (const affected of [null, '3.1.9-pve4', '3.1.10-pve2', '3.1.11-1'])
    assert.match(
      advice('proxmox', affected),
      /^n5 is offline.*"scp root@192\.0\.2\.1:\/etc\/pve\/corosync\.conf \/etc\/corosync\//,
    );
  for (const fixed of ['3.1.10-pve3', '3.1.10-pve12+bpo12', '3.2.0-pve1']) assert.equal(advice('proxmox', fixed), '');
  // This file has no config_version.
  assert.equal(advice('pacemaker', null), '');
});

test('a node with a new address comes back whichever step is interrupted, and an old upload revives no removed node', () => {
  for (let count = 0; count < 20; count++) {
    const cluster = new SimulatedCluster('pacemaker', 3);
    FAULTS['one address'](cluster, cluster.node(2));
    const first = cluster.plan();
    for (const step of first.steps.slice(0, count)) cluster.apply(step, first);
    const second = cluster.plan();
    for (const step of second.steps) assert.ok(cluster.apply(step, second), `${step.id} after ${count} steps`);
    assert.equal(cluster.membersOf(cluster.node(0)).length, 3, `after ${count} steps`);
  }
  const pair = new SimulatedCluster('pacemaker', 2);
  pair.node(0).staged = new SimulatedCluster('pacemaker', 3).conf;
  assert.deepEqual(pair.plan().causes, []);
});

test('forced quorum ends before Pacemaker stops, because Pacemaker would first fence the other nodes', () => {
  const cluster = new SimulatedCluster('pacemaker', 3);
  for (const index of [0, 1]) cluster.stop(cluster.node(index));
  FAULTS['other key'](cluster, cluster.node(2));
  Object.assign(cluster.node(2).loaded ?? {}, { expected: 1 });
  assert.deepEqual(changesOf(cluster.plan()).slice(1, 3), ['n3 restore-votes', 'n3 stop pacemaker']);
});

test('HA is disarmed around the restart of a quorate partition, and the plan names the nodes where it cannot be', () => {
  const cluster = new SimulatedCluster('proxmox', 3);
  const armedOn = (...names: string[]) =>
    cluster.evidence(({ hostname }) => ({
      ha: { resources: [], hasFencing: true },
      isWatchdogArmed: names.includes(hostname),
    }));
  // Only a restart of all nodes can change the transport.
  cluster.write(
    cluster.node(0),
    cluster.conf.replace('version: 5', 'version: 6\n  transport: udpu').replace('secauth: on', 'secauth: off'),
  );
  const planOf = (evidence: ClusterEvidence) => cluster.plan({ fileEdit: 'complete' }, evidence);
  assert.doesNotMatch(changesOf(planOf(armedOn())).join(), /arm-ha/);

  const plan = planOf(armedOn('n2'));
  assert.deepEqual([plan.blockers, changesOf(plan)[0], changesOf(plan).at(-1)], [[], 'n1 disarm-ha', 'n1 arm-ha']);
  assert.match(plan.script, /disarm-ha freeze\n.*run n2 <<'END'\n[^']*watchdog-mux.*stop corosync.* arm-ha\nEND\n\)/s);
  assert.doesNotMatch(plan.warnings.join(), /cannot be disarmed/);

  const disarming = { ...DISARM_COMMANDS['proxmox-services'], isPerNode: true, warning: '' };
  const { script } = planOf({ ...armedOn('n2'), disarming });
  assert.deepEqual(
    [...script.matchAll(/^run (\w+) <<'END'\nsystemctl (.*pve-ha.*)$/gm)].map(([, node, verb]) => `${node} ${verb}`),
    ['stop pve-ha-lrm', 'stop pve-ha-crm', 'start pve-ha-crm pve-ha-lrm'].flatMap((verb) => [
      `n1 ${verb}`,
      `n2 ${verb}`,
      `n3 ${verb}`,
    ]),
  );

  FAULTS['all addresses'](cluster);
  const inquorate = planOf(armedOn('n1', 'n2'));
  assert.doesNotMatch(changesOf(inquorate).join(), /arm-ha/);
  assert.match(inquorate.warnings.join(), /armed on n1 and n2, which are without quorum, so HA cannot be disarmed/);
});

test('a repair that forces quorum with the file of an interrupted apply waits until /etc/pve has that file', () => {
  const cluster = new SimulatedCluster('agent', 2);
  cluster.powerOff(cluster.node(1));
  cluster.node(0).disk = cluster.conf.replace('config_version: 5', 'config_version: 4');
  assert.deepEqual(changesOf(cluster.plan({ missingNodes: 'temporary' })).slice(-2), [
    'n1 expect-votes',
    'n1 publish-file',
  ]);
});
