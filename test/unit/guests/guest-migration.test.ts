/** Tests how a migration changes the volumes, the file and the journal of a guest. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { readGuest } from '../../../agent/core/guests/conf/guest-conf.ts';
import { readStorages } from '../../../agent/core/guests/conf/storage-conf.ts';
import { migratingGuests, readJournal, lockMigration } from '../../../agent/guests/migration/migration-journal.ts';
import { decide, openRecord, readRecord } from '../../../agent/guests/migration/migration-record.ts';
import {
  locked,
  planVolumes,
  released,
  type MigrationRoute,
} from '../../../agent/guests/migration/migration-volumes.ts';
import { jobProgress, Progress } from '../../../agent/guests/migration/progress.ts';
import { memoryNode } from '../members/memory-node.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringmaster-moves-'));
after(() => rmSync(folder, { recursive: true, force: true }));

const STORAGES = readStorages(
  ['dir: big', '  path /big', '  nodes pve2', 'nfs: nas', '  server 192.0.2.9', '  export /srv', ''].join('\n'),
);
const ROUTE: MigrationRoute = { source: 'pve1', target: 'pve2', storage: null, isLive: true };

function plan(lines: readonly string[], route: Partial<MigrationRoute> = {}, kind: 'vm' | 'container' = 'vm') {
  const conf = readGuest(`${lines.join('\n')}\n`);
  return planVolumes({ conf, kind, vmid: 100 }, STORAGES, { ...ROUTE, ...route });
}

/** Returns the reason for which the plan is refused. */
function refused(...args: Parameters<typeof plan>): string {
  const planned = plan(...args);
  return planned.ok ? assert.fail('it may migrate') : planned.error;
}

test('local disks are copied, shared ones and discs must be at the target', () => {
  const planned = plan(
    [
      'scsi0: local:100/vm-100-disk-0.qcow2,size=1G',
      'scsi1: nas:100/vm-100-disk-1.raw',
      'ide2: local:iso/debian.iso,media=cdrom',
      'ide3: none,media=cdrom',
      'unused0: local:100/vm-100-disk-2.raw',
    ],
    { storage: 'big' },
  );
  assert.ok(planned.ok);
  const { copied, needed, shared } = planned.value;
  assert.deepEqual(
    copied.map(({ becomes, from, isAttached, to }) => [becomes, from, to, isAttached]),
    [
      [
        'big:100/vm-100-disk-0.qcow2',
        '/var/lib/vz/images/100/vm-100-disk-0.qcow2',
        '/big/images/100/vm-100-disk-0.qcow2',
        true,
      ],
      [
        'big:100/vm-100-disk-2.raw',
        '/var/lib/vz/images/100/vm-100-disk-2.raw',
        '/big/images/100/vm-100-disk-2.raw',
        false,
      ],
    ],
  );
  assert.deepEqual(
    needed.map(({ path }) => path),
    ['/mnt/pve/nas/images/100/vm-100-disk-1.raw', '/var/lib/vz/template/iso/debian.iso'],
  );
  assert.deepEqual(
    shared.map(({ storage }) => storage.id),
    ['nas'],
  );
});

