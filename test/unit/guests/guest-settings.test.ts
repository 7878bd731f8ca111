/** Tests that every line, and every part of a value, in guests' files, storage.cfg and jobs.cfg is carried out, named or refused. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { commandOf, dueJobs, readJobs } from '../../../agent/core/guests/conf/backup-jobs.ts';
import { containerSettings } from '../../../agent/core/guests/conf/container-settings.ts';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import type { GuestKind } from '../../../agent/core/guests/conf/guest-file.ts';
import { TABLES } from '../../../agent/core/guests/conf/guest-options.ts';
import { pendingOptions, pendingText } from '../../../agent/core/guests/conf/pending.ts';
import { readRetention, superseded } from '../../../agent/core/guests/conf/retention.ts';
import { findVolume, readStorages, storageNotes } from '../../../agent/core/guests/conf/storage-conf.ts';
import type { Entry } from '../../../agent/core/guests/conf/tables/table.ts';
import { vmSettings } from '../../../agent/core/guests/conf/vm-settings.ts';

const BASE = { vm: '', container: 'rootfs: local:100/vm-100-disk-0.raw\n' };
const read = (kind: GuestKind, text: string) => (kind === 'vm' ? vmSettings : containerSettings)(readGuest(text));
const ignored = (kind: GuestKind, text: string): readonly string[] => {
  const settings = read(kind, text);
  return settings.ok ? settings.value.ignored : assert.fail(settings.error);
};

describe('the file of a guest', () => {
  /** A right value for each option that has parts and is used. */
  const WITH_PARTS: Readonly<Record<GuestKind, readonly string[]>> = {
    vm: [
      'scsi0: local:100/a.raw',
      'ide0: local:100/a.raw',
      'net0: virtio,bridge=vmbr0',
      'cpu: host',
      'machine: q35',
      'agent: 1',
      'startup: order=1',
    ],
    container: ['mp0: local:100/b.raw,mp=/srv', 'net0: name=eth0,bridge=vmbr0', 'startup: order=1'],
  };

  for (const kind of ['vm', 'container'] as const) {
    test(`${kind}: an option that has no effect, or that nobody knows, is named`, () => {
      const idle = Object.entries(TABLES[kind]).filter(
        ([, { handling }]) => handling === 'named' || handling === 'refused',
      );
      assert.ok(idle.length > 5);
      for (const [name, { count }] of [...idle, ['tomorrow', {}] as [string, Partial<Entry>]]) {
        const key = count === undefined ? name : `${name}0`;
        const settings = read(kind, `${BASE[kind]}${key}: 77\n`);
        assert.match(settings.ok ? settings.value.ignored.join() : settings.error, new RegExp(key), key);
      }
    });

    test(`${kind}: every part of a value changes the settings, or is named or refused`, () => {
      for (const line of WITH_PARTS[kind]) {
        const { parts = {} } = TABLES[kind][line.replace(/0?:.*/, '')] ?? {};
        const plain = JSON.stringify(read(kind, `${BASE[kind]}${line}\n`));
        assert.deepEqual(ignored(kind, `${BASE[kind]}${line}\n`), []);
        for (const name of [...Object.keys(parts).filter((one) => parts[one]?.handling !== 'kept'), 'tomorrow']) {
          const results = ['0', '1', '1500'].map((value) =>
            JSON.stringify(read(kind, `${BASE[kind]}${line},${name}=${value}\n`)),
          );
          assert.ok(
            results.some((one) => one !== plain),
            `${line},${name}`,
          );
        }
      }
    });
  }

  const CLEAN = [
    'memory: 64',
    'onboot: 1',
    'protection: 1',
    'scsi0: local:100/a.raw,ro=1',
    'net0: virtio,bridge=vmbr0,link_down=1',
  ];

  test('line ends, indentation and a comment behind a value change nothing', async () => {
    const around = fc.tuple(fc.constantFrom('', ' ', '\t', '    '), fc.constantFrom('', ' ', '\t# why', ' # a: b'));
    await fc.assert(
      fc.property(
        fc.array(around, { minLength: 5, maxLength: 5 }),
        fc.constantFrom('\n', '\r\n', '\r'),
        fc.constantFrom('', '\ufeff'),
        (arounds, end, mark) => {
          const text = arounds.map(([before, behind], index) => `${before}${CLEAN[index]}${behind}`).join(end);
          assert.deepEqual(read('vm', `${mark}${text}`), read('vm', CLEAN.join('\n')));
        },
      ),
      { seed: 43 },
    );
  });

  test('a line that cannot be read is named, and so is one that a later one overrules', () => {
    assert.match(ignored('vm', 'memory: 64\nprotection 1\n').join(), /line 2.*protection 1/);
    assert.match(ignored('vm', 'protection: 1\nprotection: 0\n').join(), /line 1.*protection: 1/);
  });

  test('names of JavaScript and long runs of spaces are plain text', () => {
    for (const line of [
      'cpu: constructor',
      'constructor: 1',
      'scsihw: __proto__',
      'net0: constructor',
      `name: a${' '.repeat(1_000_000)}b`,
    ])
      assert.doesNotThrow(() => read('vm', `${line}\n`), line.slice(0, 30));
  });

  test("a container's own map of users replaces the usual one", () => {
    const settings = containerSettings(
      readGuest(`${BASE.container}unprivileged: 1\nlxc.idmap: u 0 200000 1000\nlxc.idmap = g 0 200000 1000\n`),
    );
    assert.deepEqual(settings.ok && [settings.value.idMap.map(({ outside }) => outside), settings.value.raw], [
      [200_000, 200_000],
      [],
    ]);
  });

  test('qm pending tells what is in force from what waits', () => {
    const started = 'memory: 64\ncores: 2\nonboot: 0\n';
    const file = 'memory: 128\nonboot: 1\nname: web\n';
    assert.equal(
      pendingText(pendingOptions(readGuest(file), readGuest(started))),
      'del cores: 2\ncur memory: 64\nnew memory: 128\nnew name: web\ncur onboot: 1\n',
    );
    assert.equal(pendingText(pendingOptions(readGuest('memory: 128\n'), null)), 'cur memory: 128\n');
  });
});

