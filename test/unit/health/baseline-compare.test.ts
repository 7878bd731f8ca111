/** The comparison of a cluster with its baseline. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareHealth, whyNotKept } from '../../../agent/core/health/baseline/compare.ts';
import { NO_PROMISES, type Promises } from '../../../agent/core/health/baseline/promises.ts';
import type { ClusterSnapshot, NodeSnapshot, Workload } from '../../../agent/core/health/baseline/snapshot.ts';
import { findStopped, listWorkloads } from '../../../agent/core/health/baseline/workloads.ts';
import { seeded, type Chance } from '../../../electron/simulator/chance.ts';

const resource = (id: string, ...nodes: string[]): Workload => ({ kind: 'resource', id, name: id, nodes });

function cluster(ids: number[] = [1, 2, 3], links = [0, 1]): ClusterSnapshot {
  return {
    nodes: ids.map((nodeId) => ({
      nodeId,
      name: `n${nodeId}`,
      members: ids,
      quorate: true,
      links: links.flatMap((link) => ids.flatMap((peer) => (peer === nodeId ? [] : { link, peer, connected: true }))),
      qdeviceVote: true,
      services: ['pacemaker', 'corosync-qdevice'].map((name) => ({ name, running: true, enabled: true })),
      writable: true,
      tokenSeen: true,
      rejected: [],
    })),
    ha: { maintenance: false, online: ids.map((id) => `n${id}`) },
    workloads: [resource('web', 'n1'), { kind: 'guest', id: '100', name: 'VM 100', nodes: ['n2'] }],
  };
}

type Edit = (node: NodeSnapshot) => Partial<NodeSnapshot>;
const onAll = (snapshot: ClusterSnapshot, edit: Edit): ClusterSnapshot => ({
  ...snapshot,
  nodes: snapshot.nodes.map((node) => ({ ...node, ...edit(node) })),
});
const onNode = (snapshot: ClusterSnapshot, id: number, edit: Edit): ClusterSnapshot =>
  onAll(snapshot, (node) => (node.nodeId === id ? edit(node) : {}));
const cut =
  (link: number, peer?: number): Edit =>
  ({ links }) => ({
    links: links.map((state) =>
      state.link === link && state.peer === (peer ?? state.peer) ? { ...state, connected: false } : state,
    ),
  });
const withService =
  (name: string, state: { running?: boolean | null; enabled?: boolean }): Edit =>
  ({ services }) => ({ services: services.map((unit) => (unit.name === name ? { ...unit, ...state } : unit)) });
const isolate = (snapshot: ClusterSnapshot, id: number): ClusterSnapshot =>
  onAll(snapshot, ({ members, nodeId }) => ({ members: members.filter((peer) => (peer === id) === (nodeId === id)) }));

const lossesOf = (before: ClusterSnapshot, now: ClusterSnapshot, promises: Partial<Promises> = {}): string[] =>
  compareHealth(before, now, { ...NO_PROMISES, ...promises }).losses.map(({ key, text }) => `${key} | ${text}`);

test('a dead link is one loss, and its row shows before and after', () => {
  const { losses, rows } = compareHealth(cluster(), onAll(cluster(), cut(0)), NO_PROMISES);
  assert.deepEqual(losses, [{ key: 'link:0', text: 'Link 0 is down on all nodes.', canOverride: true }]);
  assert.deepEqual(
    rows.filter(({ isWorse }) => isWorse),
    [{ label: 'Link 0', before: 'up', after: 'down', isWorse: true }],
  );
  assert.deepEqual(lossesOf(cluster(), onNode(cluster(), 3, cut(1, 1))), [
    'link:1 | Link 1 is down between n1 and n3.',
  ]);
});

test('a fault from before the change is no loss, unless the plan promised that link', () => {
  const broken = onAll(cluster(), cut(1));
  assert.deepEqual(lossesOf(broken, broken), []);
  assert.deepEqual(lossesOf(broken, broken, { newLinks: [1] }), ['link:1 | Link 1 is down on all nodes.']);
  assert.deepEqual(lossesOf(cluster([1, 2, 3], [0]), broken, { newLinks: [1] }), [
    'link:1 | Link 1 has not connected on any node.',
  ]);
});

test('an added node must join, and an added QDevice must vote', () => {
  const addedNodes = [{ nodeId: 4, name: 'n4' }];
  assert.deepEqual(lossesOf(cluster(), cluster(), { addedNodes }), [
    'member:n4 | n4 is in corosync.conf, but has not joined the cluster.',
  ]);
  assert.deepEqual(lossesOf(cluster(), cluster([1, 2, 3, 4]), { addedNodes }), []);
  const waiting = onAll(cluster(), ({ links }) => ({ links: [...links, { link: 0, peer: 4, connected: false }] }));
  const changed = compareHealth(cluster(), waiting, { ...NO_PROMISES, addedNodes }).rows.filter(
    ({ after, before }) => after !== before,
  );
  assert.deepEqual(changed, [{ label: 'Nodes online', before: '3', after: '3 of 4', isWorse: true }]);
  const without = onAll(cluster(), () => ({ qdeviceVote: null }));
  assert.deepEqual(
    lossesOf(
      without,
      onNode(cluster(), 2, () => ({ qdeviceVote: false })),
      { qdevice: 'added' },
    ),
    ['qdevice | The QDevice is not voting for n2.'],
  );
});

test('what the plan removes or pauses is no loss', () => {
  const noDevice = onAll(
    onAll(cluster(), () => ({ qdeviceVote: null })),
    withService('corosync-qdevice', { running: false }),
  );
  const cases: [ClusterSnapshot, Partial<Promises>][] = [
    [cluster([1, 2]), { removedNodes: [3] }],
    [onAll(cluster(), cut(1)), { removedLinks: [1] }],
    [noDevice, { qdevice: 'removed' }],
    [{ ...cluster(), ha: { maintenance: true, online: ['n1', 'n2', 'n3'] } }, { pausesHa: true }],
  ];
  for (const [now, promises] of cases) {
    assert.deepEqual(lossesOf(cluster(), now, promises), []);
    assert.notDeepEqual(lossesOf(cluster(), now), []);
  }
});

test('a dead node that HA still lists as online is no loss when it is removed', () => {
  const before = { ...cluster([1, 2]), ha: { maintenance: false, online: ['n1', 'n2', 'n3'] } };
  const after = { ...before, ha: { maintenance: false, online: ['n1', 'n2'] } };
  assert.deepEqual(lossesOf(before, after, { removedNodes: [3], removedNames: ['n3'] }), []);
  assert.notDeepEqual(lossesOf(before, after), []);
});

test('a node that has left is one loss, and a silent node is not said to have left', () => {
  const left = { ...cluster([1, 2]), ha: cluster().ha };
  assert.deepEqual(lossesOf(cluster(), left), ['member:n3 | n3 has left the cluster.']);
  assert.deepEqual(lossesOf(cluster(), { ...cluster(), nodes: cluster().nodes.slice(0, 2) }), [
    'member:n3 | n3 is not responding, so its state is unknown.',
  ]);
  assert.deepEqual(lossesOf(cluster(), onAll(cluster(), withService('pacemaker', { running: null }))), []);
});

test('an override must name each loss, and some losses have none', () => {
  const twoLosses = compareHealth(cluster(), { ...onAll(cluster(), cut(0)), ha: null }, NO_PROMISES);
  assert.equal(
    whyNotKept(twoLosses, ['link:0']),
    'The health check found unexpected problems. The HA manager is not responding. Roll back, or accept each reported problem to keep the change.',
  );
  assert.equal(whyNotKept(twoLosses, ['ha', 'link:0']), null);
  for (const now of [
    onAll(cluster(), () => ({ quorate: false })),
    onAll(cluster(), () => ({ tokenSeen: false })),
    { ...cluster(), nodes: [] },
  ]) {
    const comparison = compareHealth(cluster(), now, NO_PROMISES);
    const keys = comparison.losses.map(({ key }) => key);
    assert.match(whyNotKept(comparison, keys) ?? '', /cannot be kept while these problems persist/);
  }
});

test('a workload may move, but a clone may not shrink and a promoted role may not vanish', () => {
  const running = (nodes: string[], promotedOn: string[]) =>
    listWorkloads([], [{ id: 'db', vmid: null, nodes, promotedOn }]);
  const stopped = (now: Workload[], away: string[] = []): string[] =>
    findStopped(running(['n1', 'n2'], ['n1']), now, away).map(({ item }) => item.kind);
  assert.deepEqual(stopped(running(['n2', 'n3'], ['n3'])), []);
  assert.deepEqual(stopped(running(['n1'], ['n1'])), ['resource']);
  assert.deepEqual(stopped(running(['n1'], ['n1']), ['n2']), []);
  assert.deepEqual(stopped(running(['n1', 'n2'], [])), ['promoted']);
  assert.deepEqual(stopped(running([], [])), ['resource']);
  const guest = listWorkloads([{ vmid: 100, name: 'a', node: 'n1' }], [{ id: 'vm-100', vmid: 100, nodes: ['n1'] }]);
  assert.deepEqual(
    guest.map(({ kind }) => kind),
    ['guest'],
  );
});

/** Each takes something away from the node with this id, and has the key of the loss that must follow. */
const DEGRADATIONS: readonly [RegExp, (snapshot: ClusterSnapshot, id: number) => ClusterSnapshot][] = [
  [/^member:/, isolate],
  [/^member:/, (snapshot, id) => ({ ...snapshot, nodes: snapshot.nodes.filter(({ nodeId }) => nodeId !== id) })],
  [/^member:/, (snapshot, id) => onNode(snapshot, id, () => ({ members: [] }))],
  [/^quorum$/, (snapshot, id) => onNode(snapshot, id, () => ({ quorate: false }))],
  [/^token$/, (snapshot, id) => onNode(snapshot, id, () => ({ tokenSeen: false }))],
  [/^link:0$/, (snapshot, id) => onNode(snapshot, id, cut(0, id === 1 ? 2 : 1))],
  [/^qdevice$/, (snapshot, id) => onNode(snapshot, id, () => ({ qdeviceVote: false }))],
  [/^service:pacemaker$/, (snapshot, id) => onNode(snapshot, id, withService('pacemaker', { running: false }))],
  [/^boot:pacemaker$/, (snapshot, id) => onNode(snapshot, id, withService('pacemaker', { enabled: false }))],
  [/^etc-pve$/, (snapshot, id) => onNode(snapshot, id, () => ({ writable: false }))],
  [/^settings$/, (snapshot, id) => onNode(snapshot, id, () => ({ rejected: ['knet rejects the MTU'] }))],
  [/^ha$/, (snapshot) => ({ ...snapshot, ha: null })],
  [/^ha-nodes$/, (snapshot) => ({ ...snapshot, ha: { maintenance: false, online: [] } })],
  [/^workloads$/, (snapshot) => ({ ...snapshot, workloads: null })],
  [/^resource:web$/, (snapshot) => ({ ...snapshot, workloads: snapshot.workloads?.slice(1) ?? [] })],
  [/^guest:100$/, (snapshot) => ({ ...snapshot, workloads: snapshot.workloads?.slice(0, 1) ?? [] })],
];

