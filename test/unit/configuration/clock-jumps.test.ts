/** Tests that a wall clock that somebody sets ends no wait, prolongs none, and has nothing new deleted. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test, type TestContext } from 'node:test';
import { lateBy } from '../../../agent/changes/join/newcomer.ts';
import { instantOn } from '../../../agent/os/boot-id.ts';
import { nodeLayout, type NodeLayout } from '../../../agent/os/layout.ts';
import { localConf } from '../../../agent/os/local-conf.ts';
import { deadlineIn, timeLeft, type Instant } from '../../../agent/core/stored-deadline.ts';
import { DATABASE } from '../../../agent/pmxcfs/store/backups.ts';
import { moveAside } from '../../../agent/pmxcfs/store/replaced-databases.ts';
import { giveUp, prove, whyNotAgain } from '../../../agent/rollout/last-good/choose-conf.ts';
import type { Rollout } from '../../../agent/core/rollout/record.ts';
import { endedRollouts, fileEnded } from '../../../agent/rollout/store.ts';
import { openTrial, putBackOverdue, trialDisk } from '../../../agent/rollout/trial-disk.ts';
import { readConfRecord, writeConfRecord } from '../../../agent/node/conf-record.ts';
import { COME_MS, joinDisk } from '../../../agent/node/join-note.ts';
import { nodeFiles } from '../../../agent/node/node-files.ts';
import { waitFor } from '../../../agent/node/wait-for.ts';
import { instantAt } from './instants.ts';
import { memoryNode } from '../members/memory-node.ts';

const DAY_MS = 86_400_000;
const YEAR_MS = 365 * DAY_MS;
const TODAY = Date.UTC(2026, 5, 1);

const home = mkdtempSync(join(tmpdir(), 'ringmaster-clock-'));
after(() => rmSync(home, { recursive: true }));
const folder = (): string => mkdtempSync(join(home, 'node-'));
const freshNode = (): NodeLayout => nodeLayout({ RINGMASTER_ROOT: folder(), RINGMASTER_HOSTNAME: 'pve1' });

/** Stops the wall clock of this process at today, and returns the function that sets it. */
function wallClock(t: TestContext): (jumpMs: number) => void {
  t.mock.timers.enable({ apis: ['Date'], now: TODAY });
  return (jumpMs) => t.mock.timers.setTime(TODAY + jumpMs);
}

for (const [where, jumpMs] of [
  ['ahead', YEAR_MS],
  ['back', -YEAR_MS],
] as const) {
  describe(`when the clock jumps ${where}`, () => {
    test('a wait takes its time', async () => {
      let passed = 0;
      const clock = {
        now: () => TODAY + passed + (passed > 0 ? jumpMs : 0),
        monotonic: () => passed,
        sleep: async (ms: number) => assert.ok((passed += ms) < 10_000, 'it waits on'),
      };
      const waiting = waitFor({ clock }, new AbortController().signal, 3_000, 'no ring', () => ({ missing: 'pve2' }));
      await assert.rejects(waiting, /no ring within 3 s/);
      assert.equal(passed, 3_000);
    });

    test('a corosync.conf stays on trial for its time, also for a new process', (t) => {
      const jump = wallClock(t);
      const layout = freshNode();
      const begin = (spanMs: number): void => {
        jump(0);
        localConf(layout).replace('new');
        trialDisk(layout).writeTrial({
          id: 'r',
          change: {
            kind: 'conf',
            fromVersion: 4,
            version: 5,
            before: 'old',
            after: 'new',
            method: 'reload',
            sentences: [],
          },
          ...deadlineIn(spanMs, instantOn(layout)),
          confirming: true,
          loaded: true,
          undone: false,
        });
        jump(jumpMs);
        putBackOverdue(layout);
      };
      begin(60_000);
      const leftMs = openTrial(layout)?.leftMs ?? 0;
      assert.ok(leftMs > 30_000 && leftMs <= 60_000, String(leftMs));
      assert.equal(localConf(layout).read(), 'new');
      begin(0);
      assert.equal(localConf(layout).read(), 'old');
    });

    test('a host has its time to join', (t) => {
      const jump = wallClock(t);
      const layout = freshNode();
      nodeFiles(layout).noteJoin(2);
      jump(jumpMs);
      const note = joinDisk(layout).read() ?? assert.fail('no note');
      const now = instantOn(layout);
      const boot = now.boot ?? assert.fail('no boot');
      assert.ok(lateBy(note, now, 0) < 0);
      assert.ok(lateBy(note, { ...now, boot: { ...boot, upMs: boot.upMs + COME_MS } }, 0) >= 0);
    });

    test('a confirmed file that was given up is tried again after its minute', () => {
      const layout = freshNode();
      const text = 'totem {\n  config_version: 5\n}\n';
      const confirmed = prove(readConfRecord(layout), { text, engine: 'totem', started: true });
      writeConfRecord(layout, giveUp(confirmed, text, { kind: 'no-quorum', reason: '', line: null }, instantAt(0)));
      assert.notEqual(whyNotAgain(readConfRecord(layout), text, false, instantAt(59_000, jumpMs)), null);
      assert.equal(whyNotAgain(readConfRecord(layout), text, false, instantAt(60_000, jumpMs)), null);
    });
  });
}

describe('a deadline on disk', () => {
  const deadline = deadlineIn(60_000, instantAt(5_000));
  const rebooted = (wallMs: number, upMs: number): Instant => ({ wallMs, boot: { id: 'second', upMs } });

  test('counts the time in which the machine was off, and is not prolonged by a clock that the boot has reset', () => {
    assert.equal(timeLeft(deadline, rebooted(45_000, 1_000)), 20_000);
    assert.equal(timeLeft(deadline, rebooted(-YEAR_MS, 1_000)), 59_000);
    assert.equal(timeLeft(deadline, rebooted(-YEAR_MS, 60_000)), 0);
  });

  test('goes by the wall clock when an earlier agent wrote it', () => {
    assert.equal(timeLeft({ deadlineWallMs: deadline.deadlineWallMs }, instantAt(15_000)), 50_000);
  });
});

describe('after the clock was set back', () => {
  test('a database that was just set aside is kept', (t) => {
    const jump = wallClock(t);
    const directory = folder();
    const files = [0, 1, 2, 3, 4, -YEAR_MS].map((jumpMs) => {
      jump(jumpMs);
      writeFileSync(join(directory, DATABASE), '');
      return moveAside(directory, 'before-join') ?? assert.fail('no database');
    });
    assert.deepEqual(files.map(existsSync), [false, true, true, true, true, true]);
  });

  test('the rollout that ended last is kept, and counts as the newest', async () => {
    const { tree } = memoryNode('pve1').ports;
    const ended = (id: string, startedMs: number): Rollout => ({
      id,
      author: 'ann@laptop',
      from: null,
      startedOn: 'pve1',
      startedMs,
      change: { kind: 'dissolution', leaving: [] },
      nodes: [1],
      stages: [],
      stage: 0,
      turn: null,
      undo: null,
      outcome: { kind: 'reverted', reason: '', by: 'pve1', atMs: startedMs },
    });
    for (let index = 0; index < 120; index += 1) await fileEnded(tree, ended(`r${index}`, TODAY + index));
    // Two nodes may file the same one.
    for (const _ of [1, 2]) await fileEnded(tree, ended('last', TODAY - YEAR_MS));
    const ids = (await endedRollouts(tree)).map(({ id }) => id);
    assert.deepEqual(ids.slice(0, 2), ['last', 'r119']);
    assert.ok(!ids.includes('r0'));
  });
});
