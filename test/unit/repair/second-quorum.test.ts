/** Quorum is forced on n1, and no node reaches another. No order of network fixes may give the other nodes a quorum of their own. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withDevice } from '../../../agent/core/conf/index.ts';
import type { ClusterKind } from '../../../agent/core/repair/evidence.ts';
import type { RepairCause } from '../../../agent/core/repair/plan-types.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import type { HostChange } from './simulated-host.ts';

function forced(kind: ClusterKind, size = 3, edit = (text: string) => text): SimulatedCluster {
  const cluster = new SimulatedCluster(kind, size);
  const text = edit(cluster.conf);
  for (const [index, node] of cluster.nodes.entries()) {
    const loaded = { text, key: 'first key', expected: index === 0 ? 1 : null };
    Object.assign(node, { network: index, disk: text, shared: node.shared && text, loaded });
  }
  return cluster;
}

const findGuard = (cluster: SimulatedCluster, change?: HostChange): RepairCause | undefined =>
  cluster.plan({}, cluster.evidence(change)).causes.find(({ title }) => title.includes('split brain'));
const listStops = (cause: RepairCause | undefined): string[] =>
  (cause?.commands ?? []).map(({ command, where }) => `${where}: ${command}`);

const STOPS: Readonly<Record<ClusterKind, string>> = {
  agent: '/opt/agent service stop engine',
  proxmox: 'systemctl stop corosync',
  pacemaker: 'systemctl stop pacemaker corosync',
  plain: 'systemctl stop corosync',
};

for (const kind of ['agent', 'proxmox', 'pacemaker', 'plain'] as const)
  test(`${kind}: the other nodes stop first, and then join the forced node one by one`, () => {
    const cluster = forced(kind);
    const [guard] = cluster.plan().causes;
    assert.deepEqual(listStops(guard), [`n2: ${STOPS[kind]}`, `n3: ${STOPS[kind]}`]);
    for (const index of [1, 2]) cluster.stop(cluster.node(index));
    cluster.node(2).network = 1;

    // The fault of n1 is still there, so the repair must fail before it starts the second node.
    const early = cluster.plan();
    assert.ok(!early.steps.every((step) => cluster.apply(step, early)));
    assert.equal(cluster.countQuoratePartitions(), 1);

    for (const node of cluster.nodes) node.network = 0;
    const plan = cluster.plan();
    assert.ok(plan.steps.every((step) => cluster.apply(step, plan)));
    assert.equal(cluster.membersOf(cluster.node(0)).length, 3);
  });

test('nothing is stopped without a forced quorum, in a majority, or where no second majority is possible', () => {
  const unforced = forced('pacemaker');
  (unforced.node(0).loaded ?? assert.fail()).expected = null;
  const majority = forced('pacemaker');
  majority.node(2).network = 1;
  const stopped = forced('pacemaker');
  stopped.stop(stopped.node(2));
  for (const cluster of [unforced, majority, stopped, forced('pacemaker', 2)])
    assert.equal(findGuard(cluster), undefined);
});

test('an unreachable node, the QDevice or the tie breaker can complete the second quorum', () => {
  const unreachable = forced('proxmox');
  unreachable.node(2).isOn = false;
  const withQDevice = forced('proxmox', 2, (text) => withDevice(text, '192.0.2.9'));
  const withTieBreaker = forced('proxmox', 2, (text) => text.replace('quorum {', '$&\n  auto_tie_breaker: 1'));
  for (const cluster of [unreachable, withQDevice, withTieBreaker])
    assert.deepEqual(listStops(findGuard(cluster)), ['n2: systemctl stop corosync']);
  assert.doesNotMatch(findGuard(unreachable)?.advice ?? '', /cannot check/);

  const five = forced('proxmox', 5);
  for (const node of five.nodes.slice(2)) node.isOn = false;
  assert.match(findGuard(five)?.advice ?? '', /n3, n4 and n5 are stopped or powered off too/);
});

test('the cause says what would run twice, and what a watchdog or DLM changes', () => {
  const ha = { resources: [{ id: 'vm:100', nodes: ['n1'] }], hasFencing: false };
  const withHa = findGuard(forced('proxmox'), () => ({ ha, isWatchdogArmed: true }));
  assert.match(withHa?.details.join() ?? '', /would start the HA guests of n1 a second time/);
  assert.match(withHa?.advice ?? '', /watchdog resets n2 and n3 .* stop it again after the reset/);
  assert.match(findGuard(forced('pacemaker'))?.details.join() ?? '', /would fence n1/);

  const withDlm = findGuard(forced('pacemaker'), ({ hostname }) => ({ hasDlm: hostname === 'n3' }));
  assert.deepEqual(listStops(withDlm), ['n2: systemctl stop pacemaker corosync']);
  assert.match(withDlm?.advice ?? '', /Power off n3 instead/);
});

test('on our agent, Pacemaker stops before the engine, and the bundled engine needs no cmap', () => {
  const guard = findGuard(forced('agent'), ({ hostname, services }) => ({
    hasSystemd: hostname !== 'n3',
    services: { ...services, pacemaker: { isRunning: true, boot: null } },
  }));
  assert.deepEqual(listStops(guard), [
    'n2: systemctl stop pacemaker && /opt/agent service stop engine',
    'n3: /opt/agent service stop pacemaker && /opt/agent service stop engine',
  ]);
  const bundled = findGuard(forced('agent'), ({ ring }) => ({ ring: ring && { ...ring, cmap: null } }));
  assert.deepEqual(listStops(bundled), [`n2: ${STOPS.agent}`, `n3: ${STOPS.agent}`]);
});

test('a node with changes of its own is told to stop only once', () => {
  const cluster = forced('pacemaker');
  cluster.node(2).store = { generation: 0, counter: 99, files: new Map([['resource own', 'a']]) };
  assert.deepEqual(
    cluster.plan().causes.flatMap(({ commands = [] }) => commands.map(({ where }) => where)),
    ['n2', 'n3'],
  );
});
