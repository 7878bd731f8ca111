/** A workload that nothing monitors is unknown, in the check, the diagram and may-stop alike. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listUnmonitored } from '../../../agent/core/health/checks/answers.ts';
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import { evaluateFix } from '../../../agent/core/health/fix-outcome.ts';
import { findMissingWorkloads } from '../../../agent/core/health/missing-workloads.ts';
import { known, valueOf } from '../../../agent/core/health/observation/observation.ts';
import { describeServices } from '../../../agent/core/health/topology/services.ts';
import { stopFacts } from '../../../agent/core/may-stop/collect.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { listWithoutMonitor } from '../../../agent/core/pacemaker/switches.ts';
import { readXml } from '../../../agent/core/pacemaker/xml.ts';
import { describeStopAnswer } from '../../stop-sentences.ts';
import { facts, NAMES, said } from '../adopted/recorded-cluster.ts';
import { formatCib, formatMonitor, type Invented } from './invented-pacemaker.ts';
import { answerOf, assessAnswers } from './pacemaker-answers.ts';
import { manager, see } from './proxmox-scenes.ts';

const RESOURCES: Invented[] = [
  { id: 'web', agent: 'ocf:heartbeat:Dummy' },
  { id: 'mail', agent: 'ocf:heartbeat:Dummy', node: 'db2' },
];
const MONITOR = formatMonitor(RESOURCES);
const CIB = formatCib(RESOURCES);
const pause = (monitor: string): string =>
  monitor.replace('</summary>', '<cluster_options maintenance-mode="true"/>$&');

const CASES: readonly [name: string, answers: Record<string, string>, unknown: string[]][] = [
  ['a sound cluster', {}, []],
  ['maintenance mode', { monitor: pause(MONITOR) }, ['web', 'mail']],
  ['a node in maintenance mode', { monitor: MONITOR.replace('id="2"', '$& maintenance="true"') }, ['mail']],
  [
    'a resource in maintenance mode',
    { monitor: MONITOR.replace('managed="true"', 'managed="false" maintenance="true"') },
    ['web'],
  ],
  ['an unmanaged resource', { monitor: MONITOR.replace('managed="true"', 'managed="false"') }, ['web']],
  ['a disabled monitor', { cib: CIB.replace('name="monitor"', '$& enabled="false"') }, ['web']],
  ['a missing monitor', { cib: CIB.replace('name="monitor"', 'name="start"') }, ['web']],
];

for (const [name, answers, unknown] of CASES)
  test(`${name} leaves ${unknown.join(' and ') || 'nothing'} unknown everywhere`, () => {
    const assessment = assessAnswers({ monitor: MONITOR, cib: CIB, ...answers });
    const { nodes, verdict } = assessment;
    assert.equal(verdict.checks.find(({ id }) => id === 'workloads')?.answer, unknown.length > 0 ? 'unknown' : 'yes');
    assert.deepEqual(listUnmonitored(verdict.checks), unknown);
    const services = describeServices(assessment);
    const drawn = nodes.flatMap((node) => services.ofNode(node).resources);
    assert.deepEqual(
      drawn.flatMap(({ doubt, id }) => (doubt ? id : [])),
      unknown,
    );
    const stop = describeStopAnswer(
      mayStop(stopFacts({ cluster: assessment.facts.cluster, verdict, guests: [], details: null }, 3, 'off')),
    );
    assert.equal(/Not checked: whether (.*) (?:is|are) running/.exec(stop)?.[1] ?? '', unknown.join(' and '));
    // An operation must not wait for an answer that cannot come.
    assert.deepEqual(findMissingWorkloads({ before: assessment, now: assessment, guests: null, restores: true }), []);
    for (const subjects of [[], ['web'], ['mail']]) {
      const target = { fault: 'ha-failed', check: 'workloads', nodes: [], subjects, sources: [] } as const;
      assert.equal(evaluateFix(target, { assessment, checkup: null }).state, 'fixed');
    }
  });

test('while HA is paused, a guest passes only if its process is seen', () => {
  const guests = ['vm-100', 'vm-101'].map((id) => ({ id, agent: 'ocf:ringmaster:guest' }));
  const answers = { running: said('corosync\npacemakerd\n'), monitor: said(pause(formatMonitor(guests))) };
  const hosts = NAMES.map((id) => {
    const { observation } = facts(id, answers);
    const status = valueOf(observation.pacemaker) ?? assert.fail();
    const resources = status.resources.map((resource) => ({ ...resource, id: resource.id.replace('-', ':') }));
    const pacemaker = known({ ...status, resources }, observation.atMs);
    const processes = known({ running: id === 'db1' ? ['vm:100'] : [], leaving: [] }, observation.atMs);
    return { id, isLive: true, observation: { ...observation, pacemaker, guests: processes } };
  });
  const assessment = assessCluster({ hosts }) ?? assert.fail();
  assert.deepEqual(
    ['vm:100', 'vm:101'].map((id) => answerOf(assessment, 'workloads', id)),
    ['yes: It is running on db1.', 'unknown: Pacemaker monitors nothing in maintenance mode.'],
  );
});

test('on Proxmox VE, the word of HA counts for an unseen node only while HA keeps it up to date', () => {
  const answerWith = (status: string) =>
    see(() => ({ 'ha-manager': status, guests: said('', 1) })).health.checks.find(({ id }) => id === 'workloads')
      ?.answer;
  const running = { state: 'started', running: 1 };
  assert.equal(answerWith(manager(running)), 'yes');
  assert.equal(answerWith(manager({ ...running, state: 'freeze' })), 'unknown');
  assert.equal(answerWith(manager(running, 900)), 'unknown');
  assert.equal(answerWith(manager(running).replace('{', '{"disarm":{"mode":"ignore","state":"disarmed"},')), 'unknown');
});

test('a monitor counts if it recurs, is enabled, and is for the role, also in a template or by reference', () => {
  const withOps = (id: string, ...ops: string[]): string =>
    `<primitive id="${id}"><operations id="${id}-ops">${ops.map((op) => `<op name="monitor" ${op}/>`).join('')}</operations></primitive>`;
  const resources = [
    withOps('plain', 'interval="10s"'),
    withOps('probe', 'interval="0s"'),
    withOps('stopped', 'interval="10s" role="Stopped"'),
    withOps('one-of-two', 'interval="10s" enabled="false"', 'interval="PT1M"'),
    withOps('base', 'interval="10s"').replaceAll('primitive', 'template'),
    '<primitive id="derived" template="base"/>',
    '<primitive id="borrowed"><operations id-ref="plain-ops"/></primitive>',
    `<clone id="a">${withOps('db', 'interval="10s"')}</clone>`,
    `<clone id="b">${withOps('drbd', 'interval="10s" role="Slave"', 'interval="9s" role="Promoted"')}</clone>`,
  ];
  const cib = readXml(
    `<cib><configuration><resources>${resources.join('')}</resources></configuration></cib>`,
    'the CIB',
  );
  assert.deepEqual(listWithoutMonitor(cib), { started: ['probe', 'stopped'], promoted: ['db'] });
});
