/** The editor shows as an error what the plan of an apply refuses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planApply } from '../../../agent/core/changes/edit-conf/plan.ts';
import {
  addNode,
  applyEdits,
  diagnose,
  removeLink,
  removeNode,
  setValue,
  withDevice,
  type ConfFacts,
  type Diagnostic,
} from '../../../agent/core/conf/index.ts';
import { editProblems } from '../../../agent/core/conf/edit-problems.ts';
import { formatPlan } from '../../../agent/core/changes/edit-conf/plan-text.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { whyLastLinkLost } from '../../../agent/core/rollout/links.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { confOf, made, nodeOf, statusOf } from './numbered-nodes.ts';

const THREE = confOf(3);

const factsOf = (running: string, more: Partial<ConfFacts> = {}): ConfFacts => ({
  running,
  dialect: 'corosync3',
  hasTree: more.proxmox !== true,
  ring: statusOf(running),
  ...more,
});
const errorsOf = (text: string, facts: ConfFacts): Diagnostic[] =>
  editProblems(text, facts).filter(({ severity }) => severity === 'error');
const lineAt = (text: string, line: number): string => text.split('\n')[line - 1]?.trim() ?? '';

/** The draft has this one error on this line, and its fix leaves none. */
function refused(draft: string, facts: ConfFacts, rule: string, line: string): Diagnostic {
  const errors = errorsOf(draft, facts);
  assert.deepEqual(
    errors.map((one) => [one.rule, lineAt(draft, one.line)]),
    [[rule, line]],
  );
  const [error] = errors;
  assert.ok(error?.fix);
  assert.deepEqual(editProblems(applyEdits(draft, error.fix.edits), facts), editProblems(facts.running ?? '', facts));
  return error;
}

test('the editor and the plan refuse the same drafts in the same words', () => {
  const swapped = THREE.replaceAll(/nodeid: ([12])/g, (_, id) => `nodeid: ${3 - Number(id)}`);
  const withQDevice = withDevice(confOf(2), 'w');
  const cases: readonly (readonly [string, string, string, string, { away?: number[]; proxmox?: boolean }?])[] = [
    [THREE, made(removeNode(THREE, 2)), 'member-removed', 'nodelist {'],
    [THREE, swapped, 'member-renumbered', 'nodeid: 2'],
    [THREE, THREE.replace('nodeid: 3', 'nodeid: 9'), 'member-renumbered', 'nodeid: 9'],
    [confOf(1), made(addNode(confOf(1), nodeOf(2))), 'quorum-lost', 'node {'],
    [THREE, THREE.replace('quorum_votes: 1', 'quorum_votes: 5'), 'quorum-lost', 'quorum_votes: 5', { away: [1] }],
    [THREE, THREE.replace('name: n2', 'name: n_2'), 'name-refused', 'name: n_2'],
    [confOf(4), setValue(confOf(4), 'quorum', 'expected_votes', '3'), 'two-quorums', 'expected_votes: 3'],
    [THREE, setValue(THREE, 'quorum', 'two_node', '1'), 'two-quorums', 'two_node: 1'],
    [THREE, THREE.replace('name: n2', 'name: m2'), 'proxmox-rename', 'name: m2', { proxmox: true }],
    [withQDevice, withQDevice.replace('host: w', 'host: v'), 'proxmox-qdevice', 'host: v', { proxmox: true }],
  ];
  for (const [present, text, rule, line, { away = [], proxmox = false } = {}] of cases) {
    const status = statusOf(present, away);
    const { message } = refused(text, factsOf(present, { proxmox, ring: status }), rule, line);
    const known = { status, present, proxmox, facts: new Map(), history: [], digest: (one: string) => one };
    const plan = planApply(known, { text, baseDigest: present, editedMs: null });
    assert.ok(!plan.ok && plan.error.toLowerCase().startsWith(message.toLowerCase().slice(0, -1)), rule);
  }
});

