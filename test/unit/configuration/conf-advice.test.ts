/** Tests the design advice on a corosync.conf as it stands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DesignFacts } from '../../../agent/core/conf/advice/advice.ts';
import {
  reviewChange,
  addInterface,
  applyEdits,
  consequencesOf,
  readStorageServers,
  setValue,
  withDevice,
  type Machine,
} from '../../../agent/core/conf/index.ts';
import { reviewDesign } from '../../../agent/core/conf/advice/review-design.ts';
import { editProblems } from '../../../agent/core/conf/edit-problems.ts';
import { confOf, factsOf, lineAt, withQuorum } from './sample-designs.ts';

const SOUND = confOf([1, 1, 1], 2);
const PAIR = confOf([1, 1], 2);
const review = (text: string, more: Partial<DesignFacts> = {}) =>
  reviewChange(text, { ...factsOf(null), ...more }).advice;
/** A single point of failure is marked with `!`. */
const rulesOf = (...args: Parameters<typeof review>): string =>
  review(...args)
    .map(({ isSinglePointOfFailure, rule }) => `${rule}${isSinglePointOfFailure ? '!' : ''}`)
    .join(' ');

test('a sound design gets no advice', () => {
  for (const text of [
    SOUND,
    confOf([1, 1, 1, 1, 1], 3),
    withDevice(PAIR, 'qnetd'),
    withDevice(confOf([1, 1, 1, 1], 2), 'q'),
  ])
    for (const proxmox of [false, true]) assert.equal(rulesOf(text, { proxmox }), '');
});

test('missing encryption gets advice only where no warning about Corosync 3.2 covers it', () => {
  const text = setValue(SOUND, 'totem', 'crypto_cipher', 'none');
  assert.deepEqual([rulesOf(text, { dialect: 'bundled' }), rulesOf(text)], ['no-encryption', '']);
});

test('each weak design gets one piece of advice, on its line', () => {
  const cases = [
    [confOf([1]), 'single-node!', 'nodelist {'],
    [confOf([1, 1, 1]), 'single-link!', 'ring0_addr: 10.0.0.1'],
    [SOUND.replaceAll('10.0.1.', '10.0.0.1'), 'links-share-subnet!', 'ring1_addr: 10.0.0.11'],
    [PAIR, 'two-nodes-no-qdevice!', 'nodelist {'],
    [withQuorum(PAIR, { two_node: '1' }), 'two-node-split', 'two_node: 1'],
    [withQuorum(PAIR, { auto_tie_breaker: '1' }), 'tie-breaker-required!', 'auto_tie_breaker: 1'],
    [confOf([1, 3, 1], 2), 'node-holds-majority!', 'quorum_votes: 3'],
    [confOf([2, 1], 2), 'node-holds-majority!', 'quorum_votes: 2'],
    [confOf([1, 2, 1], 2), 'node-required!', 'quorum_votes: 2'],
    [confOf([1, 1, 0], 2), 'node-required!', 'quorum_votes: 0'],
    [confOf([1, 1, 1, 1], 2), 'even-split', 'nodelist {'],
    [withDevice(PAIR, '10.0.1.2'), 'qdevice-on-node!', 'host: 10.0.1.2'],
    [withDevice(confOf([1, 1, 1, 1], 2), 'N1'), 'qdevice-on-node', 'host: N1'],
    [withDevice(SOUND, 'qnetd'), 'qdevice-odd-nodes', 'device {'],
    [
      withQuorum(confOf([1, 1, 1, 1, 1], 2), { last_man_standing: '1' }),
      'last-man-without-wait',
      'last_man_standing: 1',
    ],
  ] as const;
  for (const [text, rule, line] of cases) {
    assert.equal(rulesOf(text), rule);
    const [advice] = review(text);
    assert.equal(lineAt(text, advice?.line ?? null), line, rule);
    if (!advice?.fix) continue;
    const fixed = applyEdits(text, advice.fix.edits);
    assert.deepEqual([rulesOf(fixed), editProblems(fixed, factsOf(text))], ['', []], rule);
  }
});

test('two_node is explained for the program that reads the file', () => {
  const text = withQuorum(PAIR, { two_node: '1' });
  assert.match(review(text, { proxmox: true })[0]?.why ?? '', /a guest can run on both nodes at once/);
  assert.match(review(text)[0]?.remedy ?? '', /fencing delay/);
  assert.equal(rulesOf(text, { hasTree: true }), 'tie-breaker-required!');
  assert.doesNotMatch(review(PAIR, { proxmox: true })[0]?.remedy ?? '', /two_node/);
});

test('host names are discouraged only on Proxmox VE', () => {
  const text = SOUND.replaceAll('10.0.0.', 'n');
  assert.deepEqual([rulesOf(text), rulesOf(text, { proxmox: true })], ['', 'link-uses-names']);
});

