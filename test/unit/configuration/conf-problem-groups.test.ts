/** A review names each change truly, and explains each cause once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyEdits, reviewChange, setValue, type ReviewFacts } from '../../../agent/core/conf/index.ts';
import { groupProblems } from '../../../agent/core/conf/problem-groups.ts';
import { listTicks } from '../../../renderer/features/apply/time-axis.ts';
import { statusOf } from './numbered-nodes.ts';
import { confOf, factsOf } from './sample-designs.ts';

const THREE = confOf([1, 1, 1]).replace(/ *transport: .*\n/, '');
const BUNDLED = { dialect: 'bundled', hasTree: true } as const;
const totem = (name: string, value: string, text = THREE): string => setValue(text, 'totem', name, value);
const review = (before: string, after: string, more: Partial<ReviewFacts> = {}) =>
  reviewChange(after, { ...factsOf(before), raisesVersion: true, ...more });
const listGroups = (...given: Parameters<typeof review>) => groupProblems(review(...given).problems);
const listChanges = (...given: Parameters<typeof review>) =>
  review(...given).changes?.map(({ effect, sentence }) => `${effect}: ${sentence}`);

test('the same edit of three nodes is one problem', () => {
  const renumbered = THREE.replaceAll('nodeid: ', 'nodeid: 1');
  for (const after of [renumbered, THREE.replaceAll('10.0.0.', '10.0.7.')])
    for (const facts of [{}, { proxmox: true }])
      assert.deepEqual(
        listGroups(THREE, after, facts).map(({ members }) => members.length),
        [3],
      );
  const obstacles = review(THREE, renumbered, { proxmox: true }).changes?.map(({ obstacle }) => obstacle);
  assert.deepEqual(obstacles, ['refused', 'refused', 'refused']);
});

test('a token timeout that is too long for HA is one problem, with the fix', () => {
  const before = totem('token', '1500');
  const facts = { proxmox: true, ring: statusOf(before), watchdog: { by: 'Proxmox VE', timeoutS: 60 } } as const;
  const [group, ...others] = listGroups(before, totem('token', '30000'), facts);
  assert.deepEqual([group?.lead.rule, group?.fix?.title, others], ['watchdog', 'Change back to 1500', []]);
  assert.deepEqual(
    group?.others.map(({ rule }) => rule),
    ['timer-very-long'],
  );
});

test('one fix corrects the same error on every line, and other errors stay apart', () => {
  const quoted = THREE.replaceAll('quorum_votes: 1', 'quorum_votes: "1"');
  const [group, ...others] = listGroups(THREE, quoted);
  assert.deepEqual([group?.lines.length, others], [3, []]);
  assert.equal(applyEdits(quoted, group?.fix?.edits ?? []), THREE);
  assert.equal(listGroups(THREE, totem('token', 'x', totem('link_mode', 'y'))).length, 2);
});

test('a second section of the same kind is an addition', () => {
  const sections = [
    (name: string) => `uidgid {\nuid: ${name}\n}\n`,
    (name: string) => `service {\nname: ${name}\nver: ${name.length}\n}\n`,
    (name: string) => `logging {\nlogging_daemon {\nname: ${name}\nlogfile: /${name}\n}\n}\n`,
    (name: string) => `totem {\ninterface {\nmember {\nmemberaddr: ${name}\n}\n}\n}\n`,
  ];
  for (const section of sections) {
    const before = THREE + section('a');
    assert.match(listChanges(before, before + section('bb'))?.join('\n') ?? '', /^.*bb.*(is added|is set to \S+)\.$/);
  }
});

test("a key of one node is compared with that node's key", () => {
  const before = THREE.replaceAll('quorum_votes: 1', '$&\nsite: a');
  assert.deepEqual(listChanges(before, before.replace('site: a', 'site: b')), [
    'none: node n1: site changes from a to b.',
  ]);
});

test('a removed key names the value that the engine then uses', () => {
  const secured = totem('secauth', 'on');
  assert.match(listChanges(totem('crypto_cipher', 'aes128', secured), secured)?.join() ?? '', /default: aes256\)/);
  assert.match(listChanges(totem('consensus', '900'), THREE, BUNDLED)?.join() ?? '', /default: 328 ms\)/);
});

test('the bundled engine restarts when a value in effect changes, and only then', () => {
  const secured = totem('secauth', 'on');
  assert.match(listChanges(secured, totem('crypto_cipher', 'none', secured), BUNDLED)?.join() ?? '', /^whole-restart/);
  assert.match(listChanges(THREE, totem('transport', 'knet'), BUNDLED)?.join() ?? '', /^none/);
  assert.match(
    listChanges(THREE, totem('rrp_mode', 'none'), BUNDLED)?.join() ?? '',
    /whole-restart: The transport changes from knet to udp/,
  );
});

test('the timeline predicts no fencing for a cluster that is not known to have HA', () => {
  const ring = statusOf(THREE);
  for (const facts of [{ ring }, { pacemaker: false }, { ring, hasTree: true }])
    assert.deepEqual(
      review(THREE, THREE, facts).timeline?.steps.map(({ id }) => id),
      ['detection', 'membership'],
    );
  assert.equal(review(THREE, THREE, { proxmox: true }).timeline?.watchdog?.step, 'membership');
});

test('the time axis has round ticks that cover the last step', () => {
  assert.deepEqual(listTicks(177), [0, 30, 60, 90, 120, 150, 180]);
  assert.deepEqual(listTicks(1.15), [0, 0.2, 0.4, 0.6, 0.8, 1, 1.2]);
  assert.ok(listTicks(4e6).length <= 7);
});
