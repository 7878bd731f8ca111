/** Tests how the options of qm and pct are written into the guest's file. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import type { GuestKind } from '../../../agent/core/guests/conf/guest-file.ts';
import { checkOptions } from '../../../agent/guests/options/check-options.ts';
import { asLongOptions } from '../../../agent/cli/guests/guest-context.ts';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { namedVolumes, snapshotVolumes } from '../../../agent/core/guests/conf/named-volumes.ts';
import { newDisk } from '../../../agent/core/guests/conf/new-disk.ts';
import { aboutSize, GIB, readSize, writeSize } from '../../../agent/core/guests/conf/sizes.ts';
import { typedOptions } from '../../../agent/core/guests/conf/typed-options.ts';
import { withChange } from '../../../agent/core/guests/conf/unused-disks.ts';
import { Command } from 'commander';

const dice = (bytes: number): Uint8Array => new Uint8Array(bytes).fill(0xab);
const node = { memory: 4096, whyNoBridge: () => null };
const typed = (
  kind: GuestKind,
  options: Record<string, string>,
  present: readonly (readonly [string, string])[] = [],
) => {
  const read = typedOptions(kind, options, new Map(present), dice);
  return read.ok ? Object.fromEntries(read.value) : read.error;
};

describe('typed options', () => {
  test('a network card gets an address, and keeps it on another bridge', () => {
    const made = { net0: 'virtio=02:AB:AB:AB:AB:AB,bridge=vmbr0,tag=5' };
    assert.deepEqual(typed('vm', { net0: 'virtio,bridge=vmbr0,tag=5' }), made);
    assert.deepEqual(typed('vm', { net0: 'model=e1000,bridge=vmbr0' }), {
      net0: 'e1000=02:AB:AB:AB:AB:AB,bridge=vmbr0',
    });
    const former = [['net0', 'e1000=02:00:00:00:00:01,bridge=vmbr0']] as const;
    assert.deepEqual(typed('vm', { net0: 'virtio,bridge=vmbr1' }, former), {
      net0: 'virtio=02:00:00:00:00:01,bridge=vmbr1',
    });
    assert.deepEqual(typed('vm', { net0: 'virtio=02:00:00:00:00:02,bridge=vmbr1' }, former), {
      net0: 'virtio=02:00:00:00:00:02,bridge=vmbr1',
    });
    assert.deepEqual(typed('container', { net0: 'name=eth0,bridge=vmbr0,ip=dhcp' }), {
      net0: 'name=eth0,bridge=vmbr0,ip=dhcp,hwaddr=02:AB:AB:AB:AB:AB,type=veth',
    });
  });

  test('words for yes and no become digits, and cdrom is a drive', () => {
    assert.deepEqual(typed('vm', { onboot: 'yes', protection: 'Off', cdrom: 'local:iso/a b.iso' }), {
      onboot: '1',
      protection: '0',
      ide2: 'local:iso/a b.iso,media=cdrom',
    });
  });

  for (const [options, error] of [
    [{ memroy: '512' }, /^Unknown option: memroy$/],
    [{ onboot: '2' }, /^onboot: "2" is neither 0 nor 1$/],
    [{ name: 'web server' }, /^name: "web server" is not a valid host name/],
    [{ name: `${'a'.repeat(64)}` }, /is not a valid host name/],
    [{ memory: '512\nlock: backup' }, /^memory: the value must be one line$/],
    [{ scsi0: '' }, /^scsi0: a value is required/],
  ] as const)
    test(`refused: ${JSON.stringify(options).slice(0, 40)}`, () =>
      assert.match(String(typed('vm', { ...options })), error));

  test('options that a guest cannot do without are refused, others are named', () => {
    const options = 'hostpci0: 00:02.0\nballoon: 512\n';
    assert.throws(() => checkOptions('vm', options, ['hostpci0'], node), /^Error: hostpci0 is not supported here/);
    assert.deepEqual(checkOptions('vm', options, ['balloon'], node), [
      'balloon has no effect here, but is kept in the file',
    ]);
    assert.throws(() => checkOptions('vm', 'scsi31: local:8\n', [], node), /valid range is scsi0 to scsi30/);
  });

  test('what the node cannot give is said when it is set', () => {
    assert.throws(
      () => checkOptions('vm', 'memory: 999999\n', ['memory'], node),
      /more than the 4096 MiB that this node has/,
    );
    assert.deepEqual(checkOptions('vm', 'memory: 999999\nonboot: 1\n', ['onboot'], node), []);
    const container = 'memory: 999999\nrootfs: local:4\n';
    assert.match(checkOptions('container', container, ['memory'], node).join(), /so this limit has no effect/);
  });

  test('a part of an option is named like an option, and a misspelt one is refused', () => {
    const set = (value: string): string[] => checkOptions('vm', `net0: virtio,bridge=vmbr0,${value}\n`, ['net0'], node);
    assert.deepEqual(set('rate=10'), ['net0.rate has no effect here, but is kept in the file']);
    assert.throws(() => set('link-down=1'), /unknown property "link-down"/);
  });

  test('one dash is enough for an option, and other words stay', () => {
    const program = new Command('qm');
    program.command('create').option('--net0 <card>').option('--description <text>');
    const words = ['create', '100', '-net0', 'virtio', '-net0=e1000', '--description', '-dear', '--', '-net0'];
    assert.deepEqual(asLongOptions(words, program), [
      'create',
      '100',
      '--net0',
      'virtio',
      '--net0=e1000',
      '--description',
      '-dear',
      '--',
      '-net0',
    ]);
  });
});

describe('disks', () => {
  const disk = (value: string) => {
    const read = newDisk('scsi0', value, 'file');
    return read.ok ? read.value : read.error;
  };

  test('STORAGE:SIZE is a new one, everything else a volume', () => {
    for (const volume of [
      'local:100/vm-100-disk-0.qcow2',
      'local:iso/12.iso',
      '/dev/sdb',
      'none',
      'local:vm-100-disk-0',
    ])
      assert.equal(disk(`${volume},ssd=1`), null, volume);
    const { size, storage, parts, format } = newDisk('scsi0', 'data-2:0.5,format=raw,ssd=1', 'file').ok
      ? (disk('data-2:0.5,format=raw,ssd=1') as Exclude<ReturnType<typeof disk>, string | null>)
      : assert.fail();
    assert.deepEqual([storage, size, format, [...parts]], ['data-2', GIB / 2, 'raw', [['ssd', '1']]]);
    assert.match(String(disk('local:16385')), /maximum disk size is 16384 GiB/);
    assert.match(String(disk('local:8,format=vdi')), /format "vdi" is not one of/);
    assert.match(String(disk('local:100/a.raw,import-from=/b.img')), /import-from needs a storage/);
  });

  test('a drive that is removed or replaced leaves its disk as unused; a deleted disk is free unless a snapshot has it', () => {
    const text = 'scsi0: local:100/vm-100-disk-0.raw,size=1G\nunused0: local:100/vm-100-disk-1.raw\n';
    const vm = { kind: 'vm' } as const;
    const removed = withChange(vm, text, new Map(), ['scsi0']);
    assert.equal(removed.text, 'unused0: local:100/vm-100-disk-1.raw\nunused1: local:100/vm-100-disk-0.raw\n');
    assert.deepEqual(removed.freed, []);
    const resized = withChange(vm, text, new Map([['scsi0', 'local:100/vm-100-disk-0.raw,size=1G,ssd=1']]), []);
    assert.doesNotMatch(resized.text, /unused1/);
    assert.deepEqual(withChange(vm, text, new Map(), ['unused0']).freed, ['local:100/vm-100-disk-1.raw']);
    const snapshot = `${text}\n[before]\nscsi1: local:100/vm-100-disk-1.raw\n`;
    assert.deepEqual(withChange(vm, snapshot, new Map(), ['unused0']).freed, []);
    const conf = readGuest(`${snapshot}ide2: local:iso/a.iso,media=cdrom\n`);
    const disks = [...namedVolumes(conf, 'vm'), ...snapshotVolumes(conf, 'vm')].filter(({ isCdrom }) => !isCdrom);
    assert.deepEqual(
      [...new Set(disks.map(({ volume }) => volume))],
      ['local:100/vm-100-disk-0.raw', 'local:100/vm-100-disk-1.raw'],
    );
  });

  test('sizes survive being written and read', async () => {
    await fc.assert(
      fc.property(fc.nat({ max: 2 ** 20 }), fc.constantFrom(1, 512, 1024 ** 2, GIB), (count, unit) => {
        assert.equal(readSize(writeSize(count * unit)), count * unit);
      }),
      { seed: 31 },
    );
    assert.deepEqual(['32G', '1.5T', '528K', '12'].map(readSize), [32 * GIB, 1536 * GIB, 540_672, 12]);
    assert.deepEqual(['', '32GB', '-1G', '1 G'].map(readSize), [null, null, null, null]);
    assert.deepEqual([2636, 5 * 1024 ** 2, 1.5 * GIB].map(aboutSize), ['3KB', '5MB', '1.50GB']);
  });
});