test('advice does not repeat a problem', () => {
  const cases = [
    [SOUND.replace(/ *provider.*\n/, ''), null, 'no-quorum-provider'],
    [SOUND.replace(/ *ring1_addr: 10.0.1.3\n/, ''), null, 'node-single-link'],
    [SOUND.replace('secauth: on', 'secauth: off'), SOUND, 'no-encryption'],
    [confOf([1, 1, 1]), SOUND, 'single-link'],
    [confOf([3, 1, 1], 2), SOUND, 'node-holds-majority'],
  ] as const;
  for (const [text, running, rule] of cases) {
    assert.deepEqual(
      reviewDesign(text, factsOf(running), []).map((advice) => advice.rule),
      [rule],
    );
    assert.equal(rulesOf(text, { running }), '', rule);
  }
});

test('a text that does not parse, or is empty, gets no advice', () => {
  for (const text of ['', `${PAIR}}`, '# nothing\n']) assert.equal(rulesOf(text), '');
});

test('a row that still is a single point of failure is not called better', () => {
  const rowAfter = (text: string) => consequencesOf(text, factsOf(PAIR)).rows[0];
  for (const text of [confOf([2, 1], 2), withQuorum(PAIR, { auto_tie_breaker: '1' }), withDevice(PAIR, 'n1')]) {
    const row = rowAfter(text);
    assert.deepEqual([row?.after, row?.trend, row?.isSinglePointOfFailure], ['0', 'changed', true]);
  }
  assert.equal(rowAfter(withQuorum(PAIR, { two_node: '1' }))?.trend, 'changed');
  assert.equal(rowAfter(withDevice(PAIR, 'qnetd'))?.trend, 'better');
});

/** `nics`: the interface of each network 10.0.X.0. */
const machinesWith = (nics: readonly string[], prefix = 24, more: Partial<Machine> = {}): Machine[] =>
  [1, 2, 3].map((id) => ({
    nodeId: id,
    name: `n${id}`,
    isCurrent: true,
    addresses: nics.map((nic, network) => ({ address: `10.0.${network}.${id}`, prefix, interface: nic })),
    ...more,
  }));

test('the real interfaces and netmasks decide whether links are independent', () => {
  assert.equal(rulesOf(SOUND, { machines: machinesWith(['eth0', 'eth1']) }), '');
  assert.equal(rulesOf(SOUND, { machines: machinesWith(['eth0', 'eth0.20']) }), 'links-share-nic!');
  assert.equal(rulesOf(SOUND, { machines: machinesWith(['bond0.10', 'bond0.20']) }), 'links-share-nic');
  assert.equal(rulesOf(confOf([1, 1, 1], 3), { machines: machinesWith(['eth0', 'eth0.20', 'eth1']) }), '');
  assert.match(
    review(SOUND, { machines: machinesWith(['eth0', 'eth1'], 16) })[0]?.message ?? '',
    /1 share subnet 10\.0\.0\.0\/16/,
  );
});

test('a QDevice is recognized on an address of a node that the file does not list', () => {
  const text = withDevice(PAIR, '10.0.2.1');
  assert.equal(rulesOf(text, { machines: machinesWith(['eth0', 'eth1', 'eth2']) }), 'qdevice-on-node!');
});

test('a link on the storage network gets a warning when it moves there, or becomes the active one', () => {
  const machines = machinesWith(['eth0', 'eth1', 'eth2'], 24, {
    storageServers: [{ address: '10.0.2.99', protocol: 'NFS' }],
  });
  const problemsOf = (text: string, running: string): string[] =>
    editProblems(text, { ...factsOf(running), machines }).map(({ message }) => message);
  const moved = (link: number): string => SOUND.replaceAll(`10.0.${link}.`, '10.0.2.');
  for (const link of [0, 1])
    assert.deepEqual(problemsOf(moved(link), SOUND), [
      `Link ${link} would share 10.0.2.0/24 with the NFS server 10.0.2.99.`,
    ]);
  const fallback = confOf([1, 1, 1], 3);
  assert.deepEqual([problemsOf(fallback, SOUND), rulesOf(fallback, { machines })], [[], '']);
  assert.match(
    problemsOf(addInterface(fallback, 2, { knet_link_priority: '9' }), fallback).join(),
    /Link 2 would become the active link/,
  );
  assert.deepEqual(problemsOf(moved(0), moved(0)), []);
  assert.equal(rulesOf(moved(0), { machines }), 'storage-on-active-link');
});

test('storage servers are read from the mounts and the TCP connections', () => {
  // Written by hand in the formats of proc_pid_mountinfo(5) and ss(8).
  const output = `udp UNCONN 0 0 10.0.0.1:2049 0.0.0.0:*
mounted nfs4 nas:/export rw,vers=4.2,clientaddr=10.0.2.1,local_lock=none,addr=10.0.2.99
mounted nfs4 [fd00::9]:/export rw,addr=fd00::9
mounted nfs 10.0.2.98:/export rw
mounted cifs //files/share rw,addr=10.0.3.9,soft
ESTAB 0 0 10.0.2.1:700 10.0.2.99:2049
ESTAB 0 0 [::ffff:10.0.4.1]:40000 [::ffff:10.0.4.9]:3260
ESTAB 0 0 127.0.0.1:40001 127.0.0.1:6789`;
  assert.deepEqual(
    readStorageServers(output).map(({ address, protocol }) => `${protocol} ${address}`),
    ['NFS 10.0.2.99', 'NFS fd00::9', 'NFS 10.0.2.98', 'SMB 10.0.3.9', 'iSCSI 10.0.4.9'],
  );
});
