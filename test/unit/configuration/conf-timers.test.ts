/** The timeline of a node failure, and the timers of Pacemaker and sbd that depend on the token timeout. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { reviewChange, setValue, type ConfFacts } from '../../../agent/core/conf/index.ts';
import { listTimerChanges } from '../../../agent/core/conf/watchdogs/dependent-timers.ts';
import { buildTimeline, formatSpan } from '../../../agent/core/conf/watchdogs/failure-timeline.ts';
import { checkProfile } from '../../../agent/core/conf/profiles.ts';
import type { PacemakerFencing, SbdSetup } from '../../../agent/core/conf/watchdogs/fencing-setup.ts';
import { computeTimers } from '../../../agent/core/conf/watchdogs/timer-limits.ts';
import { confOf, factsOf, lineAt } from './sample-designs.ts';

const THREE = confOf([1, 1, 1]);
const withToken = (token: number): string => setValue(THREE, 'totem', 'token', String(token));

const SBD: SbdSetup = { watchdogS: 5, hasDisk: false, disks: [], startDelayS: 0, startTimeoutS: 90, startMode: '' };
const DISKLESS: PacemakerFencing = {
  manager: 'pacemaker',
  isEnabled: true,
  timeout: { name: 'stonith-timeout', written: '', seconds: 60 },
  watchdogWaitS: 10,
  priorityDelayS: 0,
  isConcurrent: null,
  devices: [],
  sbd: SBD,
};

const withDisk = (watchdogS: number, msgwaitS: number, mostDelayS: number, startDelayS = 0): PacemakerFencing => ({
  ...DISKLESS,
  watchdogWaitS: 0,
  devices: [{ id: 'sbd', agent: 'fence_sbd', leastDelayS: 0, mostDelayS, options: {} }],
  sbd: { ...SBD, watchdogS, hasDisk: true, disks: [{ device: '/dev/sdb', watchdogS, msgwaitS }], startDelayS },
});

type Recorded = [
  ringS: number,
  watchdogS: number,
  hasDisk: boolean,
  waitS: number,
  delayS: number,
  ...timers: number[],
];

test('the timers are those that crmsh computes', () => {
  const path = join(import.meta.dirname, '../../fixtures/pacemaker/crmsh-timers.json');
  const recorded = JSON.parse(readFileSync(path, 'utf8')) as Record<string, Recorded[]>;
  for (const [version, cases] of Object.entries(recorded)) {
    for (const [ringS, watchdogS, hasDisk, waitS, delayS, timeoutS = 0, startDelayS] of cases) {
      const fencing = hasDisk
        ? withDisk(watchdogS, waitS, delayS)
        : { ...DISKLESS, watchdogWaitS: waitS, sbd: { ...SBD, watchdogS } };
      const ours = computeTimers(ringS, fencing);
      // The versions disagree on pcmk_delay_max. Pacemaker adds it to the timeout itself, but a booting node has to outwait it.
      const isOld = version === '4.4.1';
      if (delayS === 0 || isOld) assert.equal(ours.startDelayS, startDelayS);
      // crmsh rounds its margin down.
      if (delayS === 0 || !isOld) assert.ok([timeoutS, timeoutS + 1].includes(ours.fencingTimeoutS ?? 0));
    }
  }
});

test('a longer token raises the timers that it makes too short, in a safe order, and never lowers one', () => {
  const listChanges = (before: string, after: string, fencing: PacemakerFencing): string[] =>
    listTimerChanges(before, after, fencing).map(({ fromS, timer, toS }) => `${timer} ${fromS} ${toS}`);
  const slow = withToken(30_000);
  assert.deepEqual(listChanges(THREE, slow, withDisk(15, 30, 30, 70)), [
    'start-timeout 90 154',
    'start-delay 70 128',
    'fencing-timeout 60 128',
  ]);
  assert.deepEqual(listChanges(THREE, slow, DISKLESS), ['fencing-timeout 60 128']);
  assert.deepEqual(listChanges(THREE, slow, { ...DISKLESS, timeout: { ...DISKLESS.timeout, seconds: 900 } }), []);
  assert.deepEqual(listChanges(slow, THREE, DISKLESS), []);
  assert.deepEqual(listChanges(THREE, confOf([1, 1, 1, 1]), DISKLESS), []);

  const { problems } = reviewChange(slow, factsOf(THREE, { pacemaker: true, fencing: DISKLESS }));
  const found = problems.find(({ rule }) => rule === 'dependent-timers');
  assert.deepEqual([found?.severity, lineAt(slow, found?.line ?? 0)], ['warning', 'token: 30000']);
});

const listSteps = (text: string, more: Partial<ConfFacts>): string[] =>
  buildTimeline(text, factsOf(null, more))?.steps.map(({ after, id }) => `${id} ${formatSpan(after)}`) ?? [];

test('the timeline ends where the cluster would get stuck', () => {
  const untilMembership = listSteps(THREE, { fencing: DISKLESS }).slice(0, 2);
  assert.deepEqual(untilMembership, ['detection 2.9–3.7 s', 'membership 7.3–8.1 s']);
  for (const fencing of [{ ...DISKLESS, sbd: null }, { manager: 'proxmox', hasResources: false } as const])
    assert.deepEqual(listSteps(THREE, { fencing }), untilMembership);
  assert.equal(listSteps(confOf([1, 1]), { fencing: DISKLESS }).length, 2);
  assert.deepEqual(listSteps(confOf([1]), {}), []);
});

test('the timeline shows when the watchdog of Proxmox VE would reset healthy nodes', () => {
  const isAtRisk = (token: number) =>
    buildTimeline(withToken(token), factsOf(THREE, { proxmox: true }))?.watchdog?.isAtRisk;
  assert.deepEqual([isAtRisk(10_000), isAtRisk(30_000)], [false, true]);
});

test('a platform also checks the fencing values of a running cluster', () => {
  const listRules = (fencing: PacemakerFencing): string[] =>
    checkProfile(THREE, 'azure', { fencing }).flatMap(({ rule }) => (/sbd|fenc|stonith/.test(rule) ? rule : []));
  assert.deepEqual(listRules(DISKLESS), ['profile-stonith-timeout']);
  assert.deepEqual(listRules(withDisk(5, 10, 0)), [
    'profile-sbd-watchdog',
    'profile-sbd-startmode',
    'profile-stonith-timeout',
  ]);
  const device = { id: 'azure', agent: 'fence_azure_arm', leastDelayS: 0, mostDelayS: 0, options: {} };
  const timeout = { name: 'stonith-timeout', written: '900', seconds: 900 };
  const native = { ...DISKLESS, sbd: null, timeout, devices: [device] };
  assert.deepEqual(listRules(native), ['profile-concurrent-fencing', 'profile-fence-agent']);
  const options = {
    pcmk_reboot_timeout: '900',
    power_timeout: '240',
    pcmk_monitor_retries: '4',
    pcmk_action_limit: '3',
  };
  assert.deepEqual(listRules({ ...native, isConcurrent: true, devices: [{ ...device, options }] }), []);
});
