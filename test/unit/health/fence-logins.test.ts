/** A fence device that works only from the node that monitors it. The answers are invented, in the formats of the tools. */
import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import { describeScene, forecastLoss } from '../../../agent/core/health/forecast/forecast.ts';
import { isFenceTestDue, listDevicesToTest } from '../../../agent/core/read-host/observation/fence-logins.ts';
import { FenceTester } from '../../../electron/host/read-host/fence-tester.ts';
import { facts, NAMES, said } from '../adopted/recorded-cluster.ts';
import { formatCib, formatMonitor, type Invented } from './invented-pacemaker.ts';
import { answerOf, listFaults } from './pacemaker-answers.ts';

const RESOURCES: Invented[] = [
  { id: 'power', agent: 'stonith:fence_ipmilan', node: 'db1' },
  { id: 'web', agent: 'ocf:heartbeat:Dummy' },
];
const ANSWERS = {
  running: said('corosync\npacemakerd\n'),
  monitor: said(formatMonitor(RESOURCES)),
  cib: said(formatCib(RESOURCES)),
  scheduler: said("= next\n= loss db1\n * Fence (reboot) db1 'lost'\n * Move       web      ( db1 -> db2 )\n= times\n"),
  'resource-support': said('script ocf:heartbeat:Dummy /Dummy installed\nunits\n'),
};

const observe = (id: (typeof NAMES)[number], state?: string) =>
  facts(id, { ...ANSWERS, ...(state && { 'fence-logins': said(`node ${id}\n${state} power\n`) }) }).observation;

function assess(...states: (string | undefined)[]) {
  const hosts = NAMES.map((id, index) => ({ id, isLive: true, observation: observe(id, states[index]) }));
  const assessment = assessCluster({ hosts }) ?? assert.fail('no cluster');
  const [web] = forecastLoss(describeScene(assessment.facts), { nodeIds: [1] }).resources;
  const faults = listFaults(assessment).filter((line) => line.includes('fence-login'));
  return { fate: web?.fate, faults, answer: answerOf(assessment, 'recovery', 'web').split(':')[0] };
}

test('a node whose peers all fail to log in cannot be fenced', () => {
  const { answer, fate, faults } = assess('works', 'fails', 'fails');
  assert.equal(fate, 'stops');
  assert.notEqual(answer, 'yes');
  assert.match(faults.join(), /cannot fence db1\. The login to the fence device power has failed on db2 and db3\./);
});

test('one peer that logs in is enough', () => {
  assert.deepEqual(assess('works', 'fails', 'works'), { fate: 'moves', faults: [], answer: 'yes' });
});

test('a slow login, or a peer that was not tested, leaves the failover unknown', () => {
  for (const last of ['late', undefined]) assert.equal(assess('works', 'fails', last).fate, 'unknown');
});

test('a device is tested after connecting, and then hourly, or after an edit if it has failed', () => {
  assert.deepEqual(listDevicesToTest(observe('db2'), false), ['power']);
  assert.equal(isFenceTestDue(observe('db2'), false, Infinity), true);
  assert.equal(isFenceTestDue(observe('db2', 'works'), true, 3_000_000), false);
  assert.equal(isFenceTestDue(observe('db2', 'works'), false, 3_600_000), true);
  assert.equal(isFenceTestDue(observe('db2', 'fails'), false, 3_000_000), false);
  assert.equal(isFenceTestDue(observe('db2', 'fails'), true, 30_000), true);
});

test('a check right after connecting shares the login that has begun, and a later one logs in again', async () => {
  let logins = 0;
  const open = () => {
    const stdin = new PassThrough();
    const stdout = new PassThrough();
    const stderr = new PassThrough();
    let mark = '';
    stdin.setEncoding('utf8').on('data', (script: string) => {
      mark ||= /=[0-9a-f]{24}=/.exec(script)?.[0] ?? '';
      if (!/^run_job '/m.test(script)) return;
      logins += 1;
      stderr.write(`node db2\nworks power\n${mark} errors\n${mark} exit 0\n`);
    });
    return Promise.resolve({
      stdin,
      stdout,
      stderr,
      closed: new Promise<number>(() => undefined),
      close: () => undefined,
    });
  };
  const tester = new FenceTester({ open });
  const run = (scope: 'all' | 'due' | 'untested') => tester.test(observe('db2'), new Map(), scope);
  assert.deepEqual([await Promise.all([run('due'), run('untested')]), logins], [[true, true], 1]);
  await run('all');
  assert.equal(logins, 2);
});
