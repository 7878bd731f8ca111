/** The kinds of storage, in a storage.cfg that follows the examples of pvesm(1) and has a plugin that we do not know. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planChange } from '../../../agent/changes/storage/plan-change.ts';
import { USABLE_KINDS } from '../../../agent/core/conf/storage-kinds.ts';
import { storageServers } from '../../../agent/core/firewall/rules/service-flows.ts';
import { findVolume, readStorages, storageNotes } from '../../../agent/core/guests/conf/storage-conf.ts';
import { ownStoragesIn } from '../../../agent/core/guests/storages/own-storages.ts';
import { whyVolumesStay } from '../../../agent/core/guests/storages/proxmox-volumes.ts';

const FILE = `dir: local
	path /var/lib/vz

zfspool: tank
	pool tank/vmdata
	sparse

starlvm: san
	server 10.0.0.9
	path /srv/san
	vendor-option 3

constructor: odd

rbd: ceph
	monhost 10.1.1.20

nfs: nas
	server 10.0.0.10
	export /space
`;

const guestOn = (storage: string): string => `scsi0: ${storage}:vm-100-disk-0,size=8G\n`;

test('a file with unknown kinds is read whole, and a change keeps their sections', () => {
  const storages = readStorages(FILE);
  assert.deepEqual(
    storages.map(({ id, isShared, path, type }) => [type, id, isShared, path]),
    [
      ['dir', 'local', false, '/var/lib/vz'],
      ['zfspool', 'tank', false, null],
      ['starlvm', 'san', false, null],
      ['constructor', 'odd', false, null],
      ['rbd', 'ceph', true, null],
      ['nfs', 'nas', true, '/mnt/pve/nas'],
    ],
  );
  assert.deepEqual(storageNotes(storages), []);
  const around = { file: Buffer.from(FILE), guests: [], nodes: [] };
  const added = planChange({ kind: 'add', id: 'more', type: 'dir', options: { path: '/srv/more' } }, around);
  assert.ok(added.ok && added.value.file.toString().startsWith(FILE));
  assert.equal(planChange({ kind: 'remove', id: 'san' }, around).ok, false);
});

test('an unknown kind gets the careful answers', () => {
  const storages = readStorages(FILE);
  assert.deepEqual(USABLE_KINDS, ['dir', 'nfs']);
  assert.deepEqual(findVolume(storages, 'san:100/vm-100-disk-0.raw', 'pve1'), {
    ok: false,
    error: 'the storage san has the unsupported type starlvm. Supported types: dir and nfs',
  });
  const whyStays = (storage: string): string | null =>
    whyVolumesStay(
      new Map([
        ['storage.cfg', FILE],
        ['nodes/pve1/qemu-server/100.conf', guestOn(storage)],
      ]),
      { kind: 'vm', node: 'pve1', vmid: 100 },
      'pve2',
    );
  for (const storage of ['san', 'odd']) {
    assert.deepEqual(ownStoragesIn(guestOn(storage), 'vm', FILE), [storage]);
    assert.match(whyStays(storage) ?? '', /cannot copy volumes from a storage of type/);
  }
  assert.deepEqual([whyStays('tank'), whyStays('ceph')], [null, null]);
  const servers = storages.filter(({ id }) => id === 'san').flatMap(storageServers);
  assert.deepEqual(
    servers.map(({ host, lastPort, port }) => [host, port, lastPort]),
    [['10.0.0.9', 1, 65_535]],
  );
});
