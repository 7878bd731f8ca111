/** The editor, the plan and the change report show one review. The cases are the faults that only a careful reader used to see. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PLANS } from '../../../agent/changes/edit-conf/ask-nodes.ts';
import { planApply } from '../../../agent/core/changes/edit-conf/plan.ts';
import { buildChangeReport, toReportedFinding } from '../../../agent/core/conf/change-report/change-report.ts';
import {
  applyEdits,
  format,
  reviewChange,
  setConfigVersion,
  setValue,
  type ReviewFacts,
} from '../../../agent/core/conf/index.ts';
import { PROFILE_IDS } from '../../../agent/core/conf/profiles.ts';
import { buildSnippet } from '../../../agent/core/conf/snippets.ts';
import { seeded } from '../../../electron/simulator/chance.ts';
import { generateFile, pickEdit } from './diagram-edits.ts';
import { confOf, factsOf, lineAt, withQuorum } from './sample-designs.ts';
import { statusOf } from './numbered-nodes.ts';

const THREE = confOf([1, 1, 1]);
const TWO_LINKS = confOf([1, 1, 1], 2);
const totem = (name: string, value: string): string => setValue(THREE, 'totem', name, value);

const review = (text: string, more: Partial<ReviewFacts> = {}) =>
  reviewChange(text, { ...factsOf(null), raisesVersion: true, ...more });
const listRules = (text: string, more: Partial<ReviewFacts> = {}): string[] =>
  review(text, more).problems.map(({ rule, severity }) => `${severity} ${rule}`);

test('the change report has the findings and the timeline of the editor', () => {
  let withFindings = 0;
  for (let seed = 1; seed <= 20; seed += 1) {
    const { facts, text: before } = generateFile(seed);
    const { result } = pickEdit(before, { ...facts, running: before }, seeded(seed));
    if (!result.ok) continue;
    const after = result.value;
    const shown = reviewChange(after, { ...facts, running: before });
    const report = buildChangeReport({ before, after, facts, names: ['a', 'b'] });
    assert.deepEqual([report.findings, report.timeline], [shown.problems.map(toReportedFinding), shown.timeline]);
    withFindings += Number(report.findings.length > 0);
  }
  assert.ok(withFindings > 8);
});

test('the plan has the findings and the timeline of the editor', () => {
  const running = setConfigVersion(TWO_LINKS, 1);
  const status = statusOf(running);
  const known = { status, present: running, facts: new Map(), history: [], digest: (text: string) => text };
  const facts = factsOf(running, { ring: status, hasTree: true });
  let planned = 0;
  for (let seed = 1; seed <= 20; seed += 1) {
    const { result } = pickEdit(running, facts, seeded(seed));
    const plan = result.ok ? planApply(known, { text: result.value, baseDigest: running, editedMs: null }) : result;
    if (!plan.ok) continue;
    const shown = reviewChange(plan.value.text, { ...facts, raisesVersion: true });
    // Only the nodes can tell whether they have the credentials for a QDevice, and the apply asks them after this plan.
    const problems = shown.problems.filter(({ rule }) => rule !== 'qdevice-not-set-up');
    assert.deepEqual([plan.value.findings, plan.value.timeline], [problems.map(toReportedFinding), shown.timeline]);
    planned += 1;
  }
  assert.ok(planned > 5);
});

test('swapped link addresses are found, and the fix swaps them back', () => {
  const swapped = TWO_LINKS.replace(/(ring0_addr: )(10\.0\.0\.2)(\n.*: )(.*)/, '$1$4$3$2');
  const [found, ...others] = review(swapped).problems;
  assert.deepEqual([found?.rule, found?.severity, others], ['addresses-swapped', 'warning', []]);
  assert.equal(applyEdits(swapped, found?.fix?.edits ?? []), TWO_LINKS);
});

test('an address outside the subnet of the others is a note in a file, and a warning when it was just typed', () => {
  const typo = THREE.replace('10.0.0.2', '10.9.0.2');
  assert.deepEqual(listRules(typo), ['info address-outlier']);
  const found = review(typo, { running: THREE }).problems.find(({ rule }) => rule === 'address-outlier');
  assert.deepEqual([found?.severity, lineAt(typo, found?.line ?? 0)], ['warning', 'ring0_addr: 10.9.0.2']);
});

test('an edit of a file that Ansible manages is warned of', () => {
  const managed = `# Ansible managed\n${THREE}`;
  assert.deepEqual(listRules(managed, { running: managed }), ['info managed-file']);
  assert.ok(listRules(`${managed}# mine\n`, { running: managed }).includes('warning managed-file'));
});

test('each recommendation has a file that triggers it', () => {
  const cases = {
    'warning last-man-window': withQuorum(THREE, { last_man_standing_window: '20000' }),
    'info cluster-name-gfs2': totem('cluster_name', 'a.b'),
    'warning flow-control': totem('max_messages', '200'),
    'info flow-control': totem('window_size', '300'),
    'warning unlisted-nodes-allowed': totem('block_unlisted_ips', 'no'),
    'info pacemaker-node-limit': confOf(Array.from({ length: 33 }, () => 1)),
  };
  for (const [rule, text] of Object.entries(cases)) assert.ok(listRules(text).includes(rule), rule);
  assert.deepEqual(listRules(THREE), []);
});

test('a missing quorum section is an error where something depends on quorum', () => {
  const without = THREE.replace(/quorum \{[^}]*\}\n/, '');
  assert.ok(!listRules(without).includes('error no-quorum'));
  for (const user of [{ proxmox: true }, { pacemaker: true }])
    assert.ok(listRules(without, user).includes('error no-quorum'));
});

test('the values of a platform count only when it is selected, and the fixes satisfy it', () => {
  for (const profile of PROFILE_IDS) {
    const findDeviation = (text: string) =>
      review(text, { profile }).problems.find(({ rule }) => rule.startsWith('profile-'));
    let text = THREE;
    assert.match(findDeviation(text)?.why ?? '', /Source: .* 20\d\d\.$/);
    for (let fixes = 0; fixes < 5; fixes += 1) text = applyEdits(text, findDeviation(text)?.fix?.edits ?? []);
    assert.equal(findDeviation(text), undefined, profile);
  }
});

test('the snippet of a node continues the names, IDs and addresses of the file', () => {
  const snippet = buildSnippet(TWO_LINKS, 'nodelist.node').replace(/\$\{\d+:(.*)\}/g, '$1');
  for (const line of ['name: n4', 'nodeid: 4', 'ring0_addr: 10.0.0.4', 'ring1_addr: 10.0.1.4'])
    assert.ok(snippet.includes(`\t${line}\n`), snippet);
});

test('formatting keeps the indentation of the file', () => {
  for (const indent of ['\t', '    ']) {
    const text = THREE.replaceAll('  ', indent);
    assert.equal(format(text), text);
  }
});

test('an edit of a file that needs a restart is warned of, as in "conf check --against"', () => {
  const moved = totem('cluster_name', 'other').replaceAll('10.0.0.', '10.0.7.');
  assert.ok(listRules(moved, { running: THREE }).some((rule) => rule.startsWith('warning reload-')));
});

test('the error comes before the warnings, and a duplicate nodeid has a fix', () => {
  const twice = `# Ansible managed\n${THREE.replace('nodeid: 2', 'nodeid: 1')}`;
  const [first] = review(twice).problems;
  assert.equal(first?.rule, 'nodeid-twice');
  assert.equal(applyEdits(twice, first.fix?.edits ?? []), `# Ansible managed\n${THREE}`);
});

test('the review makes none of the statements that were once false', () => {
  const saidOf = (text: string, more: Partial<ReviewFacts> = {}): string => JSON.stringify(review(text, more));
  const old = `${withQuorum(THREE, { two_nodes: '1' })}service {\n  name: pacemaker\n}\naisexec {\n  user: root\n}\n`;
  assert.doesNotMatch(saidOf(old, { dialect: 'corosync2', isInferred: true }), /would reject/);
  assert.match(saidOf(THREE.replace('name: n2', 'name: birch').replace(/ *ring0_addr: 10.0.0.2\n/, '')), /"birch has/);
  assert.doesNotMatch(saidOf(THREE), /use a bond/);
  const slow = totem('token', '9000');
  assert.match(saidOf(slow, { running: THREE }), /cfgtool -R/);
  assert.doesNotMatch(saidOf(slow, { running: THREE, proxmox: true }), /cfgtool -R/);
  const raised = review(setConfigVersion(slow, 5), { running: setConfigVersion(THREE, 4) });
  assert.equal(raised.changes?.length, 1);
});

test('a line is never called both accepted and rejected', () => {
  const { problems } = review(THREE.replace('nodeid: 2', 'nodeid: two'), { proxmox: true });
  assert.match(JSON.stringify(problems), /rejects/);
  assert.doesNotMatch(JSON.stringify(problems), /accepts/);
});

test('no quick fix gives two links of a node the same address', () => {
  const damaged = [
    TWO_LINKS.replace('ring1_addr: 10.0.1.2', 'ring0_addr: 10.0.0.2'),
    TWO_LINKS.replace('ring1_addr: 10.0.1.2', 'ring1_adr: 10.0.0.2'),
    TWO_LINKS.replace(/ring0_addr: 10\.0\.0\.2\n *ring1_addr: .*/, 'ring0_addr: 10.0.1.2'),
    TWO_LINKS.replace(/ring0_addr: 10\.0\.0\.2\n *ring1_addr: .*/, 'ring1_addr: 10.0.0.2'),
  ];
  for (const text of damaged) {
    const { problems } = review(text);
    assert.notDeepEqual(problems, []);
    for (const { fix } of problems)
      assert.ok(
        !listRules(applyEdits(text, fix?.edits ?? []))
          .join()
          .includes('address-on-two-links'),
        fix?.title,
      );
  }
});

test('the answer of an agent node keeps its storage servers, so that the plan can warn of them', () => {
  const machine = { addresses: [], storageServers: [{ address: '10.0.2.99', protocol: 'NFS' }] };
  assert.deepEqual(PLANS.answer.parse({ refusal: null, machine }).machine, machine);
});
