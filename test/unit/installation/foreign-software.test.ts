/** How a host that belongs to Proxmox VE is recognised. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, test } from 'node:test';
import { APPLICATION_ID, databaseOwner } from '../../../agent/os/database-mark.ts';
import {
  foreignSoftware,
  readSigns,
  refusal,
  SIGNS_SCRIPT,
  type HostSigns,
} from '../../../agent/os/foreign-software.ts';
import { whyNotRemove } from '../../../electron/host/agent/bootstrap.ts';

const FREE: HostSigns = { packages: [], files: [], process: null, database: false, mount: null };

/** The first page of a database with these tables. */
function page(tables: readonly string[], applicationId = 0): Uint8Array {
  const bytes = new Uint8Array(4096);
  bytes.set(Buffer.from('SQLite format 3\0'));
  new DataView(bytes.buffer).setUint32(68, applicationId);
  bytes.set(Buffer.from(tables.map((name) => `CREATE TABLE ${name} (inode INTEGER)`).join('')), 3000);
  return bytes;
}
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

describe('a host of Proxmox VE', () => {
  for (const [sign, words] of [
    [{ packages: ['pve-cluster 9.1.6'] }, 'the package pve-cluster 9.1.6 is installed'],
    [{ files: ['/usr/bin/pmxcfs'] }, '/usr/bin/pmxcfs exists'],
    [{ process: 812 }, 'its pmxcfs is running (process 812)'],
    [{ database: true }, '/var/lib/pve-cluster/config.db is not a Ringmaster database'],
    [{ mount: '/dev/fuse' }, 'another file system (/dev/fuse) is mounted at /etc/pve'],
  ] as const)
    test(`is recognised by one sign: ${words}`, () => {
      const found = foreignSoftware({ ...FREE, ...sign });
      assert.deepEqual(found?.found, [words]);
      assert.ok(refusal(found).includes(words));
    });

  test('is not recognised without a sign', () => assert.equal(foreignSoftware(FREE), null));

  test('that was removed has left data, and the message says what to do with it', () => {
    const found = foreignSoftware({ ...FREE, database: true, files: ['/var/lib/pve-cluster/.pmxcfs.lockfile'] });
    assert.ok(found);
    assert.match(refusal(found), /no longer used here, move \/var\/lib\/pve-cluster elsewhere/);
  });
});

describe('the signs', () => {
  test('are parsed from the output of the script', () => {
    const said = [
      'package pve-cluster 9.1.6 install ok installed',
      'file /usr/bin/pmxcfs',
      'process 812',
      'mount /dev/fuse /etc/pve fuse rw,nosuid 0 0',
      `database ${hex(page(['tree']))}`,
      'end of signs',
    ];
    assert.deepEqual(readSigns(said.join('\n')), {
      packages: ['pve-cluster 9.1.6'],
      files: ['/usr/bin/pmxcfs'],
      process: 812,
      database: true,
      mount: '/dev/fuse',
    });
  });

  test('the mount and the database of this agent are no signs', () => {
    const said = `mount ringmaster /etc/pve fuse rw 0 0\ndatabase ${hex(page(['entry', 'state']))}\nend of signs\n`;
    assert.deepEqual(readSigns(said), FREE);
  });

  test('incomplete output gives no result', () => assert.equal(readSigns('file /usr/bin/pmxcfs\n'), null));

  test('a lab node with its own root directory is never recognised', () => {
    const env = { ...process.env, RINGMASTER_ROOT: '/nowhere' };
    assert.deepEqual(readSigns(spawnSync('sh', ['-c', SIGNS_SCRIPT], { encoding: 'utf8', env }).stdout), FREE);
  });
});

describe('a database', () => {
  for (const [what, bytes, owner] of [
    ['with our mark is ours', page([], APPLICATION_ID), 'ours'],
    ['with our tables, from before the mark, is ours', page(['entry', 'state']), 'ours'],
    ['of Proxmox VE is not', page(['tree']), 'other'],
    ['of Proxmox VE into which an earlier agent wrote is not', page(['tree', 'entry', 'state']), 'other'],
    ['that is none is nobody’s', new Uint8Array(4096), 'no-database'],
  ] as const)
    test(what, () => assert.equal(databaseOwner(bytes), owner));
});

test('an agent of another version is not told to remove itself from a host of Proxmox VE: it could unmount /etc/pve', () => {
  const foreign = foreignSoftware({ ...FREE, files: ['/usr/bin/pmxcfs'] });
  assert.match(whyNotRemove({ foreign, version: '0.1.0-old' }, '0.1.0-new') ?? '', /Remove the agent manually/);
  assert.equal(whyNotRemove({ foreign, version: '0.1.0-new' }, '0.1.0-new'), null);
  assert.equal(whyNotRemove({ foreign: null, version: '0.1.0-old' }, '0.1.0-new'), null);
  assert.match(whyNotRemove({ foreign: null, version: '0.5.0-a' }, '0.6.0-b') ?? '', /is older than this version/);
});
