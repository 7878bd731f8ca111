/** What the start after a cluster shutdown needs for quorum: in the plan, and while the nodes wait. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { coldStart } from '../../../agent/core/quorum/cold-start.ts';
import { planFrom, type ShutdownFacts } from '../../../electron/host/drivers/shutdown/plan.ts';
import { describeProgress } from '../../../electron/host/drivers/shutdown/progress.ts';
import type { Sightings } from '../../../electron/host/drivers/shutdown/reports.ts';
import {
  flagsAtBoot,
  formatForceQuorum,
  type NamedRules,
} from '../../../electron/host/drivers/shutdown/start-needs.ts';
import { factsOf, nodeOf, recordOf, rulesOf, seenOf } from './facts.ts';

const TWO_NODE = rulesOf(2, { flags: ['2Node', 'WaitForAll'] });
const QDEVICE = { votes: 1, isLms: false };
const WITH_QDEVICE = rulesOf(2, { qdevice: QDEVICE, expectedVotes: 3 });

test('the quorum after a cold start follows from the nodelist, and not from what the running cluster has earned', () => {
  const heavy = rulesOf(3).voters.map((voter) => ({ ...voter, votes: voter.nodeId === 3 ? 3 : 1 }));
  const cases: [NamedRules, number[], string][] = [
    [rulesOf(3), [1, 2], 'quorate'],
    [rulesOf(3), [1], 'votes'],
    [rulesOf(3, { voters: heavy }), [1, 2], 'votes'],
    [rulesOf(3, { voters: heavy }), [3], 'quorate'],
    [rulesOf(3, { flags: ['WaitForAll'] }), [1, 2], 'wait-for-all'],
    [rulesOf(5, { flags: ['LastManStanding'], expectedVotes: 2 }), [1, 2], 'votes'],
    [rulesOf(4, { flags: ['AutoTieBreaker'] }), [1, 2], 'votes'],
    [rulesOf(2, { expectedVotes: 1 }), [1], 'votes'],
    [TWO_NODE, [2], 'wait-for-all'],
    [TWO_NODE, [1, 2], 'quorate'],
    [rulesOf(2, { flags: ['2Node'] }), [2], 'quorate'],
    [rulesOf(2, { flags: ['2Node'], deciding: 'tree' }), [2], 'votes'],
    [WITH_QDEVICE, [1, 2], 'quorate'],
    [WITH_QDEVICE, [2], 'quorate with the QDevice'],
    [{ ...WITH_QDEVICE, flags: ['WaitForAll'] }, [1, 2], 'quorate with the QDevice'],
    [{ ...WITH_QDEVICE, flags: ['WaitForAll'], deciding: 'totem' }, [1, 2], 'quorate'],
    [rulesOf(4, { qdevice: QDEVICE }), [1], 'votes'],
    [rulesOf(4, { qdevice: { votes: 3, isLms: true } }), [1], 'quorate with the QDevice'],
  ];
  for (const [rules, nodeIds, expected] of cases) {
    const { lacks, needsQDevice } = coldStart(rules, nodeIds);
    assert.equal(
      lacks ?? `quorate${needsQDevice ? ' with the QDevice' : ''}`,
      expected,
      JSON.stringify([rules, nodeIds]),
    );
  }
});

test('wait_for_all counts as soon as it is in the file', () => {
  assert.deepEqual(flagsAtBoot(['Quorate'], ['quorum {\n  wait_for_all: 1\n}\n']), ['Quorate', 'WaitForAll']);
  assert.deepEqual(flagsAtBoot(['Quorate'], ['quorum {\n}\n']), ['Quorate']);
});

function plan(rules: NamedRules, online: number, more: Partial<ShutdownFacts> = {}): string {
  const nodes = rules.voters.slice(0, online).map(({ nodeId }) => nodeOf(nodeId));
  const offline = rules.voters.slice(online).map(({ name }) => name);
  const { checks, notes = [] } = planFrom(factsOf({ rules, nodes, offline, ...more }), { killAfterS: null });
  return [...checks.map(({ detail, state }) => `${state}: ${detail}`), ...notes].join('\n');
}

test('the plan says which nodes the start needs, and why', () => {
  assert.match(plan(TWO_NODE, 1), /^warn: Nothing will start without pve2.* two_node enables wait_for_all/);
  assert.doesNotMatch(plan(TWO_NODE, 1), /does not wait|QDevice/);
  assert.match(plan(TWO_NODE, 2), /the start needs pve1 and pve2, because of wait_for_all/);
  assert.match(plan(rulesOf(2, { expectedVotes: 1 }), 1), /Quorum needs 2 votes, and without pve2 the nodes have 1/);
  assert.match(plan(rulesOf(3), 2), /does not wait for pve3[^]*the start needs pve1 and pve2\./);
  assert.match(plan(rulesOf(3), 3), /even if one node stays off\./);
  assert.match(plan(WITH_QDEVICE, 1), /only with the QDevice[^]*needs pve1, and the QDevice/);
  assert.match(plan(WITH_QDEVICE, 2), /one node stays off, as long as the QDevice is running/);
  assert.match(plan(rulesOf(3), 2, { nodes: [nodeOf(1, { fences: true })] }), /must fence it before it starts/);
});

test('the plan names services that are not enabled at boot, and refuses a masked one', () => {
  const withUnit = (isMasked: boolean): string =>
    plan(rulesOf(3), 3, { nodes: [nodeOf(2, { disabledUnits: [{ unit: 'corosync-qdevice', isMasked }] })] });
  assert.match(withUnit(false), /also start the cluster services that are not enabled at boot on pve2/);
  assert.match(withUnit(true), /^fail: corosync-qdevice is masked on pve2/);
});

function wait(
  rules: NamedRules,
  offline: string[],
  printed: string[],
  absent: Sightings['absent'] = new Map(),
): string {
  const needs = { kind: 'pacemaker', rules, offline: offline.map((name) => ({ name })) } as const;
  const record = recordOf(rules.voters.length - offline.length, { needs });
  const { answers, detail } = describeProgress(record, seenOf(printed, { absent }));
  return `${detail} [${answers.map(({ kind }) => kind).join()}]`;
}

test('the wait names its reason, and offers to force quorum only without nodes that can have nothing newer', () => {
  const alone = ['starting quorum pve2'];
  assert.match(wait(TWO_NODE, ['pve2'], alone), /wait_for_all.* Power on pve2\. \[force-quorum,skip-nodes\]/);
  assert.match(wait(TWO_NODE, [], alone), /\[force-quorum,skip-nodes\]/);
  assert.match(
    wait(TWO_NODE, ['pve2'], alone, new Map([['pve2', 'idle']])),
    /pve2 is up, but .*"systemctl start corosync pacemaker"\. \[join-nodes,force-quorum,skip-nodes\]/,
  );
  const apart = /pve2 is running, but cannot reach .* \[skip-nodes\]/;
  assert.match(wait(TWO_NODE, ['pve2'], alone, new Map([['pve2', 'running']])), apart);
  assert.match(wait(TWO_NODE, [], [...alone, 'starting quorum pve1']), apart);
  assert.match(wait(TWO_NODE, [], [...alone, 'starting engine']), /have not started on pve2 .* \[skip-nodes\]/);
  assert.match(wait(rulesOf(3), [], ['starting quorum pve2 pve3']), /needs 2 votes.* pve2 and pve3\. \[skip-nodes\]/);
  assert.match(wait(WITH_QDEVICE, ['pve2'], alone), /need the vote of the QDevice/);
  assert.match(wait(rulesOf(3), ['pve3'], ['starting fencing pve3', 'starting ha']), /stonith_admin --confirm pve3/);
});

test('quorum is forced by the smallest step that works', () => {
  assert.match(formatForceQuorum('pacemaker', coldStart(TWO_NODE, [1])), /cancel_wait_for_all/);
  assert.equal(formatForceQuorum('proxmox', coldStart(rulesOf(4), [1, 2])), 'corosync-quorumtool -e 2');
  assert.equal(formatForceQuorum('agent', coldStart(TWO_NODE, [1])), 'pvecm expected 1');
});
