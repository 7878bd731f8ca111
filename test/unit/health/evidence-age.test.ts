/** A check passes only on fresh evidence, and tells its age. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listCheckRows } from '../../../agent/core/health/presenter/check-rows.ts';
import { verdictTone } from '../../../agent/core/health/presenter/label.ts';
import { listProblems } from '../../../agent/core/health/presenter/problems.ts';
import { trayView } from '../../../electron/attention.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { said } from '../adopted/recorded-cluster.ts';
import { assess, logins, read } from './proxmox-scenes.ts';

const NOW_MS = 3_600_000;

const withLoginsOfAge = (ageMs: number): ClusterState =>
  assess(
    read((name) => ({ 'peer-logins': { ...said(logins(name)), atMs: NOW_MS - ageMs } }), [], NOW_MS),
    [],
    NOW_MS,
  );

function rateManagement(cluster: ClusterState): unknown[] {
  const rows = listCheckRows({ ...cluster, asOfMs: null }, listProblems(cluster), null);
  const { measuredMs, state } = rows.find(({ id }) => id === 'management') ?? assert.fail();
  return [state, measuredMs];
}

test('a passed check has the time of its oldest evidence, and is unknown once that has expired', () => {
  assert.deepEqual(rateManagement(withLoginsOfAge(30_000)), ['passed', null]);
  assert.deepEqual(rateManagement(withLoginsOfAge(180_000)), ['passed', NOW_MS - 180_000]);
  assert.deepEqual(rateManagement(withLoginsOfAge(601_000)), ['unknown', null]);
});

test('an unknown check is part of the verdict, so the tray names it too, and the level stays', () => {
  const cluster = withLoginsOfAge(601_000);
  const { label, level } = cluster.health;
  assert.deepEqual([label, level, verdictTone(cluster.health)], ['Partly verified', 'good', 'quiet']);
  const { isTroubled, lines } = trayView({ clusters: [cluster], hosts: [] });
  assert.match(lines.map(({ text }) => text).join(), /Not verified: .*Node management/);
  assert.equal(isTroubled, false);
});

test('a login that has just failed is no longer "passed", although another node has logged in there', () => {
  const refuse = (from: string) => (to: string) => (from === 'db1' && to === 'db3' ? 'Permission denied.' : '');
  const before = read(() => ({}));
  const cluster = assess(read((name) => ({ 'peer-logins': logins(name, refuse(name)) }), before, 5000));
  assert.deepEqual([...rateManagement(cluster), cluster.health.isSound], ['unknown', null, true]);
});