describe('storage.cfg', () => {
  test('a mount point is kept, and an option without effect is named', () => {
    const storages = readStorages('dir: nas\n\tpath /mnt/nas\n\tis_mountpoint yes\n\ttomorrow 1\n');
    assert.equal(storages.at(-1)?.mountPoint, '/mnt/nas');
    assert.deepEqual(storageNotes(storages), ['storage.cfg: nas: tomorrow has no effect here']);
  });

  test('a linked clone lies in its own folder, and rests on its base', () => {
    const found = findVolume(readStorages(''), 'local:900/base-900-disk-0.qcow2/100/vm-100-disk-0.qcow2', 'pve1');
    assert.deepEqual(found.ok && [found.value.path, found.value.base], [
      '/var/lib/vz/images/100/vm-100-disk-0.qcow2',
      '/var/lib/vz/images/900/base-900-disk-0.qcow2',
    ]);
  });
});

describe('jobs.cfg', () => {
  const FIRST = 'vzdump: archive\n\tschedule daily\n\tvmid 100\n\tstorage vault\n';
  const PRUNING = '\tschedule daily\n\tvmid 101\n\tprune-backups keep-last=1\n';

  test('the lines of a job never reach the job above', () => {
    const alone = readJobs(FIRST)[0]?.options;
    for (const header of ['vzdump: 5f3a-77', '#vzdump: old', 'vzdump old', 'vzdump:', ' vzdump: indented'])
      for (const gap of ['', '\n'])
        assert.deepEqual(readJobs(`${FIRST}${gap}${header}\n${PRUNING}`)[0]?.options, alone, header);
    assert.equal(readJobs(`${FIRST}\nvzdump: 5f3a-77\n${PRUNING}`)[1]?.id, '5f3a-77');
  });

  test('while a line cannot be read it is named, and no job removes a backup', () => {
    const jobs = readJobs(`vzdump: a\n${PRUNING}\nvzdump b\n\tvmid 102\n`);
    assert.match(commandOf(jobs[0] ?? assert.fail()).join(' '), /--remove 0/);
    assert.match(dueJobs({ jobs, node: 'pve1', nowMs: 0, memory: {}, isFirst: true }).faults.join(), /vzdump b/);
  });

  test('vzdump gets what protects backups, and the rest is named', () => {
    const [job = assert.fail()] = readJobs(
      `${FIRST}\tremove 0\n\tprotected 1\n\tscript /root/hook\n\texclude-path /a\n\texclude-path /b\n\tmailto root\n`,
    );
    assert.match(
      commandOf(job).join(' '),
      /--remove 0 --protected 1 --exclude-path \/a --exclude-path \/b --script \/root\/hook/,
    );
    assert.deepEqual(job.ignored, ['mailto']);
  });

  test('a clock that was wrong neither stops a job nor prunes the newest backups', () => {
    const day = 86_400_000;
    const jobs = readJobs(FIRST);
    const after = dueJobs({
      jobs,
      node: 'pve1',
      nowMs: 10 * day,
      memory: { archive: { schedule: 'daily', sinceMs: 4000 * day } },
      isFirst: false,
    });
    assert.equal(dueJobs({ jobs, node: 'pve1', nowMs: 11 * day, memory: after.memory, isFirst: false }).due.length, 1);
    const rules = readRetention('keep-last=2');
    const future = { atMs: 4000 * day };
    const made = { atMs: 10 * day };
    const recent = { atMs: 9 * day };
    const old = { atMs: 8 * day };
    assert.deepEqual(superseded([future, recent, old], made, made.atMs, rules.ok ? rules.value : null), [old]);
  });
});
