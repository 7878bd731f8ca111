/** Tests the look for the files of a VirtualDomain. Each node is a folder, in which a real shell runs the scripts. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { runProgram } from '../../../agent/os/run-program.ts';
import { withMachineObstacles } from '../../../agent/core/pacemaker/machine-files.ts';

const primitive = (id: string, type: string, name: string, value: string): string =>
  `<primitive id="${id}" class="ocf" provider="heartbeat" type="${type}"><instance_attributes><nvpair name="${name}" value="${value}"/></instance_attributes></primitive>`;
const CIB = `<cib><configuration><resources>${primitive('vm1', 'VirtualDomain', 'config', '/NODE/vm1.xml')}
  ${primitive('files', 'Filesystem', 'directory', '/NODE/drbd')}</resources></configuration></cib>`;
const DOMAIN = `<domain><devices><disk><source file='/NODE/drbd/disk.raw'/></disk><disk><source file='/NODE/a.iso'/></disk>
  <disk><source file='/NODE/b.iso' startupPolicy='optional'/></disk><disk><source dev='/dev/vg/absent'/></disk></devices></domain>`;

async function obstacleWith(...files: string[]): Promise<string | undefined> {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-nodes-'));
  try {
    for (const file of files.map((one) => join(root, one))) {
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, DOMAIN);
    }
    const run = async (node: string, script: string): Promise<string> =>
      script.includes('cibadmin') ? CIB : runProgram('sh', ['-c', script.replaceAll('/NODE', join(root, node))]);
    const move = { resource: 'vm1', when: 'begin', kind: 'moves', node: 'a', to: 'b', isMachine: true } as const;
    return (await withMachineObstacles([move], ['a', 'b'], run))[0]?.obstacle;
  } finally {
    rmSync(root, { recursive: true });
  }
}

test('a machine needs its definition and its files on the target, unless Pacemaker mounts them there', async () => {
  assert.equal(await obstacleWith('b/vm1.xml', 'b/a.iso', 'a/drbd/disk.raw'), undefined);
  assert.equal(await obstacleWith('a/vm1.xml'), 'b does not have the VM definition /NODE/vm1.xml.');
  assert.equal(await obstacleWith('b/vm1.xml', 'a/a.iso', 'a/drbd/disk.raw'), 'b does not have /NODE/a.iso.');
  assert.equal(await obstacleWith('b/vm1.xml', 'b/a.iso'), 'b does not have /NODE/drbd/disk.raw.');
});