test('a cluster without our agent is not renamed while the certificate for its QDevice carries the name', () => {
  const present = withDevice(confOf(2), 'w');
  const rename = (text: string): string => setValue(text, 'totem', 'cluster_name', 'other');
  const plan = (from: string, text: string, proxmox: boolean) => {
    const known = {
      status: statusOf(from, []),
      present: from,
      proxmox,
      hasTree: proxmox,
      facts: new Map(),
      history: [],
    };
    return planApply({ ...known, digest: (conf: string) => conf }, { text, baseDigest: from, editedMs: null });
  };
  refused(rename(present), factsOf(present, { hasTree: false }), 'qdevice-certificate', 'cluster_name: other');
  for (const proxmox of [false, true]) {
    const planned = plan(present, rename(present), proxmox);
    assert.match(planned.ok ? '' : planned.error, /certificate for the QDevice on w contains the cluster name/);
  }
  const withoutTls = present.replace('tls: on', 'tls: off');
  assert.deepEqual(errorsOf(rename(withoutTls), factsOf(withoutTls, { hasTree: false })), []);
  assert.ok(plan(confOf(2), rename(confOf(2)), false).ok);
});

test('an absent node may be removed, but Proxmox VE takes no edit without it', () => {
  const ring = statusOf(THREE, [3]);
  assert.deepEqual(errorsOf(made(removeNode(THREE, 3)), factsOf(THREE, { ring })), []);
  const facts = factsOf(THREE, { ring, proxmox: true });
  assert.deepEqual(errorsOf(THREE, facts), []);
  assert.equal(errorsOf(`${THREE}# more\n`, facts)[0]?.rule, 'proxmox-node-away');
});

test('the editor refuses what the nodes would: by their watchdog, their guests and their links', () => {
  const slow = setValue(THREE, 'totem', 'token', '30000');
  const sbd = factsOf(THREE, { hasTree: false, watchdog: { by: 'sbd', timeoutS: 15 } });
  assert.deepEqual(errorsOf(slow, sbd), []);
  refused(setValue(THREE, 'totem', 'link_mode', 'active'), sbd, 'watchdog', 'link_mode: active');
  refused(
    slow,
    factsOf(THREE, { proxmox: true, watchdog: { by: 'Proxmox VE', timeoutS: 60 } }),
    'watchdog',
    'token: 30000',
  );
  assert.deepEqual(errorsOf(slow, factsOf(THREE)), []);

  const status = statusOf(THREE);
  const members = status.members.map((one) => ({ ...one, guests: one.nodeId - 1, links: [{ link: 0, peers: [] }] }));
  const ours = factsOf(THREE, { dialect: 'bundled', ring: { ...status, members } });
  refused(THREE.replace('name: n2', 'name: m2'), ours, 'guests-stay', 'name: m2');
  assert.deepEqual(errorsOf(THREE.replace('name: n1', 'name: m1'), ours), []);
  refused(THREE.replace('10.0.0.3', '10.0.0.9'), ours, 'member-left-behind', 'ring0_addr: 10.0.0.9');
  assert.deepEqual(errorsOf(THREE.replaceAll('10.0.0.', '10.0.7.'), ours), []);
});

const TWO_LINKS = THREE.replaceAll(/ring0_addr: 10\.0\.0\.(\d)/g, '$&\n    ring1_addr: 10.0.1.$1');
const withoutLink = (link: number): string => made(removeLink(TWO_LINKS, link));
/** Link 1 is down between n2 and n3. */
const isUp = (link: number, from: number, to: number): boolean => link === 0 || from + to !== 5;

test('on Proxmox VE and Pacemaker too, the editor keeps the last working link of every pair', () => {
  const status = statusOf(TWO_LINKS);
  const members = status.members.map((member) => {
    const others = [1, 2, 3].filter((peer) => peer !== member.nodeId);
    const peersOn = (link: number) =>
      others.map((peer) => ({ peer, state: isUp(link, member.nodeId, peer) ? 'up' : 'down' }));
    return { ...member, links: [0, 1].map((link) => ({ link, peers: peersOn(link) })) };
  });
  for (const proxmox of [false, true]) {
    const facts = factsOf(TWO_LINKS, { hasTree: false, proxmox, ring: { ...status, members } });
    const messages = (text: string): string[] =>
      errorsOf(text, facts).flatMap(({ rule, message }) => (rule === 'member-left-behind' ? message : []));
    assert.deepEqual(messages(withoutLink(0)), ['n3 would no longer reach n2: the other links are down.']);
    assert.deepEqual(messages(withoutLink(1)), []);
  }
});

