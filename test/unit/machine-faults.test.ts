/** Tests what a member says when its machine has changed under it: the name, what names resolve to, addresses, disks. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { newConf } from '../../agent/conf/index.ts';
import { nodeLayout } from '../../agent/node/layout.ts';
import { diskFaults, machineFaults, nameFaults, type Disk } from '../../agent/inspect/machine.ts';
import { withMachine } from '../../agent/health/node/outage.ts';

const root = mkdtempSync(join(tmpdir(), 'ringmaster-machine-'));
after(() => rmSync(root, { recursive: true }));

const confOf = (...addresses: readonly string[]): string =>
  newConf({
    clusterName: 'prod',
    transport: 'udpu',
    secauth: 'off',
    nodes: addresses.map((address, index) => ({
      nodeId: index + 1,
      name: `pve${index + 1}`,
      votes: 1,
      addresses: [{ link: 0, address }],
    })),
  });

test('a machine with another name than its node is told both names, and the command that helps', () => {
  const faults = (hostname: string): string =>
    nameFaults(hostname, confOf('10.0.0.1', '10.0.0.2'), ['10.0.0.2']).join();
  assert.equal(faults('pve2'), '');
  assert.match(
    faults('web01'),
    /called web01, but its node is pve2, .*: run "hostnamectl set-hostname pve2" and reboot/,
  );
  assert.match(faults('pve2.example.org'), /called pve2.example.org, but its node is pve2,/);
});

test('an address that is gone, and a name that stands for loopback, are named', async () => {
  const layout = nodeLayout({ RINGMASTER_ROOT: root, RINGMASTER_HOSTNAME: 'pve1' });
  const faults = async (...addresses: string[]): Promise<string> =>
    (await machineFaults(layout, confOf(...addresses))).conf.join();
  assert.equal(await faults('127.0.0.1', '127.0.0.2'), '');
  assert.match(
    await faults('203.0.113.1', '203.0.113.2'),
    /^in corosync.conf, ring0_addr 203.0.113.1 is on no interface/,
  );
  assert.match(await faults('localhost', '203.0.113.2'), /ring0_addr localhost is .* on this machine.*: give the name/);
});

test('each disk that takes no writes is named once', async () => {
  const roomy: Disk = { device: 1, freeBytes: 1e9, freeFiles: null, isReadOnly: false };
  const disks: Record<string, Disk> = {
    '/etc': roomy,
    '/var/log': { ...roomy, device: 2, freeBytes: 0 },
    '/var/lib': { ...roomy, device: 2, freeBytes: 0 },
    '/run': { ...roomy, device: 3, freeFiles: 0 },
    '/srv': { ...roomy, device: 4, isReadOnly: true },
  };
  assert.deepEqual(await diskFaults(Object.keys(disks), async (folder) => disks[folder] ?? roomy), [
    'the disk of /var/log is full: make room there',
    'the disk of /run is full, it has no inode left: delete files there',
    'the disk of /srv is read-only: "dmesg" says why',
  ]);
});

test('a fault of the machine is a trouble of its own, and hides no other', () => {
  const faults = { own: ['a disk is full'], conf: ['an address is gone'] };
  assert.equal(withMachine(null, { own: [], conf: [] }), null);
  const alone = { part: 'machine', reason: 'a disk is full. Also, an address is gone', sinceMs: null };
  assert.deepEqual(withMachine(null, faults), alone);
  const engine = { part: 'engine', reason: 'no address', sinceMs: 4 } as const;
  assert.deepEqual(withMachine(engine, faults), { ...engine, reason: 'no address. Also, a disk is full' });
});
