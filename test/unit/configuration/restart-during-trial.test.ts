/** A node whose pmxcfs restarts during a trial of corosync.conf rolls back at the same time as the others. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ConfTrial } from '../../../agent/changes/edit-conf/conf-trial.ts';
import type { ConfRollout } from '../../../agent/core/rollout/record.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';
import { localConf } from '../../../agent/os/local-conf.ts';
import { trialDisk } from '../../../agent/rollout/trial-disk.ts';

const LOADING: ConfRollout = {
  id: 'r',
  author: 'root',
  startedOn: 'pve1',
  startedMs: 0,
  change: { kind: 'conf', fromVersion: 4, version: 5, before: 'old', after: 'new', method: 'reload', sentences: [] },
  nodes: [1, 2, 3],
  stages: [
    { name: 'load', withinMs: 10_000 },
    { name: 'confirm', withinMs: 60_000 },
  ],
  stage: 0,
  turn: null,
  undo: null,
  outcome: null,
};
const CONFIRMING = { ...LOADING, stage: 1 };

interface Restart {
  /** The record that the former process saw last, at second 0. */
  readonly seen: ConfRollout;
  readonly found: ConfRollout;
  readonly atS: number;
  readonly isBoot?: true;
}

/** Restarts pmxcfs during a trial. Returns the rollback deadline of the new process, in seconds since the trial began. */
function restart({ atS, found, isBoot, seen }: Restart): number {
  using root = mkdtempDisposableSync(join(tmpdir(), 'ringmaster-trial-'));
  const layout = nodeLayout({ RINGMASTER_ROOT: root.path, RINGMASTER_HOSTNAME: 'pve1' });
  localConf(layout).replace('old');
  const startAt = (nowMs: number, boot: { id: string; upMs: number }): ConfTrial =>
    new ConfTrial({
      disk: trialDisk(layout),
      clock: { now: () => nowMs },
      monotonic: () => nowMs,
      instant: () => ({ wallMs: nowMs, boot }),
      confirmed: { has: () => false, add: () => assert.fail() },
      engine: { kind: () => 'corosync' },
      log: (_, message) => assert.fail(message),
    });
  const former = startAt(0, { id: 'first', upMs: 0 });
  former.stage(LOADING);
  former.begin(LOADING);
  former.recordChanged(seen);
  const next = startAt(atS * 1000, isBoot ? { id: 'second', upMs: 0 } : { id: 'first', upMs: atS * 1000 });
  next.recordChanged(found);
  return (next.deadline ?? assert.fail()) / 1000;
}

test('the countdown goes on after a restart of pmxcfs, and after a reboot', () => {
  assert.equal(restart({ seen: CONFIRMING, found: CONFIRMING, atS: 40 }), 60);
  assert.equal(restart({ seen: CONFIRMING, found: CONFIRMING, atS: 59, isBoot: true }), 60);
});

test('a countdown that ended while the node was off does not begin again', () => {
  assert.equal(restart({ seen: CONFIRMING, found: CONFIRMING, atS: 70, isBoot: true }), 70);
});

test('a node that missed the begin of the countdown, or of a rollback, gets its time', () => {
  assert.equal(restart({ seen: LOADING, found: CONFIRMING, atS: 5 }), 65);
  const undone = { ...CONFIRMING, undo: { by: 'root', reason: 'it was asked for' } };
  assert.equal(restart({ seen: CONFIRMING, found: undone, atS: 50 }), 115);
});
