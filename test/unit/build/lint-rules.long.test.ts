/** The rule of lint that keeps the names of storage kinds out of decisions must itself be able to fail. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ESLint } from 'eslint';
import { project } from '../../../build/project.ts';

const eslint = new ESLint({ cwd: project });

async function isRefused(code: string, filePath = 'agent/guests/migration/new.ts'): Promise<boolean> {
  const [result] = await eslint.lintText(code, { filePath });
  assert.equal(result?.fatalErrorCount, 0, code);
  return result.messages.some(({ ruleId }) => ruleId === 'local/no-storage-kind');
}

test('no decision names a kind of storage', async () => {
  const decisions = [
    "type === 'dir'",
    "'nfs' !== type",
    "switch (type) { case 'zfspool': }",
    "['dir', 'nfs'].includes(type)",
    '/^(zfspool|btrfs)$/.test(type)',
    '/^nfs$/.test(type)',
  ];
  for (const code of decisions) assert.ok(await isRefused(code), code);
  assert.ok(await isRefused("type === 'lvm'", 'electron/host/drivers/proxmox/new.ts'));
});

test('a value, and the arguments of a program, may', async () => {
  for (const code of ["add({ type: 'dir' })", "run('mount', ['-t', 'nfs'])", '/^dirty$/.test(word)'])
    assert.equal(await isRefused(code), false, code);
});
