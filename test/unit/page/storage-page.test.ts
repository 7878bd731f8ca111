/** Tests what the page Storage makes of the nodes' answers and of its fields. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readStorageContent, readStorageResources } from '../../../electron/host/drivers/proxmox/storages.ts';
import { placesOf, readChecksum, shownStorages } from '../../../renderer/features/storage/storage-facts.ts';
import { changedOptions, formOf } from '../../../renderer/features/storage/storage-form.ts';

const NODES = ['pve1', 'pve2', 'pve3'];
// The fields are those of extract_storage_stats in PVE/API2Tools.pm of pve-manager.
const RESOURCES = JSON.stringify(
  NODES.flatMap((node) => {
    const each = { node, type: 'storage', status: 'available', maxdisk: 100, disk: 30, content: 'images,rootdir' };
    return [
      { ...each, storage: 'local-lvm', plugintype: 'lvmthin', shared: 0 },
      { ...each, storage: 'ceph', plugintype: 'rbd', shared: 1 },
    ];
  }),
);
const [ceph = assert.fail(), lvm = assert.fail()] = shownStorages(readStorageResources(RESOURCES, new Set(['pve3'])));

test('nodes that share a storage are one row, unless the proof has failed', () => {
  const rows = (...args: Parameters<typeof placesOf>): string[] =>
    placesOf(...args).map(({ free, label, state }) => `${label} ${state} ${free}`);
  assert.deepEqual(rows(ceph, null, 3), ['pve1, pve2 active 70', 'pve3 inactive 70']);
  assert.equal(rows(ceph, { verdict: 'refuted', sentence: '' }, 3).length, 3);
  assert.equal(rows(lvm, null, 3).length, 3);
});

test('the content of a storage of Proxmox VE is read, also with numbers as text', () =>
  assert.deepEqual(
    readStorageContent(
      '[{"volid":"a:vm-1-disk-0","content":"images","format":"raw","size":5,"ctime":"7","vmid":"100"}]',
    ),
    [{ volume: 'a:vm-1-disk-0', content: 'images', format: 'raw', size: 5, changedMs: 7000, vmid: 100 }],
  ));

test('a dialog sends only the options that were changed', () => {
  const options = { path: '/mnt/a/b', is_mountpoint: '/mnt/a', nodes: 'pve2, pve1' };
  const before = formOf({ ...lvm, type: 'dir', options }, NODES);
  assert.deepEqual(changedOptions(before, before, NODES), {});
  assert.deepEqual(changedOptions(before, { ...before, nodes: NODES, isShared: true }, NODES), {
    shared: '1',
    nodes: '',
  });
});

test('a checksum is found in a line of a list', () => {
  const sum = 'a'.repeat(64);
  for (const line of [sum, `${sum} *a.img`, `SHA256 (a.img) = ${sum}`, `sha256:${sum}`])
    assert.deepEqual(readChecksum(line), { algorithm: 'sha256', sum });
  assert.equal(readChecksum(sum.slice(1)), null);
});
