/** When backups of config.db are made, and which of them stay, under generated histories of a node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackupSchedule } from '../../../agent/pmxcfs/store/backup-schedule.ts';
import { chooseBackups, type RetainedBackup } from '../../../agent/pmxcfs/store/retention.ts';
import type { StoreBackup } from '../../../agent/pmxcfs/store/store-thread.ts';
import { seeded } from '../../../electron/simulator/chance.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const BYTES = 100;

class Folder {
  nowMs = Date.UTC(2026, 0, 1);
  backups: RetainedBackup[] = [];
  readonly #maxBytes: number;

  constructor(maxBytes = Infinity) {
    this.#maxBytes = maxBytes;
  }

  add(afterMs: number, files = 40): RetainedBackup {
    this.nowMs += afterMs;
    const backup = { madeMs: this.nowMs, bytes: BYTES, files };
    const all = [...this.backups, backup];
    const kept = chooseBackups(all, this.#maxBytes);
    this.backups = all.filter((candidate) => kept.has(candidate));
    return backup;
  }

  hasAge(leastMs: number, mostMs: number, nowMs = this.nowMs): boolean {
    return this.backups.some(({ madeMs }) => nowMs - madeMs >= leastMs && nowMs - madeMs <= mostMs);
  }
}

/** Six weeks in which the tree changes every few hours. */
function generate(seed: number, maxBytes?: number): { folder: Folder; below: (limit: number) => number } {
  const chance = seeded(seed);
  const below = (limit: number): number => chance.below(limit);
  const folder = new Folder(maxBytes);
  for (const end = folder.nowMs + 42 * DAY_MS; folder.nowMs < end;)
    folder.add(15 * MINUTE_MS + below(8 * HOUR_MS), 40 + below(10));
  return { folder, below };
}

const SEEDS = Array.from({ length: 12 }, (_, index) => index + 1);

test('the number and the size of the backups are bounded, and they have every age', () => {
  for (const seed of SEEDS)
    for (const maxBytes of [Infinity, 12 * BYTES]) {
      const { folder } = generate(seed, maxBytes);
      assert.ok(folder.backups.length <= Math.min(59, maxBytes / BYTES), `seed ${seed}`);
      for (const [least, most] of [
        [0, 0],
        [1, DAY_MS],
        [DAY_MS, 7 * DAY_MS],
        [7 * DAY_MS, 28 * DAY_MS],
      ] as const)
        assert.ok(folder.hasAge(least, most), `seed ${seed}: none between ${least} and ${most} ms`);
    }
});

test('a crash loop removes no more than a single restart, also if the clock is wrong at every boot', () => {
  for (const seed of SEEDS)
    for (const offsetMs of [0, -50 * 365 * DAY_MS, 365 * DAY_MS]) {
      const { folder, below } = generate(seed);
      const last = folder.backups.at(-1) ?? assert.fail();
      folder.add(HOUR_MS - (folder.nowMs % HOUR_MS) + HOUR_MS);
      const restart = (): void => {
        folder.add(offsetMs + below(5_000));
        folder.add(-offsetMs + below(5_000));
      };
      // The five newest backups include those from before.
      for (let count = 0; count < 3; count += 1) restart();
      const older = folder.backups.filter(({ madeMs }) => madeMs <= last.madeMs && madeMs > last.madeMs - 42 * DAY_MS);
      for (let count = 0; count < 100; count += 1) restart();
      assert.ok(older.includes(last) && older.length > 15, `seed ${seed}`);
      assert.deepEqual(
        older.filter((backup) => !folder.backups.includes(backup)),
        [],
        `seed ${seed}`,
      );
      assert.ok(folder.hasAge(14 * DAY_MS, 42 * DAY_MS), `seed ${seed}`);
    }
});

test('backups of an emptied tree push out no good one, and the last before a loss outlives the tiers', () => {
  for (const seed of SEEDS) {
    const { folder, below } = generate(seed);
    const last = folder.backups.at(-1) ?? assert.fail();
    for (let count = 0; count < 5; count += 1) folder.add(below(DAY_MS), 0);
    const good = folder.backups.filter(({ files }) => files > 0);
    for (let count = 0; count < 100; count += 1) folder.add(below(DAY_MS), 0);
    assert.deepEqual(
      folder.backups.filter(({ files }) => files > 0),
      good,
      `seed ${seed}`,
    );
    assert.ok(good.length > 15);
    for (let count = 0; count < 100; count += 1) folder.add(below(2 * DAY_MS), 5 + count);
    assert.ok(folder.backups.includes(last), `seed ${seed}`);
  }
});

test('a disk with room for one backup keeps the last one with files too', () => {
  const folder = new Folder(BYTES);
  folder.add(HOUR_MS);
  const good = folder.add(HOUR_MS);
  assert.deepEqual(folder.backups, [good]);
  for (let count = 0; count < 20; count += 1) folder.add(HOUR_MS, 0);
  assert.deepEqual(
    folder.backups.map(({ files }) => files),
    [40, 0, 0],
  );
});

test('each change is in a backup within an hour, also after a failure or a restart, and an idle node makes none', async () => {
  for (const seed of SEEDS) {
    const chance = seeded(seed);
    let nowMs = 0;
    let unsavedSince: number | null = null;
    let failures = 0;
    let calls = 0;
    const backUp = async (): Promise<StoreBackup> => {
      calls += 1;
      if (failures-- > 0) return { kind: 'failed', reason: 'the disk is full' };
      unsavedSince = null;
      return { kind: 'made', file: 'config.db' };
    };
    const start = (): BackupSchedule => {
      const started = new BackupSchedule({
        store: { backUp },
        canBackUp: () => true,
        failed: () => undefined,
        now: () => nowMs,
      });
      started.start();
      return started;
    };
    let schedule = start();
    for (; nowMs < DAY_MS; nowMs += MINUTE_MS) {
      await schedule.check();
      if (chance.below(40) === 0) {
        schedule.noteChange();
        unsavedSince ??= nowMs;
      }
      if (chance.below(300) === 0) failures = 5;
      if (chance.below(200) === 0) {
        const mayFail = failures > 0;
        await schedule.close();
        assert.ok(mayFail || unsavedSince === null, `seed ${seed}: a stop has left a change without a backup`);
        schedule = start();
      }
      assert.ok(nowMs - (unsavedSince ?? nowMs) < HOUR_MS, `seed ${seed}`);
    }
    for (; nowMs < DAY_MS + HOUR_MS; nowMs += MINUTE_MS) await schedule.check();
    const before = calls;
    for (; nowMs < 2 * DAY_MS; nowMs += HOUR_MS) await schedule.check();
    await schedule.close();
    assert.equal(calls, before, `seed ${seed}`);
  }
});
