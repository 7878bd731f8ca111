/** Tests how the files are kept that a host had before it joined a cluster without our agent. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  keepOwnFiles,
  nameOwnFiles,
  newMark,
  restoreOwnFiles,
} from '../../../electron/host/drivers/adopted/pacemaker/add-node.ts';

/** Runs these scripts in a folder that has a corosync.conf. Returns the texts of all files in it. */
function after(...scripts: readonly string[]): Record<string, string> {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-own-'));
  try {
    writeFileSync(join(folder, 'corosync.conf'), 'own');
    writeFileSync(join(folder, 'corosync.conf.before-join'), 'of an earlier join');
    for (const script of scripts) execFileSync('sh', ['-c', script], { cwd: folder });
    return Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const mark = newMark();
const joins = 'printf new > corosync.conf; printf key > authkey';
const untouched = { 'corosync.conf': 'own', 'corosync.conf.before-join': 'of an earlier join' };

test('are back after a join that failed', () => {
  assert.deepEqual(after(keepOwnFiles(mark), joins, restoreOwnFiles(mark)), untouched);
});
test('stay when the join failed before it changed anything', () => {
  assert.deepEqual(after(restoreOwnFiles(mark)), untouched);
});
test('lie beside the new ones after a join', () => {
  assert.deepEqual(after(keepOwnFiles(mark), joins, nameOwnFiles(mark)), {
    authkey: 'key',
    'corosync.conf': 'new',
    'corosync.conf.before-join': 'own',
  });
});
