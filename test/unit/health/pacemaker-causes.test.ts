/** The findings name the real cause in the states that test/hosts/health/pacemaker-causes.long.test.ts has recorded. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readFailureLog } from '../../../agent/core/read-host/observation/failure-log.ts';
import { listDueQuestions } from '../../../agent/core/read-host/observation/signs.ts';
import { haVerdict, listSwitchedOff } from '../../../renderer/features/ha/ha-verdict.ts';
import { inventedHa, inventedResource } from '../../e2e/invented-ha.ts';
import { facts, NAMES, said } from '../adopted/recorded-cluster.ts';
import { assessAnswers, listFaults, load } from './pacemaker-answers.ts';

const listQuotes = (answers: Record<string, string>): string[] =>
  assessAnswers(answers)
    .findings.flatMap(({ fault, quote }) => (quote === undefined ? [] : `${fault} ${quote.tool}: ${quote.text}`))
    .sort();

const alarmOf = (state: string): string => assessAnswers(load(state)).verdict.alarm.join(' ');

test('a failed start or stop quotes the exit reason, the output or the log of its agent, or the line of its unit', () => {
  assert.deepEqual(listQuotes(load('agents-failed')), [
    'fail-count Plain: cannot open the database',
    'fail-count Service: broken by the test',
    'fail-count sh: cannot bind to port 443',
    'stop-failed Logging: ERROR: the volume is still in use',
  ]);
});

test('a line of an earlier failure is not quoted, and a capture without the journal keeps the exit reason', () => {
  const { 'failure-log': log = '', ...others } = load('agents-failed');
  const older = log.replaceAll(/\d{10}(?=\.)/g, (seconds) => `${Number(seconds) - 3600}`);
  for (const answers of [others, { ...others, 'failure-log': older }])
    assert.deepEqual(listQuotes(answers), ['fail-count Service: broken by the test']);
});

test('a dead fence device is quoted for its start and for the fencing', () => {
  const words = 'fence_lab: ERROR: Unable to connect/login to fencing device';
  assert.deepEqual(listQuotes(load('fence-device-dead')), [`fence-device-failed ${words}`, `fencing-failed ${words}`]);
  assert.doesNotMatch(JSON.stringify(assessAnswers(load('fencing-failed')).findings), /no reason/);
});

test('only the last attempt to fence a node counts, without its secrets and its hint at the usage', () => {
  const attempt = (pid: number, ...lines: string[]): string =>
    [
      ...lines.map((line) => `warning: fence_apc[${pid}] stderr: [ ${line} ]`),
      `error: Operation 'reboot' [${pid}] targeting n3 using pdu returned 1`,
    ]
      .map((message) => `17000000${pid}.000000 n1 pacemaker-fenced[7]:  ${message}\n`)
      .join('');
  const first = attempt(10, 'No answer with community=hunter2', '', "Please use '-h' for usage");
  const linesOf = (log: string) => readFailureLog(log).fencings.map(({ line }) => line);
  assert.deepEqual(linesOf(first), [{ tool: 'fence_apc', text: 'No answer with community=[removed]' }]);
  assert.deepEqual(linesOf(first + attempt(20)), [null]);
});

test('the journal is read only where a failure may be logged, and rarely while nothing changes', () => {
  const listAsking = (state: string, askedMs: number | null, nowMs: number): string[] =>
    NAMES.filter((name) => {
      const told = Object.entries({ running: 'corosync\npacemakerd\n', ...load(state) }).map(
        ([key, text]) => [key, said(text)] as const,
      );
      const last = facts(name, Object.fromEntries(told)).observation;
      const answers = new Map(askedMs === null ? [] : [['failure-log', { ...said(''), atMs: askedMs }]]);
      return listDueQuestions({ answers, last, nowMs }, new Set(['pacemaker']), true).some(
        (question) => question.name === 'failure-log',
      );
    });
  assert.deepEqual(listAsking('deliberately-off', null, 86_400_000), []);
  assert.deepEqual(listAsking('failed-stop', null, 1000), ['db2']);
  assert.deepEqual([listAsking('failed-stop', -1000, 1000), listAsking('failed-stop', -1000, 5000)], [[], ['db2']]);
  assert.deepEqual(listAsking('failed-stop', 1000, 300_000), []);
  assert.deepEqual(listAsking('fencing-failed', 1000, 31_000), NAMES);
});

test('the nodes are blamed and the services are named, not the ping rule and its clone', () => {
  assert.ok(
    listFaults(assessAnswers(load('ping-rule'))).includes(
      'warning no-spare-node: address, app and db cannot fail over from db1: db2 is in standby, and db3 is offline.',
    ),
  );
  assert.equal(
    alarmOf('ping-rule-all-stopped'),
    'db1 and db2 are in standby, and db3 is offline. address, app and db are down.',
  );
});

test('a rule is blamed on a node that is online, and on any node if its attribute is permanent', () => {
  const { cib = '', monitor = '', ...others } = load('ping-rule');
  const permanent = cib.replace(
    /<node id="1" uname="db1"\/>/,
    '<node id="1" uname="db1"><instance_attributes><nvpair name="pingd"/></instance_attributes></node>',
  );
  const online = monitor.replace('standby="true"', 'standby="false"');
  assert.match(
    listFaults(assessAnswers({ ...others, cib: permanent, monitor })).join(),
    /the rule \S+ keeps service off db2 and db3/,
  );
  assert.match(
    listFaults(assessAnswers({ ...others, cib, monitor: online })).join(),
    /the rule \S+ keeps service off db2, and db3 is offline/,
  );
});

test('a remote node is lost while Pacemaker tries to reconnect, and its resources may be down', () => {
  for (const state of ['remote-node-lost', 'remote-node-retried'])
    assert.equal(alarmOf(state), 'Pacemaker has no connection to the remote node db4. worker may be down.', state);
});

test('a stopped resource that prefers a lost remote node waits for it, although other nodes are allowed', () => {
  const { findings } = assessAnswers(load('remote-node-fenced'));
  assert.deepEqual(
    findings.find(({ fault }) => fault === 'remote-node-lost')?.effects?.map(({ message }) => message),
    ['worker is not running, because db4 is offline and Pacemaker waits for it.'],
  );
});

test('HA does not wait for the resources that a ticket keeps off', () => {
  const off = listSwitchedOff(assessAnswers(load('ticket-revoked')).verdict.checks);
  const stopped = (id: string) => ({ ...inventedResource(id, 'db1'), id, nodes: [], state: 'stopped' as const });
  const describeHa = (...ids: string[]) =>
    haVerdict(inventedHa([inventedResource('app', 'db1'), ...ids.map(stopped)]), [], off)?.text;
  assert.match(describeHa('erp', 'wiki') ?? '', /^HA is ready/);
  assert.equal(describeHa('erp', 'wiki', 'address'), 'HA is waiting for 1 resource to start.');
});
