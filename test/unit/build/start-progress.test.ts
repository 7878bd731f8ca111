/** The lines of `npm start` while it works. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';

test('it says what it does while its main thread is blocked', async () => {
  const program = `
    import { readSync } from 'node:fs';
    import { StartProgress } from '${import.meta.resolve('../../../build/start-progress.ts')}';
    const { during, say } = new StartProgress(20);
    say('It begins.');
    await during('loading', () => during('building', async () => readSync(0, Buffer.alloc(1))));`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], { stdio: ['pipe', 'pipe', 'inherit'] });
  let printed = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    printed += text;
    if (printed.split('and building').length > 2) child.stdin.end();
  });
  assert.deepEqual(await once(child, 'close'), [0, null]);
  assert.match(printed, /^ +\d+\.\d s {2}It begins\.$/m);
  assert.match(printed, /^( +\d+\.\d s {2}Still loading, and building \.\.\.\n){2}/m);
});
