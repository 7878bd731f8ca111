/** Tests the changes of storage.cfg, and the columns of pvesm. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planChange, type StorageChange } from '../../../agent/changes/storage/plan-change.ts';
import { contentTable, statusTable } from '../../../agent/cli/guests/pvesm-output.ts';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../../agent/core/guests/conf/guest-file.ts';

const FILE = `# Caf\xE9, in Latin-1
lvmthin: fast
\tthinpool data

dir: data # the big one
\tpath /srv/data
\t# asked for by Kim
\tcontent images,iso # no backups

nfs: nas
\tserver 10.0.0.9
\texport /srv
`;

const guest = (text: string): GuestFile => ({
  vmid: 100,
  node: 'pve2',
  kind: 'vm',
  path: '',
  text,
  conf: readGuest(text),
});

function changed(change: StorageChange, file = FILE, guestText = ''): string {
  const around = { file: Buffer.from(file, 'latin1'), guests: [guest(guestText)], nodes: ['pve1', 'pve2'] };
  const planned = planChange(change, around);
  return planned.ok ? planned.value.file.toString('latin1') : `refused: ${planned.error}`;
}
const add = (type: string, options: Record<string, string>, id = 'new'): StorageChange => ({
  kind: 'add',
  id,
  type,
  options,
});
const set = (options: Record<string, string>, id = 'data'): StorageChange => ({ kind: 'set', id, options });
const remove = (id: string): StorageChange => ({ kind: 'remove', id });

for (const [name, saved] of Object.entries({
  clean: (text: string) => text,
  'from Windows': (text: string) => `\xEF\xBB\xBF${text.replaceAll('\n', '\r\n')}`,
}))
  test(`a change keeps every other byte of a file that is ${name}`, () => {
    const file = saved(FILE);
    const longer = changed(add('dir', { path: '/a//b/', shared: 'yes' }), file.trimEnd());
    assert.equal(longer, saved(`${FILE}\ndir: new\n\tpath /a/b\n\tshared 1\n`));
    assert.equal(changed(remove('new'), longer), file);
    assert.equal(
      changed(set({ content: 'iso;import', nodes: 'pve1' }), file),
      saved(FILE.replace('images,iso # no backups', 'iso,import # no backups\n\tnodes pve1')),
    );
    assert.equal(changed(set({ content: '' }), file), saved(FILE.replace('\tcontent images,iso', '')));
    assert.equal(
      changed(remove('data'), file),
      saved(FILE.replace(/dir: data[^]*backups\n\n/, '\t# asked for by Kim\n')),
    );
  });

test('the storage local gets a section with its first option', () =>
  assert.equal(changed(set({ content: 'iso' }, 'local'), ''), 'dir: local\n\tpath /var/lib/vz\n\tcontent iso\n'));

test('a wrong change is refused with its reason', () => {
  const disk = 'scsi0: data:100/vm-100-disk-0.qcow2\n';
  const cases: readonly (readonly [StorageChange, RegExp, guest?: string])[] = [
    [add('zfspool', {}), /type "zfspool" is not supported/],
    [set({ disable: '1' }, 'fast'), /type "lvmthin" is not supported/],
    [add('dir', { path: '/a' }, 'local'), /storage ID 'local' already defined/],
    [add('dir', { path: '/a' }, 'a b'), /storage ID "a b" is invalid/],
    [add('dir', {}), /has no path/],
    [add('dir', { path: '/a/../etc' }), /is not a directory/],
    [add('dir', { path: '/etc/pve/a' }), /cannot hold disks/],
    [add('dir', { path: '/a', comment: 'a\ndir: b' }), /must be one line/],
    [add('dir', { path: '/a', server: 'b' }), /only valid for the storage type nfs/],
    [add('dir', { path: '/a', content: 'isos' }), /is not one of images/],
    [add('dir', { path: '/a', nodes: 'pve9' }), /no such cluster node 'pve9'/],
    [add('nfs', { server: 'a' }), /requires the options "server" and "export"/],
    [add('nfs', { server: 'a', export: '/b', path: '/srv' }), /would hide the storage data/],
    [set({ path: '/b' }), /can't change value of fixed parameter 'path'/],
    [set({ nodes: 'pve1' }), /guest 100 on pve2 would lose access to data:100/, disk],
    [set({ content: 'iso' }), /would lose/, disk],
    [set({ 'content-dirs': 'images=other' }), /would lose/, disk],
    [remove('data'), /guest 100 uses it/, disk],
    [remove('data'), /guest 100 uses it/, `memory: 16\n\n[old]\n${disk}`],
    [remove('data'), /guest 100 uses it/, 'cicustom: user=data:snippets/a.yaml\n'],
    [remove('nas'), /guest 100 uses it/, 'scsi0: /mnt/pve/nas/a.raw\n'],
    [remove('local'), /cannot be removed/],
    [remove('none'), /storage 'none' does not exist/],
  ];
  for (const [change, reason, text] of cases) assert.match(changed(change, FILE, text), reason);
  assert.match(changed(remove('data'), `${FILE}what\n`), /line 13 \("what"\) cannot be read/);
  assert.match(changed(set({ disable: '1' }), FILE, disk), /\tdisable 1\n/);
});

// The expected lines follow the formats of printf in pve-storage, src/PVE/CLI/pvesm.pm.
test('status and list have the columns of Proxmox VE', () => {
  const local = { id: 'local', type: 'dir', why: null, isShared: false, content: [], options: {} };
  assert.equal(
    statusTable([
      { ...local, state: 'active', total: 4096, used: 1024, free: 2048 },
      { ...local, id: 'nas', state: 'elsewhere', total: 0, used: 0, free: 0 },
    ]),
    `Name         Type     Status     Total (KiB)      Used (KiB) Available (KiB)        %
local         dir     active               4               1               2   25.00%
nas           dir   disabled               0               0               0      N/A
`,
  );
  assert.equal(
    contentTable([
      { volume: 'a:iso/b.iso', content: 'iso', format: 'iso', size: 5, changedMs: 0, vmid: null },
      { volume: 'a:100/c.raw', content: 'images', format: 'raw', size: 10_240, changedMs: 0, vmid: 100 },
    ]),
    `Volid       Format  Type       Size VMID
a:100/c.raw raw     images    10240 100
a:iso/b.iso iso     iso           5
`,
  );
});
