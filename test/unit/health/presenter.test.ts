/** The alarm, the six checks and the diagram, on the recorded faults of real clusters and on invented ones. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { listOutages } from '../../../agent/core/health/harms.ts';
import { newConf } from '../../../agent/core/conf/index.ts';
import { listFindings } from '../../../agent/core/health/checks/answers.ts';
import { rateMembership } from '../../../agent/core/health/checks/membership.ts';
import { describeAlarm } from '../../../agent/core/health/presenter/alarm.ts';
import { listCheckRows } from '../../../agent/core/health/presenter/check-rows.ts';
import { listProblems } from '../../../agent/core/health/presenter/problems.ts';
import { findWorkloadFaults } from '../../../agent/core/health/presenter/workload-faults.ts';
import { verdictOf } from '../../../agent/core/health/verdict.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { listNodeStates } from '../../../renderer/features/configuration/canvas/diagram-state.ts';
import { draftRing } from '../../../renderer/features/configuration/canvas/draft-ring.ts';
import { findLiveParts } from '../../../renderer/features/configuration/canvas/live-nodes.ts';
import { withGuests } from '../../../renderer/features/health/with-guests.ts';
import { nodeFacts } from '../../../renderer/features/diagram/node-facts.ts';
import type { NodeState } from '../../../renderer/features/diagram/parts.ts';
import { listLiveNodes } from '../../../renderer/features/topology/live-parts.ts';
import { listChips } from '../../../renderer/features/topology/workload-chips.ts';
import { standbyWords } from '../../../renderer/shared/words/standby-words.ts';
import { findBrokenView, findHealthyView, listBrokenViews } from '../../broken-states/recorded-views.ts';
import { inventedSnapshot, type InventedCluster } from '../../e2e/invented-clusters.ts';
import { inventedGuest } from '../../e2e/invented-guests.ts';

const listTroubled = (): ClusterView[] =>
  [...listBrokenViews('pcs'), ...listBrokenViews('proxmox')].filter(({ health }) => !health.isSound);
const invent = (fault: Partial<InventedCluster>): ClusterView =>
  inventedSnapshot([{ name: 'prod', nodes: 3, ...fault }]).clusters[0] ?? assert.fail();
const drawLive = (cluster: ClusterView): NodeState[] =>
  listLiveNodes(
    cluster,
    nodeFacts(cluster, [], () => null),
    [],
    null,
  );

test('every recorded fault has a short alarm, and a cause with an effect', () => {
  assert.ok(listTroubled().length > 80);
  for (const cluster of listTroubled()) {
    const alarm = cluster.health.headline;
    assert.match(alarm, /^(?!.*undefined).{15,300}\.$/);
    const problems = listProblems(cluster);
    assert.ok(problems.length > 0, alarm);
    for (const { cause, effects, isFailure } of problems) assert.ok(!isFailure || effects.length > 0, cause);
  }
});

test('each failed check shows as failed, and each finding belongs to exactly one problem', () => {
  for (const cluster of listTroubled()) {
    const problems = listProblems(cluster);
    for (const { message } of listFindings(cluster.health.checks, 'no')) {
      const owners = problems.filter(({ findings }) => findings.some((found) => found.message === message));
      assert.equal(owners.length, 1, message);
    }
    const rows = listCheckRows(cluster, problems, null);
    for (const [index, { answer, id }] of cluster.health.checks.entries())
      if (answer === 'no') assert.match(rows[index]?.state ?? '', /error|warning/, id);
  }
});

test('an effect names the workloads, or the tolerance that is lost', () => {
  const describe = (cluster: ClusterView, ...guests: ReturnType<typeof inventedGuest>[]): string | undefined =>
    listProblems(withGuests(cluster, guests))[0]?.effects.join(' ');
  const web = inventedGuest(100, { name: 'web', node: 'pve2', state: 'running' });
  assert.equal(describe(invent({ brokenLink: [2] }), web), 'If link 0 fails too, pve2 is cut off, with web (vm:100).');
  assert.match(describe(invent({ withoutFiles: [2] }), web) ?? '', /on pve2, .* migration of web \(vm:100\)\.$/);
  assert.equal(describe(invent({ off: [2] })), 'Quorum is lost if pve1 or pve3 fails.');
  assert.match(
    describe(invent({ off: [2] }), { ...web, state: 'unknown' }) ?? '',
    /^web \(vm:100\) is not managed by HA/,
  );
  const split = describe(findBrokenView('pcs', 'split-brain')) ?? '';
  assert.match(split, /^Each partition can start its own copy of .*\bdb\b/);
  assert.doesNotMatch(split, /power/, 'a fence device is no workload');
});

test('the action for a stopped Corosync unmasks it where that is needed', () => {
  const { findings } = findBrokenView('pcs', 'masked');
  const { remedy } = findings.find(({ fault }) => fault === 'stopped') ?? assert.fail();
  assert.match(remedy?.commands?.join('; ') ?? '', /^systemctl unmask (--runtime )?corosync; systemctl start corosync/);
});

test('resources that an unfenced node still runs are not called down', () => {
  const alarms = listTroubled().map(({ health }) => health.headline);
  assert.ok(alarms.some((alarm) => alarm.includes('address and app are still running on hp2, outside the cluster.')));
});

test('a clone that is promoted on an unfenced node is not called unpromoted', () => {
  const { health, facts } = findBrokenView('pcs', 'split-brain');
  const finding = { ...(health.causes[0] ?? assert.fail()), workloads: [{ id: 'db', fate: 'not-promoted' }] } as const;
  assert.deepEqual(listOutages([finding], { ...facts, runningOutside: [{ id: 'db', nodes: ['hp2'] }] }), [
    { id: 'db', fate: 'outside', nodes: ['hp2'] },
  ]);
});

test('a node whose Corosync has stopped is not called down, and an unknown check gives its reason', () => {
  const cluster = findBrokenView('pcs', 'masked');
  assert.match(cluster.health.headline, /^Corosync is not running on hp1\. Degraded/);
  assert.equal(nodeFacts(cluster, [], () => null)[0]?.label, 'Stopped');
  const [, configuration] = listCheckRows(cluster, listProblems(cluster), null);
  assert.equal(configuration?.summary, 'Cannot be checked without hp1.');
});

test('the workloads do not pass while neither the page nor its node knows the state of a guest', () => {
  const guests = [inventedGuest(900, { name: 'lab', node: 'hp1', state: 'unknown' })];
  const cluster = withGuests(findHealthyView('proxmox'), guests);
  const rate = (hasReported: boolean): unknown[] => {
    const facts = { ...cluster.facts, nodes: cluster.facts.nodes.map((node) => ({ ...node, hasReported })) };
    const row = listCheckRows({ ...cluster, facts }, [], null).find(({ id }) => id === 'workloads');
    return [row?.state, row?.summary];
  };
  assert.deepEqual(rate(false), ['unknown', 'Not verified for lab.']);
  assert.deepEqual(rate(true), ['passed', null]);
});

test('a check that a healthy demo cannot answer is called not simulated', () => {
  const healthy = findHealthyView('proxmox');
  const results = [{ check: 'reboot', answer: 'unknown', subjects: ['hp1'] }] as const;
  const health = { ...healthy.health, checks: [{ id: 'reboot', answer: 'unknown', results }] as const };
  const describe = (facts: ClusterView['facts']): unknown[] => [
    listCheckRows({ ...healthy, health, facts }, [], null)[0]?.status,
    verdictOf(facts, health.checks, []).label,
  ];
  assert.deepEqual(describe(healthy.facts), ['Unknown', 'Partly verified']);
  assert.deepEqual(describe({ ...healthy.facts, isSimulated: true }), ['Not simulated', 'Healthy']);
});

test('a drained node of Proxmox VE is in maintenance mode, and any other is in standby', () => {
  const describe = (cluster: ClusterView): string[] => {
    const nodes = cluster.facts.nodes.map((node, index) =>
      index === 0 ? { ...node, state: 'absent' as const, inStandby: true } : node,
    );
    return [rateMembership({ ...cluster.facts, nodes }, false, false).label, standbyWords(cluster).label];
  };
  assert.deepEqual(describe(findHealthyView('proxmox')), ['1 node in maintenance mode', 'Maintenance']);
  assert.deepEqual(describe(findHealthyView('pcs')), ['1 node in standby', 'Standby']);
});

test('the alarm names the worst harm and the nodes', () => {
  const alarms = [{ off: [2] }, { apart: [3] }, { apart: [2, 3], nodes: 4 }, { nodes: 5, off: [2] }].map(
    (fault) => invent(fault).health.headline,
  );
  assert.deepEqual(alarms, [
    'pve2 is offline. Degraded: one more failure makes the cluster read-only.',
    'pve3 is cut off. Degraded: one more failure makes the cluster read-only.',
    'pve2 and pve3 are cut off. Read-only until one more node returns.',
    'pve2 is offline. The cluster can tolerate one more failure.',
  ]);
});

test('a guest that runs twice has its name in the alarm, and an alarm on both nodes', () => {
  const cluster = findBrokenView('proxmox', 'running-twice');
  const guests = [inventedGuest(103, { name: 'shop', node: 'hp1', isInHa: true })];
  assert.equal(
    describeAlarm(cluster.health.alarm, 0, withGuests(cluster, guests).guests).split('. ')[0],
    'shop (vm:103) is running twice: on hp1 and hp3',
  );
  assert.deepEqual(
    drawLive(cluster).map(({ alarm }) => alarm?.text),
    ['Double start', undefined, 'Double start'],
  );
  const faults = findWorkloadFaults(cluster);
  for (const node of ['hp1', 'hp3']) {
    const chips = listChips(node, { resources: [], failures: [] }, guests, faults);
    assert.deepEqual(
      chips.map(({ isAlarm, isInHa, name, note }) => [name, note, isAlarm, isInHa]),
      [['shop', '×2', true, true]],
    );
  }
});

test('services that wait for fencing are down, and their node is no service', () => {
  const cluster = listBrokenViews('pcs').find(({ health }) =>
    health.headline.includes('address and app are down until'),
  );
  assert.deepEqual(findWorkloadFaults(cluster ?? assert.fail()).down, ['address', 'app']);
});

test('the editor draws each node as Topology does', () => {
  const pick = ({ alarm, partition, status }: NodeState) => ({ alarm, partition, status });
  for (const cluster of [...listTroubled(), invent({ apart: [3] }), invent({ off: [2], maintenance: [2] })]) {
    const nodes = cluster.members.map(({ name, nodeId }) => ({
      name,
      nodeId,
      votes: 1,
      addresses: [{ link: 0, address: `10.0.0.${nodeId}` }],
    }));
    const text = newConf({ clusterName: 'prod', transport: 'knet', secauth: 'on', nodes });
    const ring = draftRing(text, text);
    const drafted = listNodeStates(ring, findLiveParts(ring, cluster), [], null);
    assert.deepEqual(drafted.map(pick), drawLive(cluster).map(pick), cluster.health.headline);
  }
  assert.equal(drawLive(invent({ apart: [3] }))[2]?.status, 'online');
});

test('the page does not ask for the type of a cluster', () => {
  const cwd = new URL('../../../renderer/', import.meta.url);
  const asking = globSync('**/*.{ts,vue}', { cwd }).filter((file) =>
    /\badopted\??\.(manager|tool)\b/.test(readFileSync(new URL(file, cwd), 'utf8')),
  );
  // The forecast of a join replays the rule of each tool for its votes.
  assert.deepEqual(asking, ['features/join/gain.ts']);
});