test('a volume that cannot migrate is refused in the words of Proxmox VE', () => {
  const disk = 'scsi0: local:100/vm-100-disk-0.qcow2';
  assert.match(refused(['ide2: cdrom,media=cdrom']), /^can't migrate local cdrom drive$/);
  assert.match(refused(['scsi0: /dev/sdb']), /^can't migrate local disk '\/dev\/sdb': local file\/device$/);
  assert.match(refused(['scsi0: local:105/vm-105-disk-0.raw']), /owned by other VM \(owner = VM 105\)$/);
  assert.match(refused([disk, '[before]', disk]), /^online storage migration not possible if snapshot exists$/);
  assert.ok(plan([disk, '[before]', disk], { isLive: false }).ok);
  assert.match(refused(['scsi0: local:100/a.raw', '[before]'], { isLive: false }), /non-migratable snapshot exists$/);
  assert.match(refused([disk], { storage: 'big', target: 'pve3' }), /^scsi0: the storage big is restricted to pve2$/);
  assert.match(refused(['mp0: /srv/data,mp=/data'], {}, 'container'), /^cannot migrate local bind mount point 'mp0'$/);
  assert.ok(plan(['mp0: /srv/data,mp=/data,shared=1'], {}, 'container').ok);
});

test('the file of the guest is locked meanwhile, and names the new volumes afterwards', () => {
  const text = [
    '#a note',
    'memory: 16',
    'scsi0: local:100/a.qcow2,size=1G',
    '',
    '[before]',
    'scsi0: local:100/a.qcow2',
    '',
  ];
  const during = locked(text.join('\n'));
  assert.equal(readGuest(during).options.get('lock'), 'migrate');
  const ended = released(during, readGuest(during), { 'local:100/a.qcow2': 'big:100/a.qcow2' });
  assert.equal(ended, text.join('\n').replaceAll('local:', 'big:'));
  assert.equal(released(text.join('\n'), readGuest(text.join('\n')), {}), text.join('\n'));
});

test('only one of the two nodes gets the guest', async () => {
  const node = memoryNode('pve1');
  node.running.pmxcfs = true;
  const path = 'nodes/pve1/qemu-server/100.conf';
  node.tree = new Map([[path, 'memory: 16\n']]);
  const { tree } = node.ports;
  const ends = { vmid: 100, source: 'pve1', target: 'pve2' };
  const guest = { path, text: 'memory: 16\n' };
  assert.equal(await openRecord(tree, 'm1', ends, { ...guest, text: 'memory: 8\n' }), false);
  assert.equal(await openRecord(tree, 'm1', ends, guest), true);
  assert.equal(await decide(tree, 'm1', 'taken', ends, { ...guest, path: 'nodes/pve2/qemu-server/100.conf' }), false);
  assert.equal(await decide(tree, 'm1', 'kept', ends, guest), true);
  assert.equal(await decide(tree, 'm1', 'taken', ends, guest), false);
  assert.equal(await decide(tree, 'm1', 'kept', ends, guest), true);
  assert.equal((await readRecord(tree, 'm1'))?.state, 'kept');
});

test('a journal of format 1 is read whole; one of a newer agent is kept under another name', () => {
  cpSync(join(import.meta.dirname, '../../fixtures/formats/guest-moves-1'), folder, { recursive: true });
  const said: string[] = [];
  const ports = { journals: folder, log: (_: string, message: string) => void said.push(message) };
  assert.deepEqual([...migratingGuests(ports)], [100]);
  const journal = readJournal(ports, 100);
  assert.deepEqual(
    [journal?.role, journal?.partner, journal?.isWhole, journal?.disks],
    ['source', 'pve2', true, ['/var/lib/vz/images/100/vm-100-disk-0.raw']],
  );
  writeFileSync(join(folder, '100.json'), '{"format":2}');
  assert.equal(readJournal(ports, 100), null);
  assert.match(said.join(), /has format 2, but this agent supports format 1/);
  assert.ok(readdirSync(folder).some((name) => name.startsWith('100.json.newer-')));
  assert.deepEqual([...migratingGuests(ports)], []);
});

test('one process at a time acts for a migration', async () => {
  const unlock = await lockMigration(folder, 100);
  assert.equal(await lockMigration(folder, 100), null);
  const other = await lockMigration(folder, 101);
  await Promise.all([unlock?.(), other?.()]);
  await (
    await lockMigration(folder, 100)
  )?.();
});

test('a long copy says how far it is and how fast', () => {
  const said = jobProgress('Job type:         Unbounded\nData processed:   3.500 GiB\nData total:       7.000 GiB\n');
  assert.deepEqual(said, { done: 3.5 * 2 ** 30, total: 7 * 2 ** 30 });
  const progress = new Progress(0);
  assert.equal(progress.line(2 ** 20, 2 ** 30, 1_000), null);
  assert.equal(progress.line(2 ** 29, 2 ** 30, 4_000), '50 % of 1.0 GiB, 128 MiB/s');
  assert.equal(progress.line(2 ** 29 + 1, 2 ** 30, 5_000), null);
});
