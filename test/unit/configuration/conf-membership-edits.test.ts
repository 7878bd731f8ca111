import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { addNode, removeNode, setValue, withDevice, withoutVersion } from '../../../agent/core/conf/index.ts';
import { editProblems } from '../../../agent/core/conf/edit-problems.ts';
import { setNodeKey, type ConfFacts } from '../../../agent/core/conf/index.ts';
import { findMembershipEdits, mergeDraft } from '../../../agent/core/conf/membership-edits.ts';
import { confOf, made, statusOf } from './numbered-nodes.ts';

const TWO = confOf(2);
const THREE = confOf(3);
const withToken = (text: string): string => setValue(text, 'totem', 'token', '5000');
const typeNode = (text: string, lines: string): string =>
  text.replace(/^\}(?=\s+quorum \{)/m, `node {\n${lines}\n}\n}`);
const typeDevice = (text: string, lines: string): string =>
  text.replace('votequorum\n', `$&device {\nmodel: net\n${lines}\n}\n`);
const FFSPLIT = 'votes: 1\nnet {\nhost: q\n}';

function assertMerged(origin: string, draft: string, present: string, expected: string): void {
  const merged = mergeDraft(origin, draft, present, null);
  assert.ok(merged.ok, JSON.stringify(merged));
  assert.equal(withoutVersion(merged.value), withoutVersion(expected));
}

test('typed and deleted nodes and QDevices are found, and other edits are not', () => {
  const listKinds = (running: string, draft: string) => findMembershipEdits(running, draft).map(({ kind }) => kind);
  assert.deepEqual(listKinds(TWO, typeDevice(typeNode(TWO, 'name: x'), FFSPLIT)), ['add-node', 'add-qdevice']);
  assert.deepEqual(listKinds(withDevice(THREE, 'q'), TWO), ['remove-node', 'remove-qdevice']);
  assert.deepEqual(listKinds(withDevice(TWO, 'q'), withDevice(TWO, 'r')), ['remove-qdevice']);
  assert.deepEqual(listKinds(TWO, TWO.replace('n2', 'm2')), ['rename-node']);
  assert.deepEqual(listKinds(TWO, withToken(TWO).replace('10.0.0.2', '10.0.0.9')), []);
});

describe('the draft after a procedure', () => {
  test('has the node as the join wrote it, and keeps all else that was typed', () => {
    assertMerged(TWO, typeNode(TWO, 'ring0_addr: 10.0.0.3\nnodeid: 7\nquorum_votes: 1'), THREE, THREE);
    const draft = withToken(typeNode(TWO, '# rack 4\nname: n3\nquorum_votes: 2\nring1_addr: 10.1.0.3'));
    const kept = made(setNodeKey(made(setNodeKey(THREE, 3, 'quorum_votes', '2')), 3, 'ring1_addr', '10.1.0.3'));
    assertMerged(TWO, draft, THREE, withToken(kept).replace('10.1.0.3\n', '$&    # rack 4\n'));
  });

  test('keeps a second typed node that has not joined yet', () => {
    const fourth = { nodeId: 4, name: 'n4', votes: 1, addresses: [{ link: 0, address: '10.0.0.4' }] };
    assertMerged(TWO, confOf(4), THREE, made(addNode(THREE, fourth)));
  });

  test('keeps the typed settings of a QDevice that its setup did not use', () => {
    const present = withDevice(TWO, '10.0.0.9');
    assertMerged(TWO, withToken(typeDevice(TWO, FFSPLIT)), present, withToken(present));
    const draft = typeDevice(TWO, 'net {\nhost: q\nalgorithm: lms\n}\nheuristics {\nmode: on\n}');
    const expected = setValue(
      present.replace('    votes: 1\n', '').replace('ffsplit', 'lms'),
      'quorum.device.heuristics',
      'mode',
      'on',
    );
    assertMerged(TWO, draft, present, expected);
  });

  test('follows a removal, and keeps a QDevice on another host for its setup', () => {
    const without = made(removeNode(THREE, 2));
    assertMerged(THREE, withToken(without), without, withToken(without));
    assertMerged(withDevice(TWO, 'q'), withDevice(TWO, 'r'), TWO, withDevice(TWO, 'r'));
  });

  test('still reports a conflict with the change of somebody else', () => {
    assert.equal(mergeDraft(TWO, withToken(THREE), setValue(THREE, 'totem', 'token', '9000'), null).ok, false);
  });
});

describe('findings on a running cluster', () => {
  const listFindings = (draft: string, facts: Partial<ConfFacts>): string[] =>
    editProblems(draft, { running: TWO, dialect: 'corosync3', hasTree: false, ring: statusOf(TWO), ...facts })
      .filter(({ severity }) => severity !== 'info')
      .map(({ rule, severity }) => `${severity} ${rule}`);

  test('a typed QDevice is never green, except in a new design', () => {
    const draft = withDevice(TWO, 'q');
    assert.deepEqual(listFindings(draft, { hasTree: true }), ['error qdevice-not-set-up']);
    assert.deepEqual(listFindings(draft, { proxmox: true }), ['error proxmox-qdevice']);
    assert.deepEqual(listFindings(draft, { pacemaker: true }), ['warning qdevice-not-set-up']);
    for (const proxmox of [false, true])
      assert.deepEqual(listFindings(draft.replace('n2', 'm2'), { proxmox, ring: undefined, isDesign: true }), []);
  });

  test('a node is not renamed under Pacemaker, but without a resource manager it is', () => {
    const draft = TWO.replace('name: n2', 'name: m2');
    assert.deepEqual(listFindings(draft, { pacemaker: true }), ['error pacemaker-rename']);
    assert.deepEqual(listFindings(draft, {}), []);
  });
});
