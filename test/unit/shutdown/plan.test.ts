/** The plan of a cluster shutdown, and the words for its progress. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPacemakerStatus } from '../../../agent/core/pacemaker/status.ts';
import { err, ok } from '../../../agent/core/result.ts';
import { planFrom, type ShutdownFacts } from '../../../electron/host/drivers/shutdown/plan.ts';
import { describeProgress } from '../../../electron/host/drivers/shutdown/progress.ts';
import { findEnd } from '../../../electron/host/drivers/shutdown/reports.ts';
import { factsOf, nodeOf, recordOf, reportsOf, seenOf } from './facts.ts';

const findRefusal = (facts: Partial<ShutdownFacts>, killAfterS: number | null = null): string =>
  planFrom(factsOf(facts), { killAfterS }).checks.find(({ state }) => state === 'fail')?.detail ?? '';

const listSteps = (facts: Partial<ShutdownFacts>): string[] =>
  planFrom(factsOf(facts), { killAfterS: null }).steps.map(({ title, where }) => `${where}: ${title}`);

test('guests stop in reverse order across the nodes, those without an order first', () => {
  assert.equal(findRefusal({}), '');
  const stops = listSteps({}).flatMap((step) => /Shut down VM (\d+)/.exec(step)?.[1] ?? []);
  assert.deepEqual(stops, ['102', '100', '101']);
});

test("Ceph's monitors power off last, and an administrator's noout is left alone", () => {
  const withCeph = (hasNoout: boolean) => ({
    nodes: [1, 2].map((id) => nodeOf(id, { ceph: { isMonitor: id === 1, hasNoout: ok(hasNoout) } })),
  });
  const pick = (steps: string[]): string[] => steps.filter((step) => /noout|Power off/.test(step));
  assert.deepEqual(pick(listSteps(withCeph(true))), ['pve2: Power off', 'pve1: Power off']);
  assert.equal(pick(listSteps(withCeph(false))).length, 4);
});

test('the plan lists the stop of pcsd before the power-off, only on a Pacemaker cluster', () => {
  const pick = (steps: string[]): string[] => steps.filter((step) => /pcsd|Power off/.test(step));
  assert.deepEqual(pick(listSteps({ kind: 'pacemaker' })), [
    'all nodes: Stop pcsd, if it is running',
    'all nodes: Power off',
  ]);
  assert.deepEqual(pick(listSteps({})), ['all nodes: Power off']);
});

test('a backup or a harmless stale lock only warns, and other locks refuse a shutdown without a time limit', () => {
  const plan = (lock: string, isStale: boolean, killAfterS: number | null = null): string => {
    const nodes = [nodeOf(1, { locks: [{ sid: 'vm:100', vmid: 100, lock, isStale }] })];
    const { checks } = planFrom(factsOf({ nodes }), { killAfterS });
    return checks.map(({ detail, state }) => `${state}: ${detail}`).join();
  };
  assert.match(plan('backup', false), /^warn: The backup of VM 100 is stopped/);
  for (const lock of ['backup', 'snapshot', 'clone', 'migrate'])
    assert.match(plan(lock, true), /^warn: VM 100 has a stale lock .* the start removes the lock/);
  assert.match(plan('migrate', false), /^fail: VM 100 is locked by a running task \(migrate\)/);
  assert.match(plan('migrate', false, 60), /^warn: /);
  assert.match(plan('rollback', true), /^fail: .* will not start again.*"qm unlock 100" on pve1/);
  assert.match(plan('rollback', true, 60), /^warn: /);
  assert.equal(plan('mounted', true), '');
  assert.equal(findRefusal({ disarming: err('HA is disarmed.') }, 60), 'HA is disarmed.');
});

test('Pacemaker must be able to stop everything', () => {
  const refuse = (options: string, managed: boolean): string => {
    const pacemaker = readPacemakerStatus(`<pacemaker-result><summary><cluster_options ${options}/></summary>
<nodes><node name="pve1" id="1" online="true"/></nodes><resources>
<resource id="web" role="Started" active="true" managed="${managed}"><node name="pve1"/></resource></resources></pacemaker-result>`);
    return findRefusal({ kind: 'pacemaker', nodes: [nodeOf(1, { pacemaker })] });
  };
  assert.equal(refuse('', true), '');
  assert.match(refuse('', false), /cannot stop web/);
  assert.match(refuse('maintenance-mode="true"', true), /maintenance mode/);
  assert.match(refuse('stop-all-resources="true"', true), /stop-all-resources/);
  assert.match(findRefusal({ kind: 'pacemaker' }), /not running on pve1, pve2 and pve3/);
});

const RECORD = recordOf(2);

test('each wait offers its way on, and a cancellation ends with the first poweroff', () => {
  const listAnswers = (...printed: string[]): string[] =>
    describeProgress(RECORD, seenOf(printed)).answers.map(({ text }) => text);
  assert.deepEqual(listAnswers('stopping guests 100', 'stopping'), ['Power off guest 100', 'Cancel the shutdown']);
  assert.deepEqual(listAnswers('stopping', 'powering-off'), []);
  assert.deepEqual(listAnswers('starting nodes pve2'), ['Start without pve2']);
  assert.deepEqual(listAnswers('starting quorum pve2'), ['Stop waiting and troubleshoot']);
  assert.deepEqual(listAnswers('starting storage nas', 'starting'), ['Start without nas']);
  assert.ok(describeProgress(RECORD, seenOf(['starting', 'halted'])).needsAttention);
});

test('silence is no end, and the end names failures and silent nodes', () => {
  assert.equal(findEnd(RECORD, reportsOf(), 1e9), undefined);
  assert.equal(findEnd(RECORD, reportsOf('done', 'starting'), 1e9), undefined);
  assert.equal(findEnd(RECORD, reportsOf('not-started', 'not-started'), 1000), undefined);
  assert.equal(findEnd(RECORD, reportsOf('not-started', 'not-started'), 1e9)?.phase, 'undone');
  const end = findEnd(RECORD, reportsOf('done\nStart VM 100\nno such bridge\nFailed: Start VM 100'), 0);
  assert.match(end?.failures.join(' ') ?? '', /^pve1: "Start VM 100" failed: no such bridge\. pve2 has not reported/);
});

test('a kill and a failure before the power-off are named, and only what is missing after the boot is a failure', () => {
  const before = 'done\nNote: VM 100 was powered off.\nSet noout\nFailed: Set noout\nBooted\nStart VM 100';
  const describe = (log: string) =>
    describeProgress({ ...RECORD, end: findEnd(RECORD, reportsOf(log, 'done'), 0) }, seenOf([]));
  assert.equal(describe(before).needsAttention, false);
  assert.match(describe(before).detail, /^Everything .* VM 100 was powered off\. pve1: "Set noout" failed\.$/);
  assert.ok(describe(`${before}\nFailed: Start VM 100`).needsAttention);
});
