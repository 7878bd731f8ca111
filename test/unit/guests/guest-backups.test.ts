/** Tests backups of guests: the archives, which backups are kept, and when the next one is due. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { openVma } from '../../../agent/guests/backup/read-vma.ts';
import { CLUSTER } from '../../../agent/guests/backup/vma-format.ts';
import { writeVma } from '../../../agent/guests/backup/write-vma.ts';
import { confForArchive, readArchivedConf } from '../../../agent/core/guests/conf/archived-conf.ts';
import {
  commandOf,
  dueJobs,
  readJobs,
  withoutGuest,
  type DueView,
} from '../../../agent/core/guests/conf/backup-jobs.ts';
import { archiveEnding, backupStem, readBackupName } from '../../../agent/core/guests/conf/backup-names.ts';
import { nextEvent, readCalendarEvent } from '../../../agent/core/guests/conf/calendar-event.ts';
import { readRetention, superfluous } from '../../../agent/core/guests/conf/retention.ts';

// In this time zone, daylight saving time begins on 29 March 2026 and ends on 25 October 2026.
process.env['TZ'] = 'Europe/Berlin';

describe('the archive of a virtual machine', () => {
  async function* clustersOf(disk: Buffer): AsyncGenerator<Buffer | null> {
    for (let at = 0; at < disk.length; at += CLUSTER) {
      const cluster = disk.subarray(at, at + CLUSTER);
      yield cluster.every((byte) => byte === 0) ? null : cluster;
    }
  }
  const archiveOf = async (disks: readonly Buffer[]): Promise<Buffer> => {
    const contents = {
      uuid: new Uint8Array(16).fill(7),
      atMs: 1_798_000_000_000,
      files: new Map([['qemu-server.conf', 'memory: 16\n']]),
      disks: disks.map((disk, index) => ({
        name: `drive-scsi${index}`,
        size: disk.length,
        clusters: () => clustersOf(disk),
      })),
    };
    const parts: Buffer[] = [];
    for await (const part of writeVma(contents)) parts.push(part);
    return Buffer.concat(parts);
  };
  async function* inPieces(archive: Buffer, length: number): AsyncGenerator<Buffer> {
    for (let at = 0; at < archive.length; at += length) yield archive.subarray(at, at + length);
  }
  const readBack = async (archive: Buffer, piece: number): Promise<Buffer[]> => {
    const open = await openVma(inPieces(archive, piece));
    assert.equal(open.files.get('qemu-server.conf'), 'memory: 16\n');
    const disks = new Map(open.disks.map((disk) => [disk, Buffer.alloc(disk.size)]));
    for await (const { at, data, disk } of open.data()) data.copy(disks.get(disk) ?? Buffer.alloc(0), at);
    return [...disks.values()];
  };

  test('gives every disk back, whatever its size and wherever it has data', async () => {
    const disk = fc
      .tuple(fc.integer({ min: 1, max: 70 * 128 }), fc.array(fc.nat(), { maxLength: 12 }))
      .map(([sectors, places]) => {
        const bytes = Buffer.alloc(sectors * 512);
        for (const place of places) bytes[place % bytes.length] = 1 + (place % 255);
        return bytes;
      });
    await fc.assert(
      fc.property(fc.array(disk, { maxLength: 3 }), fc.integer({ min: 900, max: 200_000 }), async (disks, piece) => {
        assert.ok(
          (await readBack(await archiveOf(disks), piece)).every((read, index) => read.equals(disks[index] ?? read)),
        );
      }),
      { seed: 31, numRuns: 25 },
    );
  });

  test('a damaged or shortened one is refused', async () => {
    const archive = await archiveOf([Buffer.alloc(3 * CLUSTER, 'data')]);
    const damaged = Buffer.from(archive);
    damaged.writeUInt8(9, archive.indexOf('VMAE') + 47);
    await assert.rejects(readBack(damaged, 50_000), /the archive is damaged/);
    await assert.rejects(readBack(archive.subarray(0, -4096), 50_000), /ends too early/);
    await assert.rejects(readBack(archive.subarray(0, archive.indexOf('VMAE')), 50_000), /drive-scsi0 is incomplete/);
    await assert.rejects(readBack(Buffer.alloc(20_000), 50_000), /not a VM backup archive/);
  });

  test('its configuration says where the disks were, and has no locks and snapshots', () => {
    const place = { slot: 'scsi0', device: 'drive-scsi0', storage: 'local', format: 'qcow2' };
    const text = '#notes\nlock: backup\nscsi0: local:100/a.qcow2\nunused0: local:100/b.raw\n\n[snap]\nmemory: 1\n';
    const archived = confForArchive(text, [place]);
    assert.equal(archived, '#notes\nscsi0: local:100/a.qcow2\n#qmdump#map:scsi0:drive-scsi0:local:qcow2:\n');
    assert.deepEqual(readArchivedConf(archived), { text: '#notes\nscsi0: local:100/a.qcow2\n', places: [place] });
  });
});

describe('the choice of backups that are kept', () => {
  const at = (text: string): { readonly atMs: number } => ({ atMs: new Date(text).getTime() });
  const left = (rules: string, times: readonly string[]): string[] => {
    const read = readRetention(rules);
    const gone = read.ok
      ? superfluous(
          times.map((time) => ({ ...at(time), time })),
          read.value,
        )
      : assert.fail(read.error);
    return times.filter((time) => !gone.some((one) => one.time === time));
  };

  test('the newest of each period, and each rule goes on where the one before it has ended', () => {
    const times = ['2026-12-24T02:00', '2026-12-23T14:00', '2026-12-23T02:00', '2026-12-22T02:00', '2026-12-21T02:00'];
    assert.deepEqual(left('keep-last=1,keep-daily=2', times), [times[0], times[1], times[3]]);
    // 3 January 2027 is a Sunday of the last week of 2026.
    const weeks = ['2027-01-04T02:00', '2027-01-03T02:00', '2026-12-28T02:00', '2026-12-27T02:00'];
    assert.deepEqual(left('keep-weekly=2', weeks), [weeks[0], weeks[1]]);
    assert.deepEqual(left('keep-all=1', weeks), weeks);
    assert.deepEqual(left('keep-last=0', weeks), weeks);
  });

  test('never removes the newest, and keeps as many as keep-last says', async () => {
    const hours = fc.uniqueArray(fc.nat({ max: 20_000 }), { minLength: 1, maxLength: 40 });
    await fc.assert(
      fc.property(hours, fc.integer({ min: 1, max: 9 }), fc.nat({ max: 5 }), (found, last, daily) => {
        const backups = found
          .map((hour) => ({ atMs: 1_750_000_000_000 + hour * 3_600_000 }))
          .sort((a, b) => b.atMs - a.atMs);
        const rules = readRetention(`keep-last=${last},keep-daily=${daily}`);
        const gone = superfluous(backups, rules.ok ? rules.value : null);
        assert.ok(backups.slice(0, last).every((one) => !gone.includes(one)));
        assert.ok(backups.length - gone.length <= last + daily);
      }),
      { seed: 31 },
    );
  });

  test('rules that cannot be read are refused: nothing is removed by a slip of the pen', () => {
    for (const rules of ['keep-last=three', 'keep-lats=3', '3', 'keep-all=1,keep-last=3', 'keep-last=-1'])
      assert.ok(!readRetention(rules).ok, rules);
  });

  test('names of files say whose backup it is, and when it was begun', () => {
    const atMs = new Date('2026-12-24T18:30:05').getTime();
    const name = `${backupStem('vm', 100, atMs)}${archiveEnding('vm', 'zstd')}`;
    assert.equal(name, 'vzdump-qemu-100-2026_12_24-18_30_05.vma.zst');
    assert.deepEqual(readBackupName(name), { name, kind: 'vm', vmid: 100, atMs });
    for (const other of [`${name}.notes`, 'vzdump-qemu-100-2026_12_24-18_30_05.dat', 'vzdump-lxc-99.tar'])
      assert.equal(readBackupName(other), null);
  });
});

describe('the schedule', () => {
  const next = (schedule: string, since: string): string => {
    const event = readCalendarEvent(schedule);
    const at = event.ok ? nextEvent(event.value, new Date(since).getTime()) : assert.fail(event.error);
    return at === null ? 'never' : new Date(at).toLocaleString('sv-SE').slice(0, 16);
  };

  // 24 December 2026 is a Thursday.
  for (const [schedule, since, expected] of [
    ['sat 18:15', '2026-12-24T10:00', '2026-12-26 18:15'],
    ['mon..fri 02:00', '2026-12-25T02:00', '2026-12-28 02:00'],
    ['fri..mon 0:30', '2026-12-24T10:00', '2026-12-25 00:30'],
    ['21:00', '2026-12-24T20:59:59', '2026-12-24 21:00'],
    ['*/30', '2026-12-24T10:00', '2026-12-24 10:30'],
    ['8..17,22:0/15', '2026-12-24T17:45', '2026-12-24 22:00'],
    ['*-*-1..7 03:00', '2026-12-24T10:00', '2027-01-01 03:00'],
    ['monthly', '2026-12-24T10:00', '2027-01-01 00:00'],
    ['2024-2-29 01:00', '2026-12-24T10:00', 'never'],
    // In spring the clock goes from 2:00 to 3:00, and in autumn it shows 2:30 twice. Each day must have one backup.
    ['02:30', '2026-03-28T12:00', '2026-03-29 03:30'],
    ['02:30', '2026-10-25T02:30', '2026-10-26 02:30'],
  ] as const)
    test(`${schedule} after ${since}`, () => assert.equal(next(schedule, since), expected));

  test('a time that cannot be read is refused', () => {
    for (const text of ['', '25:00', 'someday 10:00', '10:00 10:00', '0/0', '10:5..2'])
      assert.ok(!readCalendarEvent(text).ok, text);
  });

  const text = [
    'vzdump: nightly',
    '\tschedule 02:00',
    '\tvmid 100,101',
    '\tstorage local',
    '',
    'vzdump: others',
    '\tschedule 02:00',
    '\texclude 100',
    '\tnode pve2',
    '',
    'realmsync: people',
    '\tschedule 02:00',
    '',
  ].join('\n');

  test('a job is due once, on its nodes, and what a node has missed is left out', () => {
    const jobs = readJobs(text);
    const view = (now: string, memory: DueView['memory'], isFirst = false): DueView => {
      return { jobs, memory, isFirst, node: 'pve1', nowMs: new Date(now).getTime() };
    };
    const first = dueJobs(view('2026-12-24T01:59', {}, true));
    assert.deepEqual(first.due, []);
    const second = dueJobs(view('2026-12-24T02:00', first.memory));
    assert.deepEqual(
      second.due.map(({ id, vmids }) => [id, vmids]),
      [['nightly', [100, 101]]],
    );
    assert.deepEqual(second.due.map(commandOf), [['100', '101', '--storage', 'local', '--quiet', '1']]);
    assert.deepEqual(dueJobs(view('2026-12-24T02:01', second.memory)).due, []);
    assert.deepEqual(dueJobs(view('2026-12-26T10:00', second.memory, true)).due, []);
    assert.equal(dueJobs(view('2026-12-26T10:00', second.memory)).due.length, 1);
  });

  test('a destroyed guest leaves it, and a job for it alone goes', () => {
    assert.match(withoutGuest(text, 100), /^\tvmid 101$/m);
    assert.equal(withoutGuest(withoutGuest(text, 100), 101), text.slice(text.indexOf('vzdump: others')));
  });
});
