/** What the forecast makes of the tests of a start. The failures are those that nginx 1.26, Apache 2.4 and HAProxy 3.0 printed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planDrill } from '../../../agent/core/drill/plan.ts';
import { compareChecks, listPassed } from '../../../agent/core/health/baseline/new-failures.ts';
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import { evaluateFix } from '../../../agent/core/health/fix-outcome.ts';
import { describeScene, forecastLoss, reportForecast } from '../../../agent/core/health/forecast/forecast.ts';
import { stopFacts } from '../../../agent/core/may-stop/collect.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { readStartChecks } from '../../../agent/core/read-host/observation/start-checks.ts';
import { describeStopAnswer } from '../../stop-sentences.ts';
import { facts, NAMES, said } from '../adopted/recorded-cluster.ts';
import { formatCib, formatMonitor, type Invented } from './invented-pacemaker.ts';
import { answerOf } from './pacemaker-answers.ts';

const POWER: Invented = { id: 'power', agent: 'stonith:fence_ipmilan', node: 'db3' };
const DATA: Invented = { id: 'data', agent: 'ocf:heartbeat:Filesystem' };
const VIP: Invented = { id: 'vip', agent: 'ocf:heartbeat:IPaddr2', parameters: { ip: '127.0.0.10' } };

const result = (code: number, output = '', kind = 'agent'): string =>
  `result www ${kind} ${code} nginx -t\n${output.replaceAll(/^(?=.)/gm, '> ')}\n`;
const PASSED = result(0);
const BOGUS = '2027/01/09 09:50:25 [emerg] 281#281: unknown directive "bogus" in /etc/nginx/conf.d/bad.conf:1';
const bind = (address: string): string =>
  `nginx: [emerg] bind() to ${address}:80 failed (99: Cannot assign requested address)`;

interface Case {
  readonly home?: string;
  readonly standby: string;
  readonly agent?: string;
  readonly after?: Invented;
}

function forecast({ after = VIP, agent = 'ocf:heartbeat:nginx', home = PASSED, standby }: Case) {
  const resources = [POWER, after, { id: 'www', agent }];
  const order = `<constraints><rsc_order id="order" first="${after.id}" then="www"/></constraints></configuration>`;
  const scripts = resources.map((resource) => `script ${resource.agent} /agent installed\n`).join('');
  const answers = {
    running: said('corosync\npacemakerd\n'),
    monitor: said(formatMonitor(resources)),
    cib: said(formatCib(resources).replace('</configuration>', order)),
    scheduler: said(`= next\n= loss db1\n * Move ${after.id} ( db1 -> db2 )\n * Move www ( db1 -> db2 )\n= times\n`),
    'resource-support': said(`${scripts}interface lo\nnamed data device present /dev\nunits\n`),
  };
  const hosts = NAMES.map((id) => {
    const { observation } = facts(id, { ...answers, 'start-checks': said(id === 'db1' ? home : standby) });
    return { id, isLive: true, observation };
  });
  const assessment = assessCluster({ hosts }) ?? assert.fail();
  const scene = describeScene(assessment.facts);
  const { effects } = reportForecast(scene, forecastLoss(scene, { nodeIds: [1] }));
  const { fate, isUntested, reason = '' } = effects.find(({ name }) => name === 'www') ?? assert.fail();
  const details = { pacemaker: effects, free: {}, ownStorages: {} };
  return {
    assessment,
    effects,
    fate: isUntested ? 'untested' : fate,
    reason,
    check: answerOf(assessment, 'recovery', 'www').split(':')[0],
    stop: describeStopAnswer(mayStop(stopFacts({ cluster: scene.cluster, guests: [], details }, 1, 'off'))),
  };
}

test('a test that fails only on the standby fails the forecast, the check and may-stop, in the words of the service', () => {
  const { check, fate, reason, stop } = forecast({ standby: result(1, BOGUS) });
  assert.deepEqual([fate, check], ['stops', 'no']);
  assert.equal(
    reason,
    'The test of www fails on db2: "[emerg] unknown directive "bogus" in /etc/nginx/conf.d/bad.conf:1"',
  );
  assert.match(stop, /^Yes, but www stops/);
  const proxy = { id: 'proxy', agent: 'ocf:heartbeat:pound' };
  assert.equal(forecast({ standby: PASSED.replace('www', 'proxy') + result(1, BOGUS), after: proxy }).fate, 'stops');
});

test('a test that passes gives a plain yes, and one that is missing is named in one line', () => {
  const passed = forecast({ standby: PASSED });
  assert.deepEqual([passed.fate, passed.check], ['moves', 'yes']);
  assert.doesNotMatch(passed.stop, /Not checked/);
  for (const standby of ['', result(3), result(105, "crm_resource: Resource 'www' not found")])
    assert.match(
      forecast({ standby }).stop,
      /^Yes\.\n[^]*\n {2}Not checked: whether www can start on another node\.\n$/,
    );
});

test('a failure is unknown if a file system may explain it, if the active node has it too, or after a timeout', () => {
  const standby = result(6, 'ocf-exit-reason:Configuration file /srv/nginx.conf not found!');
  const cases: [Case, RegExp][] = [
    [{ standby, after: DATA }, /not found!" The cause may be that it ran without data\.$/],
    [{ standby, home: standby, after: DATA }, /without data\.$/],
    [{ standby, after: DATA, agent: 'ocf:heartbeat:pgsql' }, /without data\.$/],
    [{ standby, home: standby }, /also fails on db1, where www is running\.$/],
    [{ standby: result(124) }, /timed out/],
  ];
  for (const [given, expected] of cases) {
    const { check, fate, reason } = forecast(given);
    assert.deepEqual([fate, check], ['unknown', 'unknown']);
    assert.match(reason, expected);
  }
});

test('a failure that says nothing about a start is no evidence', () => {
  const custom = result(5, 'ocf-exit-reason:No route to the array', 'custom');
  for (const given of [
    { standby: result(1, bind('127.0.0.10')) },
    { standby: result(5, "mkdir: cannot create directory '/srv/log': Read-only file system") },
    { standby: custom, home: custom, agent: 'ocf:site:Array' },
  ])
    assert.equal(forecast(given).fate, 'untested', given.standby);
  assert.equal(forecast({ standby: result(1, bind('127.0.0.101')) }).fate, 'stops');
  assert.equal(forecast({ standby: custom, agent: 'ocf:site:Array' }).fate, 'stops');
});

test('the cause is the most telling line, and the worse of two tests counts', () => {
  const causeOf = (printed: string) => readStartChecks(printed)?.['www']?.said;
  const apache = "AH00526: Syntax error on line 1 of /etc/apache2/bad.conf:\nInvalid command 'bogus'";
  for (const printed of [PASSED + result(1, apache), result(1, apache) + PASSED])
    assert.equal(causeOf(printed), apache.replace('\n', ' '));
  assert.equal(
    causeOf(
      result(1, "[NOTICE]   (138) : haproxy version is 3.0.11\n[ALERT]    (138) : config : unknown keyword 'bogus'"),
    ),
    "[ALERT] config : unknown keyword 'bogus'",
  );
});

const UNDECIDED: readonly Case[] = [
  { standby: result(1, BOGUS), after: DATA },
  { standby: result(1, BOGUS), home: result(1, BOGUS) },
  { standby: result(1, BOGUS, 'custom'), home: '', agent: 'ocf:site:Array' },
  { standby: result(124) },
];

test('a repair does not wait for a start that no test can judge, and Keep still notices a new fault', () => {
  const broken = forecast({ standby: result(1, BOGUS) }).assessment.verdict.checks;
  for (const given of UNDECIDED) {
    const { assessment, check } = forecast(given);
    assert.equal(check, 'unknown');
    const target = { fault: 'fencing-disabled', check: 'recovery', nodes: [], subjects: [], sources: [] } as const;
    assert.deepEqual(evaluateFix(target, { assessment, checkup: null }), { state: 'fixed' });
    const passed = listPassed(assessment.verdict.checks);
    assert.deepEqual(compareChecks(passed, assessment.verdict.checks).losses, []);
    assert.equal(compareChecks(passed, broken).losses[0]?.key, 'check:recovery');
  }
});

test('a drill may try a start that no test can judge, but not one that is known to fail', () => {
  const listRefusals = (given: Case): string => {
    const { assessment, effects } = forecast(given);
    const checks = assessment.verdict.checks.filter(({ id }) => id === 'recovery');
    const predicted = { isQuorate: true, resets: [], basis: '', effects };
    const scene = { facts: assessment.facts, checks, forecast: predicted, obstacles: [], warnings: [] };
    return planDrill(scene, { fault: { kind: 'power', node: 'db1' }, guests: null, watch: null }).refusals.join(' ');
  };
  for (const given of UNDECIDED) assert.doesNotMatch(listRefusals(given), /www|Failover/);
  assert.match(listRefusals({ standby: result(1, BOGUS) }), /"Failover" fails.*does not recover www/);
});
