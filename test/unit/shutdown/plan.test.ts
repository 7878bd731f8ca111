/** The plan of a cluster shutdown, and the words for its progress. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readPacemakerStatus } from '../../../agent/core/pacemaker/status.ts';
import { err, ok } from '../../../agent/core/result.ts';
import { planFrom, type ShutdownFacts } from '../../../electron/host/drivers/shutdown/plan.ts';
import { describeProgress, findEnd, readReport } from '../../../electron/host/drivers/shutdown/progress.ts';
import { ShutdownRecords, type ShutdownRecord } from '../../../electron/host/drivers/shutdown/records.ts';
import { factsOf, guestOf, nodeOf } from './facts.ts';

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

test('a backup refuses the shutdown, unless it has a time limit', () => {
  const nodes = [nodeOf(1, { guests: [guestOf(100, null, 'backup')] })];
  assert.match(findRefusal({ nodes }), /VM 100 is locked \(backup\)/);
  assert.equal(findRefusal({ nodes }, 60), '');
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

const RECORD: ShutdownRecord = {
  id: 'a1',
  cluster: 'prod',
  directory: '/var/lib/ringmaster-backups/shutdown',
  sinceMs: 0,
  nodes: [1, 2].map((nodeId) => ({
    name: `pve${nodeId}`,
    nodeId,
    hostId: `host${nodeId}`,
    host: { name: '', address: `pve${nodeId}`, port: 22, user: 'root', identityFile: null },
    nics: [],
  })),
};
const reportsOf = (...printed: string[]) =>
  new Map(printed.map((text, index) => [`pve${index + 1}`, readReport(text)]));

test('each wait offers its way on, and a cancellation ends with the first poweroff', () => {
  const listAnswers = (...printed: string[]): string[] =>
    describeProgress(RECORD, reportsOf(...printed)).answers.map(({ text }) => text);
  assert.deepEqual(listAnswers('stopping guests 100', 'stopping'), ['Power off guest 100', 'Cancel the shutdown']);
  assert.deepEqual(listAnswers('stopping', 'powering-off'), []);
  assert.deepEqual(listAnswers('starting nodes pve2'), ['Start without pve2']);
  assert.deepEqual(listAnswers('starting quorum pve2'), ['Stop waiting and troubleshoot']);
  assert.deepEqual(listAnswers('starting storage nas', 'starting'), ['Start without nas']);
  assert.ok(describeProgress(RECORD, reportsOf('starting', 'halted')).needsAttention);
});

test('silence is no end, and the end names failures and silent nodes', () => {
  assert.equal(findEnd(RECORD, reportsOf(), 1e9), undefined);
  assert.equal(findEnd(RECORD, reportsOf('done', 'starting'), 1e9), undefined);
  assert.equal(findEnd(RECORD, reportsOf('not-started', 'not-started'), 1000), undefined);
  assert.equal(findEnd(RECORD, reportsOf('not-started', 'not-started'), 1e9)?.phase, 'undone');
  const end = findEnd(RECORD, reportsOf('done\nStart VM 100\nno such bridge\nFailed: Start VM 100'), 0);
  assert.match(end?.failures.join(' ') ?? '', /^pve1: "Start VM 100" failed: no such bridge\. pve2 has not reported/);
});

test('two apps share the records, and a damaged file is kept', (t) => {
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-shutdowns-'));
  t.after(() => rmSync(home, { recursive: true }));
  const warnings: string[] = [];
  const open = () => new ShutdownRecords(home, (message) => warnings.push(message));
  const first = open();
  const second = open();
  const other = { ...RECORD, id: 'b2' };
  first.replace(RECORD, RECORD);
  second.replace(other, other);
  assert.deepEqual(open().all, [RECORD, other]);
  writeFileSync(
    join(home, 'shutdowns.json'),
    JSON.stringify({ version: 1, shutdowns: [{ ...RECORD, directory: 'here' }] }),
  );
  assert.deepEqual([open().all, warnings.length], [[], 1]);
  assert.match(readdirSync(home).join(), /shutdowns\.json\.unreadable-/);
});
