/** Tests how a health check and the live assessment work together: what runs when, what explains what, and what counts afterwards. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { printedFindings } from '../../../agent/cli/health/printed-findings.ts';
import { cmapOf } from '../../../agent/core/conf/index.ts';
import { listNews } from '../../../agent/core/health/full-check/checkup.ts';
import { assessCluster } from '../../../agent/core/health/cluster/assess.ts';
import { CATALOGUE } from '../../../agent/core/health/faults/catalogue.ts';
import { foundIn } from '../../node/provoked-faults.ts';
import { facts, NAMES, pacemaker, partition, STOPPED } from '../adopted/recorded-cluster.ts';
import { checked, CMAP, CONF, examineAll, ids, listed, NOW_MS, type Answers } from './checked-cluster.ts';

const on3 =
  (answers: Answers) =>
  (id: number): Answers =>
    id === 3 ? answers : {};
const disk = (freeBlocks: number): Answers => ({
  disks: `64768 4096 1000000 ${freeBlocks} 9000 800 rw /var/lib/corosync`,
});

function assessExamined(more: (id: number) => Answers) {
  return assessCluster({ hosts: examineAll(more).map((node) => ({ ...node, isLive: true })) }) ?? assert.fail();
}

test('the live assessment runs no entry of the health check', () => {
  const hosts = NAMES.map((id) => ({ id, isLive: true, observation: facts(id).observation }));
  assert.deepEqual(assessCluster({ hosts })?.allFindings, []);
  assert.deepEqual(
    assessExamined(() => ({})).findings.map(({ id }) => id),
    ['one-link'],
  );
});

test('an entry that needs an on-demand fact is marked, so that its findings count until the next health check', () => {
  const live = facts('db1').observation;
  const onDemand = Object.keys(examineAll(() => ({}))[0]?.observation ?? {}).filter((name) => !(name in live));
  const needing = CATALOGUE.filter(({ needs }) => needs.some((name) => onDemand.includes(name)));
  assert.ok(needing.length > 10);
  assert.deepEqual(
    needing.filter(({ healthCheck }) => healthCheck !== 'only').map(({ id }) => id),
    [],
  );
});

test('advice leaves the cluster sound, and a full disk fails its check', () => {
  const low = assessExamined(on3(disk(20_000))).verdict;
  assert.deepEqual([low.isSound, low.label], [true, '1 warning']);
  const full = assessExamined(on3(disk(0))).verdict;
  assert.deepEqual([full.isSound, full.checks.find(({ id }) => id === 'configuration')?.answer], [false, 'no']);
  assert.deepEqual(ids(checked(on3(disk(0)))), ['warning disk-full', 'info one-link']);
});

test('a hung /etc/pve that the live view has seen too is one finding, and no news', () => {
  const mounted = {
    key: 'a'.repeat(16),
    'tree-mount': '/dev/fuse /etc/pve fuse',
    'tree-conf': CONF,
    running: 'corosync\npmxcfs\n',
  };
  const checkup = checked((id) => ({ ...mounted, ...on3({ 'tree-hangs': 'yes', tree: { kind: 'late' } })(id) }));
  const hangs = printedFindings(checkup.findings).filter(({ id }) => id === 'tree-hangs');
  assert.deepEqual(
    hangs.map(({ message }) => message),
    ['/etc/pve hangs on db3: programs that access it are blocked.'],
  );
  const listIds = (live: Parameters<typeof listNews>[1]) => listNews(checkup, live).map(({ id }) => id);
  assert.deepEqual([listIds([]), listIds(hangs[0]?.effects ?? [])], [['tree-hangs', 'one-link'], ['one-link']]);
  assert.deepEqual(
    checkup.unchecked.filter(({ check }) => check !== 'large packets'),
    [{ check: 'the files in /etc/pve', node: 'db3', reason: 'no response within 6 s' }],
  );
});

test('a stopped node is one finding, is not kept, and is still listed as offline for programs', () => {
  const checkup = checked((id) => (id === 3 ? STOPPED : { quorum: partition([1, 2], 3, id) }));
  assert.deepEqual(ids(checkup), ['error stopped', 'info one-link']);
  assert.deepEqual(
    listNews(checkup, []).map(({ id }) => id),
    ['one-link'],
  );
  assert.ok(ids({ ...checkup, findings: printedFindings(checkup.findings) }).includes('warning node-absent'));
});

test('the faults of HA are kept for the commands, which do not ask Pacemaker', () => {
  const listKept = (scene: Parameters<typeof pacemaker>[0]): string[] =>
    listNews(
      checked(() => pacemaker(scene)),
      [],
    ).map(({ id }) => id);
  assert.ok(listKept({ properties: { 'stonith-enabled': 'false' } }).includes('no-fencing'));
  assert.ok(listKept({ on: '' }).includes('ha-not-running'));
  assert.ok(listKept({ options: 'maintenance-mode="true"' }).includes('ha-paused'));
});

test('on the bundled engine it finds another key, another file, an edit that was not loaded, and a pause', () => {
  const withAgent = (more: (id: number) => Answers) =>
    checked(
      (id) => ({
        installation: 'program\n',
        'tree-mount': 'ringmaster /etc/pve fuse',
        'tree-conf': CONF,
        key: 'a'.repeat(16),
        ...more(id),
      }),
      listed(),
      [],
      true,
    );
  assert.deepEqual(
    [ids(withAgent(() => ({}))), withAgent(() => ({})).unchecked.filter(({ check }) => check === 'pauses')],
    [['info one-link'], []],
  );
  const isolated = { key: 'b'.repeat(16), conf: `${CONF}# edited\n`, quorum: partition([3]) };
  const apart = withAgent((id) => (id === 3 ? isolated : { quorum: partition([1, 2], 3, id) }));
  assert.match(foundIn(apart, 'keys-differ', 'error'), /^db3 has a different cluster key/);
  assert.match(foundIn(apart, 'drift', 'error'), /^db3 has a different corosync.conf.*# edited/);
  const renamed = withAgent(() => ({ conf: CONF.replace('payroll', 'wages') }));
  assert.match(foundIn(renamed, 'stale', 'warning'), /the cluster name is payroll instead of wages/);
  assert.match(foundIn(renamed, 'tree-drift', 'warning'), /cluster_name: wages/);
  const pauses = `{"timeMs":${NOW_MS},"message":"this node stalled for 9 s"}`;
  assert.match(foundIn(withAgent(on3({ pauses })), 'token-short', 'warning'), /on db3 was paused for 9 s/);
});

/** Written by hand: Corosync 2 files the keys of an interface section under its ringnumber, and does not store that. */
test('the ring of a stock SLES 15 is no unloaded setting, but an edited token is one', () => {
  const conf = CONF.replace('transport: knet', 'transport: udpu').replace(
    'linknumber: 0',
    'ringnumber: 0\n    mcastport: 5405\n    ttl: 1',
  );
  assert.match(conf, /ringnumber/);
  const keys = [...cmapOf(conf)].flatMap(([key, value]) =>
    key.endsWith('ringnumber') ? [] : `${key} (str) = ${value}\n`,
  );
  const cmap = CMAP.replace(/^(totem|nodelist\.node|quorum|logging)\..*\n/gm, '') + keys.join('');
  const withFile = (text: string) =>
    checked(() => ({ conf: text, cmap, 'corosync-version': "Corosync Cluster Engine, version '2.4.6'" }));
  assert.ok(!ids(withFile(conf)).includes('warning stale'));
  assert.match(
    foundIn(withFile(conf.replace('token: 1000', 'token: 5000')), 'stale', 'warning'),
    /token is 1000 instead of 5000/,
  );
});
