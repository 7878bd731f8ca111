/** What this node lacks for a guest, with real directories as its storages. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { readStorages } from '../../../agent/core/guests/conf/storage-conf.ts';
import { freshSystem } from '../../../agent/core/tool-output/vm-support.ts';
import { findLacks } from '../../../agent/guests/needs/needs.ts';

test('a missing disk, mount, ISO image or bridge is named for its guest only', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-lacks-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const folder of ['nas/images/100', 'own/template/iso', 'away'])
    mkdirSync(join(root, folder), { recursive: true });
  for (const file of ['nas/images/100/vm-100-disk-0.raw', 'own/template/iso/a.iso'])
    writeFileSync(join(root, file), '');
  const storages = readStorages(`dir: nas\n\tpath ${root}/nas\n\tshared 1\n\ndir: own\n\tpath ${root}/own\n
dir: away\n\tpath ${root}/away\n\tshared 1\n\tis_mountpoint 1\n`);
  const guests = [
    'scsi0: nas:100/vm-100-disk-0.raw\nide2: own:iso/a.iso,media=cdrom',
    'scsi0: own:101/vm-101-disk-0.raw\nunused0: nas:101/vm-101-disk-1.raw',
    'scsi0: nas:102/vm-102-disk-0.raw',
    'scsi0: away:103/vm-103-disk-0.raw',
    'ide2: own:iso/b.iso,media=cdrom',
    'net0: virtio=02:00:00:00:01:05,bridge=vmbr4077',
  ].map((text) => ({ kind: 'vm' as const, conf: readGuest(`${text}\n`) }));
  const lacks = await findLacks(guests, storages, () => Promise.resolve(freshSystem('debian 13')));
  assert.deepEqual(
    guests.map((guest) => lacks.get(guest)?.kind),
    [undefined, undefined, 'storage', 'storage', 'image', 'bridge'],
  );
  assert.match([...lacks.values()].map(({ reason }) => reason).join(), /vm-102.*nothing is mounted.*b\.iso.*vmbr4077/);
});
