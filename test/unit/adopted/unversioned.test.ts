/** A cluster whose corosync.conf has no config_version, as pcs and crmsh write it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PastApply } from '../../../agent/core/changes/edit-conf/plan.ts';
import { removeKey } from '../../../agent/core/conf/edits.ts';
import { cmapOf, configVersionOf, setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import { findUnloaded } from '../../../agent/core/engine/read-back.ts';
import { statusOf } from '../../../agent/core/health/observation/observation.ts';
import type { ClusterMember, OpenedConf } from '../../../electron/host/api.ts';
import { planAdopted } from '../../../electron/host/drivers/adopted/plan.ts';
import {
  announced,
  startState,
  step,
  viewOf,
  type EditEvent,
} from '../../../renderer/features/configuration/edit-state.ts';
import { assess } from '../health/proxmox-scenes.ts';
import { conf, digest, facts, NAMES, partition, recorded, said, STOPPED } from './recorded-cluster.ts';

const BARE = removeKey(conf, 'totem', 'config_version');
const CMAP = recorded('knet.cmap').replace(/^totem\.config_version .*\n/m, '');
const EDIT = setValue(BARE, 'totem', 'token', '9000');
const read = (name: string) => facts(name, { conf: said(BARE), cmap: said(CMAP) });
const STATUS = statusOf(read('db1').observation) ?? assert.fail();

function plan(text: string, history: PastApply[] = [], off: ClusterMember[] = [], readNode = read) {
  const isOff = (id: number): boolean => off.some(({ nodeId }) => nodeId === id);
  const nodes = NAMES.flatMap((name, at) => (isOff(at + 1) ? [] : { name, nodeId: at + 1, facts: readNode(name) }));
  const members = STATUS.members.map((node) => (isOff(node.nodeId) ? { ...node, state: 'absent' as const } : node));
  const survey = { manager: 'pacemaker' as const, nodes, status: { ...STATUS, members }, present: BARE, off };
  return planAdopted(survey, { text, baseDigest: digest(BARE), editedMs: null }, history, digest);
}

const past = (change: Partial<PastApply>): PastApply => ({
  fromVersion: 0,
  version: 0,
  before: BARE,
  after: BARE,
  startedMs: 10,
  outcome: 'confirmed',
  ...change,
});

test('a plan adds no config_version unless the text or a node has one, and offers one that was never used', () => {
  const versionsOf = (planned: ReturnType<typeof plan>) =>
    planned.ok ? [configVersionOf(planned.value.text), planned.value.version, planned.value.offeredVersion] : planned;
  assert.deepEqual(versionsOf(plan(EDIT)), [null, 0, 1]);
  assert.deepEqual(versionsOf(plan(EDIT, [past({ version: 1, outcome: 'reverted' })])), [null, 0, 2]);
  assert.deepEqual(versionsOf(plan(setConfigVersion(EDIT, 1))), [1, 1, undefined]);
  const oneHasVersion = (name: string) => (name === 'db2' ? facts(name) : read(name));
  assert.deepEqual(versionsOf(plan(EDIT, [], [], oneHasVersion)), [2, 2, undefined]);
});

test('a change is checked against the file that a node had when it was marked as off', () => {
  const db3 = assess(NAMES.map(read)).members[2] ?? assert.fail();
  const markedAt = (sinceMs: number) => [{ ...db3, offMark: { isOff: true, objection: null, sinceMs, version: 0 } }];
  const history = [past({ before: setValue(BARE, 'totem', 'crypto_hash', 'sha512') })];
  assert.ok(plan(EDIT, history, markedAt(20)).ok);
  assert.match(JSON.stringify(plan(EDIT, history, markedAt(5))), /With its old file, db3 could not reach/);
});

test('a change that only removes a key is not loaded while Corosync still has that key', () => {
  const before = setValue(BARE, 'totem', 'window_size', '60');
  const unloaded = (running: string): string[] =>
    findUnloaded({ before, after: BARE }, STATUS, cmapOf(running)).filter((line) => !line.startsWith('runtime.'));
  assert.deepEqual([unloaded(before), unloaded(BARE)], [['totem.window_size is still set'], []]);
});

test('the editor announces no version, and brings back an edit that was rolled back although it was kept once before', () => {
  const file = { text: BARE, digest: 'a', configVersion: null };
  const opened: OpenedConf = {
    clusterId: 'c',
    file,
    nodes: [],
    nextVersion: 1,
    isApplying: false,
    staysUnversioned: true,
  };
  const ended = (['reverted', 'confirmed'] as const).map((outcome) => ({ after: EDIT, version: 0, outcome }));
  const events: EditEvent[] = [
    { kind: 'read', opened, ended: [] },
    { kind: 'typed', text: EDIT },
    { kind: 'apply-started', text: EDIT },
    { kind: 'read-began' },
    { kind: 'read', opened, ended },
  ];
  const state = events.reduce(step, startState({ edit: null, applied: null, earlier: [] }));
  assert.deepEqual(announced(viewOf(state) ?? assert.fail()), { text: EDIT, version: 0 });
});

test('a node with an older config_version is told to get the file, also while systemd keeps starting its Corosync', () => {
  const newer = { conf: said(setConfigVersion(conf, 2)), cmap: said(`${CMAP}totem.config_version (u64) = 2\n`) };
  const members = ['db1', 'db2'].map((name, at) => facts(name, { ...newer, quorum: partition([1, 2], 3, at + 1) }));
  const findCause = (db3: Parameters<typeof facts>[1]) =>
    assess([...members, facts('db3', db3)]).findings.find(({ fault }) => fault === 'stranded');
  for (const db3 of [STOPPED, { quorum: partition([3]) }]) {
    assert.match(findCause(db3)?.remedy?.byHand ?? '', /Copy \/etc\/corosync\/corosync\.conf from db1 to db3/);
    assert.match(JSON.stringify(findCause(db3)?.effects), /node-absent/);
  }
  assert.equal(findCause({ ...STOPPED, conf: said(BARE) }), undefined);
});
