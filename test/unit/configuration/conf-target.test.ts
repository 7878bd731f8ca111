/** An edit does not change the program that a file is validated for, and a file gets the refusals of its type of cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildChangeReport } from '../../../agent/core/conf/change-report/change-report.ts';
import { formatAsText } from '../../../agent/core/conf/change-report/text.ts';
import { detectProgram, removeKey, removeNode, reviewChange, setValue } from '../../../agent/core/conf/index.ts';
import type { ReviewFacts } from '../../../agent/core/conf/index.ts';
import { createDocument, step } from '../../../renderer/features/configuration/document/document-state.ts';
import { confOf, factsOf, lineAt } from './sample-designs.ts';
import { withQDevice } from './fenced-cluster.ts';

const PROXMOX = removeKey(confOf([1, 1, 1]), 'totem', 'transport');
const SLOW = setValue(PROXMOX, 'totem', 'token', '30000');
const PCS = PROXMOX.replaceAll(/ *(quorum_votes|config_version): 1\n/g, '');
const rename = (text: string): string => text.replace('name: n2', 'name: m2');

/** Each makes the text alone look like the file of another program. */
const DISGUISES = [
  setValue(SLOW, 'totem', 'transport', 'knet'),
  setValue(SLOW, 'totem', 'transport', 'udpu'),
  SLOW.replace(/^logging \{[^}]*\}/, ''),
];

const listProblems = (text: string, running: string | null, more: Partial<ReviewFacts> = {}): string[] =>
  reviewChange(text, { ...factsOf(running), raisesVersion: true, ...more }).problems.map(
    ({ rule, severity }) => `${severity} ${rule}`,
  );

test('the baseline decides the program, until the text is that of another cluster', () => {
  for (const text of [...DISGUISES, '', 'totem {']) assert.equal(detectProgram(PROXMOX, text), 'proxmox');
  const other = PCS.replace('cluster_name: c', 'cluster_name: d').replaceAll('10.0.0.', '10.9.0.');
  assert.equal(detectProgram(PROXMOX, other), 'corosync3');
  for (const broken of ['', PROXMOX.replace('}', '')]) assert.equal(detectProgram(broken, PROXMOX), 'proxmox');
});

test('a reset of the baseline keeps the program', () => {
  const opened = createDocument('a', { name: 'corosync.conf', text: PROXMOX });
  const reset = (text: string) =>
    step({ ...opened, text, saved: { ...opened.saved, text } }, { kind: 'baseline-reset' }).target;
  assert.deepEqual([reset(SLOW), reset(setValue(SLOW, 'totem', 'transport', 'knet'))], ['', 'proxmox']);
});

test('a file that may belong to Proxmox VE keeps the warning about its watchdog', () => {
  const WARNING = 'warning proxmox-recovery-time';
  for (const text of DISGUISES) {
    const dialect = detectProgram(text, text);
    assert.ok(dialect !== 'proxmox');
    assert.ok(listProblems(text, null, { dialect, isInferred: true }).includes(WARNING), text);
    assert.ok(!listProblems(text, null, { dialect }).includes(WARNING), 'the user has chosen the program');
  }
  assert.ok(!listProblems(setValue(PCS, 'totem', 'token', '30000'), null, { isInferred: true }).includes(WARNING));
});

test('a file for Corosync 2 says why it rejects the options of Corosync 3', () => {
  const old = setValue(PCS, 'totem', 'rrp_mode', 'passive');
  const found = listProblems(setValue(old, 'totem', 'transport', 'knet'), old, {
    dialect: 'corosync2',
    isInferred: true,
  });
  assert.ok(found.includes('info dialect-kept'));
});

test('a file gets the refusals of its type of cluster, and a new design does not', () => {
  const removed = removeNode(PROXMOX, 3);
  assert.ok(removed.ok);
  const pair = removeKey(confOf([1, 1]), 'totem', 'transport');
  const cases: [before: string, after: string, facts: Partial<ReviewFacts>, problem: string][] = [
    [PROXMOX, rename(PROXMOX), { proxmox: true }, 'error proxmox-rename'],
    [PROXMOX, PROXMOX.replace('nodeid: 2', 'nodeid: 7'), { proxmox: true }, 'error member-renumbered'],
    [PROXMOX, removed.value, { proxmox: true }, 'warning removal-risk'],
    [pair, withQDevice(pair, 30), { proxmox: true }, 'warning qdevice-risk'],
    [PCS, rename(PCS), {}, 'warning rename-risk'],
    [PROXMOX, rename(PROXMOX), { hasTree: true }, 'warning rename-risk'],
  ];
  for (const [before, after, more, problem] of cases) {
    assert.ok(listProblems(after, before, more).includes(problem), problem);
    assert.ok(!listProblems(after, before, { ...more, isDesign: true }).includes(problem), problem);
  }
  assert.deepEqual(listProblems(rename(PCS), PCS, { pacemaker: false }), listProblems(PCS, PCS));
});

const printReport = (before: string, after: string, more: Partial<ReviewFacts> = {}): string =>
  formatAsText(buildChangeReport({ before, after, names: ['a', 'b'], facts: { ...factsOf(null), ...more } }));

test('a change that may be refused is not called live', () => {
  assert.match(printReport(PROXMOX, rename(PROXMOX), { proxmox: true }), /renamed to m2\. \[refused\]/);
  assert.match(printReport(PCS, rename(PCS)), /renamed to m2\. \[may be refused\]/);
});

test('the report explains the same change of three nodes once', () => {
  const report = printReport(PCS, PCS.replaceAll('nodeid: ', 'nodeid: 1'));
  assert.equal(report.match(/add it again with the new node ID/g)?.length, 1);
});

test('a second ring is an addition, and the default transport is that of the engine', () => {
  const ring = (number: number): string => `interface {\n ringnumber: ${number}\n bindnetaddr: 10.0.${number}.0\n}\n`;
  const one = PCS.replace(/interface \{[^}]*\}/, ring(0));
  const listChanges = (before: string, after: string, dialect: ReviewFacts['dialect']) =>
    reviewChange(after, factsOf(before, { dialect })).changes?.map(({ sentence }) => sentence);
  assert.deepEqual(listChanges(one, one.replace(ring(0), ring(0) + ring(1)), 'corosync2'), [
    'link 1: bindnetaddr is set to 10.0.1.0.',
  ]);
  const unicast = setValue(one, 'totem', 'transport', 'udpu');
  for (const [dialect, standard] of [
    ['bundled', 'udp'],
    ['corosync2', 'udp'],
    ['corosync3', 'knet'],
  ] as const)
    assert.deepEqual(listChanges(unicast, one, dialect), [`totem: transport udpu is removed (default: ${standard}).`]);
});

test('the error about a cluster name is on its line, also beside renamed nodes', () => {
  const text = setValue(PROXMOX.replaceAll('name: n', 'name: m'), 'totem', 'cluster_name', 'no_good');
  const { problems } = reviewChange(text, factsOf(PROXMOX, { hasTree: true }));
  assert.equal(
    lineAt(text, problems.find(({ rule }) => rule === 'name-refused')?.line ?? null),
    'cluster_name: no_good',
  );
});