test('the apply keeps the last working link of every pair, by the status of either node', () => {
  const statusOn = (local: number): EngineStatus => {
    const status = statusOf(TWO_LINKS);
    const members = status.members.map((member) => ({ ...member, local: member.nodeId === local }));
    const links = members.flatMap(({ nodeId: peer }) =>
      (peer === local ? [] : [0, 1]).map((link) => {
        const connected = isUp(link, local, peer);
        const unmeasured = { since: null, latencyUs: null, mtu: null, failures: 0 };
        return { link, peer, address: '', connected, state: connected ? 'up' : 'down', ...unmeasured } as const;
      }),
    );
    return { ...status, localNode: nodeId(local), members, links };
  };
  const why = (text: string, ...statuses: EngineStatus[]): string => whyLastLinkLost(TWO_LINKS, text, statuses) ?? '';
  const all = [1, 2, 3].map(statusOn);
  assert.equal(why(withoutLink(0), ...all), 'n2 would no longer reach n3: the other links are down.');
  assert.equal(why(withoutLink(1), ...all), '');
  assert.match(why(TWO_LINKS.replace('10.0.0.3', '10.0.0.9'), statusOn(3)), /^n3 would no longer reach n2/);
  const silent = { ...statusOn(1), links: [] };
  assert.match(why(withoutLink(1), silent), /^n1 reports no connected link to n2/);
  assert.equal(why(setValue(TWO_LINKS, 'totem', 'token', '9000'), silent), '');
});

test('the plan repeats the consequences and their warnings', () => {
  const known = {
    status: statusOf(THREE),
    present: THREE,
    facts: new Map(),
    history: [],
    digest: (one: string) => one,
  };
  const text = THREE.replace('quorum_votes: 1', 'quorum_votes: 5');
  const plan = planApply(known, { text, baseDigest: THREE, editedMs: null });
  assert.ok(plan.ok);
  assert.match(plan.value.warnings.join(), /^Line \d+: The cluster would lose quorum when n1 fails\.$/);
  assert.equal(plan.value.consequences?.[0]?.detail, 'Quorum depends on n1.');
});

test('the plan warns of a node that has not joined, unless it is the plan of its join', () => {
  const known = {
    status: statusOf(THREE),
    present: THREE,
    facts: new Map(),
    history: [],
    digest: (text: string) => text,
  };
  const warningsOf = (joining: readonly number[]): string => {
    const plan = planApply(known, { text: confOf(4), baseDigest: THREE, editedMs: null, joining });
    return plan.ok ? plan.value.warnings.join() : assert.fail(plan.error);
  };
  assert.match(warningsOf([]), /would lose quorum when any one node fails.*n4 has not joined/);
  assert.equal(warningsOf([4]), '');
});

test('the plan on the command line has the advice on a change', () => {
  const known = {
    status: statusOf(THREE),
    present: THREE,
    facts: new Map(),
    history: [],
    digest: (text: string) => text,
  };
  const plan = planApply(known, { text: confOf(4), baseDigest: THREE, editedMs: null });
  assert.ok(plan.ok);
  assert.match(formatPlan(plan.value), /\[live\]\n {4}Start the new node after/);
});

test('the fix for a value with a unit keeps its meaning, and is missing where it would be a guess', () => {
  const fixOf = (name: string, value: string): string | null =>
    diagnose(setValue(THREE, 'totem', name, value)).find(({ rule }) => rule === 'number')?.fix?.edits[0]?.text ?? null;
  const tokens = {
    '5s': '5000',
    '5 Sec': '5000',
    '1.5s': '1500',
    '1,5 s': '1500',
    '1.500 s': '1500',
    '2min': '120000',
  };
  const more = {
    '500ms': '500',
    '10,000 ms': '10000',
    '"5s"': '5000',
    '5s # slow': '5000',
    '5.5': null,
    '5k': null,
    '1e4': null,
  };
  for (const [value, meant] of Object.entries({ ...tokens, ...more }))
    assert.equal(fixOf('token', value), meant, value);
  assert.equal(fixOf('knet_pmtud_interval', '2min'), '120');
  assert.equal(fixOf('netmtu', '1500 bytes'), '1500');
  assert.equal(fixOf('netmtu', '9k'), null);
});
