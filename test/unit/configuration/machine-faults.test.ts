/** Tests what a member says when its machine has changed under it: the name, what names resolve to, addresses, disks. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { newConf } from '../../../agent/core/conf/index.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';
import type { DiskFacts, MachineFacts } from '../../../agent/core/health/node/facts.ts';
import { fault } from '../../../agent/core/health/node/fault.ts';
import { nodeFindings } from '../../../agent/core/health/node/machine.ts';
import { healthProblemOf } from '../../../agent/core/health/node/reported.ts';
import { machineFacts, nodeNameOf } from '../../../agent/inspect/machine.ts';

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

const FINE: MachineFacts = { hostname: 'pve1', nodeName: 'pve1', disks: [], confDiagnostics: [] };
const summaries = (facts: Partial<MachineFacts>): string[] =>
  nodeFindings(null, { ...FINE, ...facts }).map(({ summary }) => summary);

test('a machine with another name than its node is told both names, and the command that helps', () => {
  const faults = (hostname: string): string =>
    summaries({ hostname, nodeName: nodeNameOf(hostname, confOf('10.0.0.1', '10.0.0.2'), ['10.0.0.2']) }).join();
  assert.equal(faults('pve2'), '');
  assert.match(
    faults('web01'),
    /hostname is web01, but the node name is pve2, .*: run "hostnamectl set-hostname pve2" and reboot/,
  );
  assert.match(faults('pve2.example.org'), /hostname is pve2.example.org, but the node name is pve2,/);
});

test('an address that is gone, and a name that stands for loopback, are named', async () => {
  const layout = nodeLayout({ RINGMASTER_ROOT: root, RINGMASTER_HOSTNAME: 'pve1' });
  const faults = async (...addresses: string[]): Promise<string> =>
    summaries({ confDiagnostics: (await machineFacts(layout, confOf(...addresses))).confDiagnostics }).join();
  assert.equal(await faults('127.0.0.1', '127.0.0.2'), '');
  assert.match(
    await faults('203.0.113.1', '203.0.113.2'),
    /^in corosync.conf, ring0_addr 203.0.113.1 is not assigned to any interface/,
  );
  assert.match(
    await faults('localhost', '203.0.113.2'),
    /ring0_addr localhost resolves to .* on this host.*: map the name/,
  );
});

test('each disk that takes no writes is named once', () => {
  const roomy: DiskFacts = { folder: '', device: 1, freeBytes: 1e9, freeFiles: null, isReadOnly: false };
  const disks: Record<string, DiskFacts> = {
    '/etc': roomy,
    '/var/log': { ...roomy, device: 2, freeBytes: 0 },
    '/var/lib': { ...roomy, device: 2, freeBytes: 0 },
    '/run': { ...roomy, device: 3, freeFiles: 0 },
    '/srv': { ...roomy, device: 4, isReadOnly: true },
  };
  assert.deepEqual(summaries({ disks: Object.entries(disks).map(([folder, disk]) => ({ ...disk, folder })) }), [
    'the disk that holds /var/log is full: free up disk space',
    'the disk that holds /run is full (no free inodes): delete files there',
    'the disk that holds /srv is read-only: check "dmesg" for the cause',
  ]);
});

test('a fault of the machine is a trouble of its own, and hides no other', () => {
  const disks = [{ folder: '/var', device: 1, freeBytes: 0, freeFiles: null, isReadOnly: false }];
  const facts = { ...FINE, disks, confDiagnostics: [{ rule: 'unresolvable', message: 'pve9 is unknown.' }] };
  const full = 'the disk that holds /var is full: free up disk space';
  assert.equal(healthProblemOf(nodeFindings(null, FINE)), null);
  assert.deepEqual(healthProblemOf(nodeFindings(null, facts)), {
    part: 'machine',
    reason: `${full}. Also, in corosync.conf, pve9 is unknown: add it to /etc/hosts`,
    sinceMs: null,
  });
  const outage = { ...fault('engine', 'address-lost', 'no address'), sinceMs: 4 };
  assert.deepEqual(healthProblemOf(nodeFindings(outage, facts)), {
    part: 'engine',
    reason: `no address. Also, ${full}`,
    sinceMs: 4,
  });
  const [first] = nodeFindings(null, facts);
  assert.deepEqual(
    [first?.id, first?.severity, first?.message, first?.remedy],
    ['disk-full', 'warning', 'The disk that holds /var is full.', { text: 'Free up disk space.' }],
  );
});
