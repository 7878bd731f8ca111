/** A node that is marked as off on purpose raises no alarm, and its mark hides no fault. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import type { ClusterState, ConnectionState } from '../../../electron/host/api.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import type { HostReading } from '../../../electron/host/read-host/host-reading.ts';
import { listStatusErrors } from '../../called-healthy.ts';
import { facts, NAMES, pacemaker, partition, recorded, reportOf, said, STOPPED } from '../adopted/recorded-cluster.ts';
import { addressOf, haFiles, manager, read } from './proxmox-scenes.ts';

const MARK = { cluster: 'payroll', nodeId: 3, addresses: [addressOf('db3')], sinceMs: 0, version: 1 };
const UNREACHABLE: ConnectionState = { kind: 'unreachable', reason: 'timed out', sinceMs: 0 };

/** The answers of a node whose ring has these members. */
function ringOf(members: readonly number[], name: string): Record<string, Answer> {
  const absent = [1, 2, 3].filter((id) => !members.includes(id)).join('');
  const stats = recorded('knet.stats').replace(
    new RegExp(`^(stats\\.knet\\.node[${absent}]\\.link\\d\\.connected .*= )1`, 'gm'),
    (_, key: string) => `${key}0`,
  );
  return { quorum: partition(members, 3, NAMES.indexOf(name) + 1), stats: said(stats) };
}

const twoNodes = (more: Record<string, Answer> = {}): HostReading[] =>
  ['db1', 'db2'].map((name) => facts(name, { ...ringOf([1, 2], name), ...more }));

function see(readings: readonly HostReading[], { connection = UNREACHABLE, offMarks = [MARK] } = {}): ClusterState {
  const reports = readings.map((reading, index) => reportOf(`db${index + 1}`, reading));
  const hosts = NAMES.map((id, index) => ({
    id,
    address: addressOf(id),
    connection: index < readings.length ? ({ kind: 'connected' } as const) : id === 'db3' ? connection : UNREACHABLE,
  }));
  return clusterView('payroll', 'payroll', reports, hosts, null, 0, { offMarks }) ?? assert.fail();
}

function assertAlarm({ health, members }: ClusterState, objection: RegExp): void {
  assert.equal(members[2]?.offMark?.isOff, false);
  assert.match(members[2].offMark.objection ?? '', objection);
  assert.equal(health.isSound, false);
}

test('a marked node that is off leaves the cluster healthy, with the tolerance of the others', () => {
  const unmarked = see(twoNodes(), { offMarks: [] }).health;
  assert.deepEqual([unmarked.level, unmarked.isSound], ['degraded', false]);
  const { findings, health, members } = see(twoNodes());
  assert.deepEqual([health.level, health.isSound, health.survives], ['good', true, 0]);
  assert.match(health.headline, /^1 node is off on purpose, and the others are online\. One failure pauses/);
  assert.deepEqual(findings, []);
  const answers = health.checks.flatMap(({ results }) => results.filter(({ subjects }) => subjects.includes('db3')));
  assert.deepEqual([...new Set(answers.map(({ answer }) => answer))], ['off']);
  assert.deepEqual(members[2]?.offMark, { isOff: true, objection: null, sinceMs: 0, version: 1 });
});

test('the mark of another cluster or node does not apply', () => {
  for (const other of [{ cluster: 'web' }, { nodeId: 2 }, { addresses: ['192.0.2.3'] }])
    assert.equal(see(twoNodes(), { offMarks: [{ ...MARK, ...other }] }).health.level, 'degraded');
});

test('a lost quorum stays an alarm, and names only the node that has failed', () => {
  const { health, members } = see([facts('db1', ringOf([1], 'db1'))]);
  assert.deepEqual([health.level, health.label, health.isSound], ['read-only', 'No quorum. 1 node offline', false]);
  assert.equal(members[2]?.offMark?.isOff, true);
});

test('any sign of life makes a marked node an alarm', () => {
  assertAlarm(see([...twoNodes(), facts('db3', ringOf([3], 'db3'))]), /is running its cluster engine/);
  assertAlarm(see([...twoNodes(), facts('db3', STOPPED)]), /powered on/);
  assertAlarm(see(twoNodes(), { connection: { ...UNREACHABLE, refused: true } as ConnectionState }), /powered on/);
  assertAlarm(see(twoNodes(), { connection: { kind: 'login-refused', reason: '' } }), /powered on/);
  // The app cannot reach it, but knet does.
  assertAlarm(see(twoNodes({ stats: said(recorded('knet.stats')) })), /is running its cluster engine/);
  assert.equal(see(twoNodes(), { connection: { kind: 'connecting' } }).health.isSound, true);
});

test('a node that Pacemaker has not released is an alarm', () => {
  const withNode = (attributes: string): ClusterState => {
    const answers = pacemaker();
    const monitor = answers['monitor']?.kind === 'said' ? answers['monitor'].text : '';
    return see(
      twoNodes({ ...answers, monitor: said(monitor.replace('id="3" online="true"', `id="3" ${attributes}`)) }),
    );
  };
  assert.equal(withNode('online="false"').members[2]?.offMark?.isOff, true);
  assertAlarm(withNode('online="false" unclean="true"'), /waiting for the fencing of db3/);
  assertAlarm(withNode('online="true"'), /has not seen db3 shut down/);
});

test('a guest that HA of Proxmox VE has on the node is an alarm, unless it is meant to be stopped', () => {
  const withGuest = (state: string, requested = 'started'): ClusterState =>
    see(
      read((name) => ({
        ...ringOf([1, 2], name),
        guests: '',
        'ha-files': haFiles({}, requested),
        'ha-manager': manager({ node: 'db3', state }),
      })).slice(0, 2),
    );
  assertAlarm(withGuest('fence'), /HA is waiting for the fencing of db3/);
  for (const state of ['started', 'freeze', 'recovery', 'stopped'])
    assertAlarm(withGuest(state), /vm:100 is still assigned to db3/);
  assert.equal(withGuest('stopped', 'disabled').members[2]?.offMark?.isOff, true);
});

test('with a node off on purpose, a guest that cannot fail over keeps the status amber, without an alarm', () => {
  const cluster = see(read((name) => ringOf([1, 2], name)).slice(0, 2));
  const { isSound, label, level } = cluster.health;
  assert.deepEqual([level, label, isSound], ['notice', 'No failover for vm:100', true]);
  assert.deepEqual(listStatusErrors(cluster), []);
});
