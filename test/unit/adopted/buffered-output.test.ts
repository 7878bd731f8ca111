/** Tests that a command such as pcs keeps running on the host after the app's SSH connection is lost. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { withBufferedOutput } from '../../../electron/host/drivers/adopted/membership/procedure.ts';

test('a command keeps its input, both outputs and its exit code', () => {
  const script = withBufferedOutput(`read -r word # it's the input\necho "$word"; echo failed >&2; exit 3`);
  const { status, stdout } = spawnSync('sh', ['-c', script], { input: 'started\n', encoding: 'utf8' });
  assert.deepEqual([status, stdout], [3, 'started\nfailed\n']);
});

test('a command that prints its progress finishes after its output is closed', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-output-'));
  t.after(() => rmSync(folder, { recursive: true }));
  async function finishes(script: string): Promise<boolean> {
    const shell = spawn('sh', ['-c', script], { cwd: folder, stdio: ['pipe', 'pipe', 'ignore'] });
    await once(shell.stdout.destroy(), 'close');
    shell.stdin.end('\n');
    await once(shell, 'exit');
    return existsSync(join(folder, 'done'));
  }
  const command = 'read -r _ && echo progress && touch done';
  assert.equal(await finishes(command), false);
  assert.equal(await finishes(withBufferedOutput(command)), true);
});
