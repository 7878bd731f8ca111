/** How the answers of the checks become findings and a headline, whatever the fault. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Check } from '../../../agent/core/health/checks/answers.ts';
import { finding, withFate, listEffects, type Finding, type Impact } from '../../../agent/core/health/finding.ts';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import { verdictOf } from '../../../agent/core/health/verdict.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { facts, NAMES, pacemaker, partition, reportOf, STOPPED } from '../adopted/recorded-cluster.ts';
import { readStoredFinding } from '../../../agent/core/health/older-findings.ts';

/** `hosts`: the answers of db1, db2 and db3. */
function assess(hosts: readonly Record<string, Answer | null>[], isLive = true): ClusterState {
  const reports = NAMES.map((name, index) => reportOf(name, facts(name, hosts[index]), isLive));
  return clusterView('payroll', 'payroll', reports, [], null, 0) ?? assert.fail();
}

const answersOf = (checks: readonly Check[], id: Check['id']): string[] =>
  checks.flatMap((check) =>
    check.id === id ? check.results.map(({ answer, subjects }) => `${answer} ${subjects.join()}`) : [],
  );

const HEALTHY = NAMES.map(() => pacemaker());

test('a healthy cluster passes the first three checks for each node, link and workload', () => {
  const { checks, isSound } = assess(HEALTHY).health;
  assert.equal(isSound, true);
  assert.deepEqual(answersOf(checks, 'quorum'), ['yes db1,db2,db3', 'yes link 0']);
  assert.deepEqual(answersOf(checks, 'configuration'), ['yes db1,db2,db3']);
  assert.deepEqual(answersOf(checks, 'workloads'), ['yes app']);
});

test('no check passes while no node responds', () => {
  const { checks } = assess(HEALTHY, false).health;
  assert.deepEqual(new Set(checks.map(({ answer }) => answer)), new Set(['unknown']));
});

test('a stopped Corosync is one finding, with the stopped node as its effect', () => {
  const running = [1, 2].map((local) => ({ ...pacemaker(), quorum: partition([1, 2], 3, local) }));
  const { findings, health } = assess([...running, STOPPED]);
  const [cause = assert.fail(), ...others] = findings.filter(({ check }) => check === 'quorum');
  assert.deepEqual([cause.id, listEffects(cause), others], ['stopped', ['The cluster engine is stopped on db3.'], []]);
  assert.ok(answersOf(health.checks, 'quorum').includes('no db3'));
  assert.ok(answersOf(health.checks, 'quorum').includes('yes db1,db2'));
});

test('a node that runs in a partition of its own is cut off, and not offline', () => {
  const majority = [1, 2].map((local) => ({ ...pacemaker(), quorum: partition([1, 2], 3, local) }));
  const { findings } = assess([...majority, { ...pacemaker(), quorum: partition([3], 1) }]);
  const split = findings.find(({ id }) => id === 'split-brain') ?? assert.fail();
  assert.deepEqual(listEffects(split), ['db3 is cut off from the other nodes.']);
});

test('the headline leads with the cause of the worst harm and names the other harms, in whatever order the faults were found', () => {
  const { facts: cluster, health } = assess(HEALTHY);
  const harms = ['data', 'reset', 'service', 'redundancy'] as const;
  const fault = (impact: Impact): Finding => ({
    ...finding('other', 'error', `This costs ${impact}.`, {
      ...(impact === 'reset' && { resets: ['db2'] }),
      ...(impact === 'service' && { workloads: withFate(['app'], 'down') }),
    }),
    check: 'workloads',
    impact,
  });
  for (const order of [harms, harms.toReversed()]) {
    const { headline, isSound } = verdictOf(cluster, health.checks, order.map(fault));
    assert.deepEqual([headline, isSound], ['This costs data. db2 will be reset by its watchdog. app is down.', false]);
  }
});

test('an error that the catalogue does not know still fails a check', () => {
  const { facts: cluster, health } = assess(HEALTHY);
  const { checks, level } = verdictOf(cluster, health.checks, [
    readStoredFinding({
      id: 'from-a-later-release',
      severity: 'error',
      message: 'It is broken.',
      nodes: [],
      remedy: null,
    }),
  ]);
  assert.deepEqual([checks.some(({ answer }) => answer === 'no'), level], [true, 'at-risk']);
});
