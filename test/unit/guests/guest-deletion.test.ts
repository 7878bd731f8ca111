/** Tests the rules for deleting volumes. test/node/guests/guest-data.long.test.ts tests the commands that use them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { readStorages } from '../../../agent/core/guests/conf/storage-conf.ts';
import { overFormer, withChange } from '../../../agent/core/guests/conf/unused-disks.ts';
import {
  whyKeep,
  whyKeepSnapshots,
  whyNotAlone,
  type Cause,
  type Sight,
} from '../../../agent/guests/deletion/may-delete.ts';

const volume = (index: number): string => `local:100/vm-100-disk-${index}.raw`;
const PATH = '/var/lib/vz/images/100/vm-100-disk-0.raw';

function kept(
  texts: Readonly<Record<number, string>>,
  cause: Cause,
  { node = 'pve1', path = PATH, storages = '', isArchived = false, sight = { kind: 'apart' } as Sight } = {},
): string | null {
  const guests = Object.entries(texts).map(([vmid, text]) => ({
    text,
    path: `priv/ringmaster/removed/${node}/qemu-server/${vmid}.conf`,
    ...(isArchived && { isArchived }),
    vmid: Number(vmid),
    kind: 'vm' as const,
    conf: readGuest(text),
    node: vmid === '100' ? 'pve1' : node,
  }));
  return whyKeep(
    { guests, node: 'pve1', storages: readStorages(storages), realPath: (one) => one, sightOf: () => sight },
    { vmid: 100, path, cause },
  );
}

test('a volume stays while anything else names it', () => {
  const own = `scsi0: ${volume(0)}\n`;
  assert.equal(kept({ 100: own }, 'destroyed'), null);
  assert.equal(kept({ 100: `[before]\n${own}` }, 'removed'), 'guest 100 uses it');
  for (const other of [
    own,
    `scsi0: ${PATH}`,
    `unused3: ${volume(0)}`,
    `[before]\n${own}`,
    `scsi0: ${volume(0)}/101/vm-101-disk-0.qcow2`,
    `scsi0 ${volume(0)}`,
  ])
    assert.equal(kept({ 100: own, 101: other }, 'destroyed'), 'guest 101 uses it', other);
});

test('the same name on another node is the same file on a shared storage, whatever that node sees', () => {
  const texts = { 101: `scsi0: ${volume(0)}\n` };
  assert.equal(kept(texts, 'destroyed', { node: 'pve2' }), null);
  assert.equal(
    kept(texts, 'destroyed', { node: 'pve2', storages: 'dir: local\n\tpath /var/lib/vz\n\tshared 1\n' }),
    'guest 101 uses it',
  );
});

test('on a storage that is not marked as shared, a volume goes only when the other node has one of its own', () => {
  const seen = (sight: Sight, text = `scsi0: ${volume(0)}\n`): string | null =>
    kept({ 101: text }, 'freed', { node: 'pve2', sight, storages: 'dir: other\n\tpath /mnt/other\n' });
  const [same, away] = [{ kind: 'same' }, { kind: 'unasked', why: 'it is off' }] as const;
  assert.equal(seen({ kind: 'apart' }), null);
  assert.equal(seen(same), 'guest 101 on pve2 uses it (both nodes share this directory)');
  assert.equal(seen({ kind: 'missing' }), 'guest 101 on pve2 may use it (pve2 has no local copy of this file)');
  assert.equal(seen(away), 'guest 101 on pve2 may use it (it is off)');
  assert.equal(seen(away, `scsi0: ${volume(0)}/101/vm-101-disk-0.qcow2\n`), 'guest 101 on pve2 may use it (it is off)');
  assert.equal(seen(away, `scsi0: ${volume(1)}\n`), null);
  // The other node has the folder at another path.
  const elsewhere = 'scsi0: other:100/vm-100-disk-0.raw\n';
  assert.equal(seen(same, elsewhere), 'guest 101 on pve2 uses it (both nodes share this directory)');
  assert.equal(seen(away, elsewhere), null);
});

test('a guest of a removed node keeps a volume, also against a newer guest with its number', () => {
  assert.equal(
    kept({ 100: `scsi0: ${volume(0)}\n` }, 'destroyed', { isArchived: true }),
    'guest 100 uses it. Guest 100 belongs to the removed node pve1: "pvecm restore-files pve1" restores its configuration file. ' +
      'If the guest is no longer running on pve1 and its disks are not needed, discard it with "rm /etc/pve/priv/ringmaster/removed/pve1/qemu-server/100.conf"',
  );
});

test('a guest deletes only disks with its number', () => {
  for (const path of [
    '/var/lib/vz/images/101/vm-101-disk-0.raw',
    '/var/lib/vz/template/iso/a.iso',
    '/dev/sdb',
    '/var/lib/vz/images/100',
  ])
    assert.equal(kept({}, 'destroyed', { path }), 'it is not a disk of guest 100', path);
});

test('no sequence of changes and restores forgets a disk that nobody asked to delete', async () => {
  const slot = fc.constantFrom('scsi0', 'scsi1', 'unused0', 'unused1');
  const step = fc.record({
    what: fc.constantFrom('new', 'outside', 'attach', 'remove', 'backup', 'restore'),
    slot,
    index: fc.nat(5),
  });
  const slotsOf = (text: string): [string, string][] =>
    [...text.matchAll(/^(\w+): ([^,\n]+)/gm)].map(([, key = '', name = '']) => [key, name]);
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30, size: 'max' }), (steps) => {
      let text = '';
      let made = 0;
      let backup = new Map<string, string>();
      for (const { index, slot: at, what } of steps) {
        const before = slotsOf(text);
        const isInBackups = (key: string): boolean =>
          new RegExp(`^(?=scsi)${key}: [^,]*$`, 'm').test(text.replace(/^.*backup=0$/gm, ''));
        const set = (value: string): string => withChange({ kind: 'vm' }, text, new Map([[at, value]]), []).text;
        let asked: string[] = [];
        if (what === 'backup') backup = new Map(before.filter(([key]) => isInBackups(key)));
        else if (what === 'new') text = set(volume(made++));
        else if (what === 'outside') text = set(`${volume(made++)},backup=0`);
        else if (what === 'attach') text = set(before[index]?.[1] ?? volume(made++));
        else if (what === 'remove') {
          asked = before.filter(([key]) => key === at && at.startsWith('unused')).map(([, name]) => name);
          text = withChange({ kind: 'vm' }, text, new Map(), [at]).text;
        } else {
          asked = before.filter(([key, name]) => isInBackups(key) && backup.get(key) === name).map(([, name]) => name);
          const restored = [...backup.keys()].map((key) => `${key}: ${volume(made++)}\n`).join('');
          const over = overFormer('vm', text, { text: restored, sources: backup });
          assert.deepEqual(
            over.replaced.filter((name) => !asked.includes(name)),
            [],
          );
          text = over.text;
        }
        assert.deepEqual(
          before.filter(([, name]) => !asked.includes(name) && !text.includes(name)),
          [],
        );
      }
    }),
    { seed: 43, numRuns: 300 },
  );
});

test('snapshots keep a machine from being destroyed, unless its destruction has begun', () => {
  const why = (text: string, kind: 'vm' | 'container' = 'vm') =>
    whyKeepSnapshots({ kind, vmid: 100, conf: readGuest(text) });
  assert.match(
    why('[one]\n[two]\n') ?? '',
    /snapshots: one, two\. Delete each snapshot with "qm delsnapshot 100 .*--with-snapshots/,
  );
  assert.equal(why('[PENDING]\nmemory: 16\n'), null);
  assert.equal(why('lock: destroyed\n[one]\n'), null);
  assert.equal(why('[one]\n', 'container'), null);
});

test('a disk of a snapshot is not rolled back while another guest has it', () => {
  const why = (...texts: string[]): string | null => {
    const guests = texts.map((text, index) => ({
      text,
      path: '',
      vmid: 100 + index,
      kind: 'vm' as const,
      conf: readGuest(text),
      node: 'pve1',
    }));
    return whyNotAlone(
      { node: 'pve1', guests, storages: readStorages(''), realPath: (path) => path, sightOf: () => assert.fail() },
      PATH,
      100,
    );
  };
  const own = `[one]\nscsi0: ${volume(0)}\n`;
  assert.equal(why(own), null);
  assert.equal(why(own, `scsi1: ${volume(0)}\n`), `guest 101 uses ${PATH} too`);
});