const randomCluster = (chance: Chance): ClusterSnapshot =>
  cluster(
    Array.from({ length: 2 + chance.below(7) }, (_, index) => index + 1),
    [0, 1, 7].slice(0, 1 + chance.below(3)),
  );

test('any single degradation is a loss', () => {
  for (let seed = 1; seed <= 30; seed++) {
    const chance = seeded(seed);
    const before = randomCluster(chance);
    for (const [key, degrade] of DEGRADATIONS) {
      const { losses, rows } = compareHealth(
        before,
        degrade(before, 1 + chance.below(before.nodes.length)),
        NO_PROMISES,
      );
      assert.match(losses.map((loss) => loss.key).join(), key, `seed ${seed}`);
      assert.deepEqual([losses.length, rows.filter(({ isWorse }) => isWorse).length], [1, 1], `seed ${seed}, ${key}`);
    }
  }
});

test('a snapshot compared with itself has no loss, whatever was wrong before', () => {
  // A stalled token and a rejected setting are evidence about the change, and count without a baseline.
  const oldFaults = DEGRADATIONS.filter(([key]) => !key.test('token') && !key.test('settings'));
  for (let seed = 1; seed <= 300; seed++) {
    const chance = seeded(seed);
    let snapshot = randomCluster(chance);
    const size = snapshot.nodes.length;
    for (const [, degrade] of oldFaults) if (chance.happens(0.2)) snapshot = degrade(snapshot, 1 + chance.below(size));
    assert.deepEqual(
      lossesOf(snapshot, snapshot),
      snapshot.nodes.length === 0 ? ['members | No node is responding.'] : [],
      `seed ${seed}`,
    );
  }
});
