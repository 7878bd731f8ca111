/** The shell functions that install and restore the authkey of a trial, in a temporary directory. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { AUTHKEY_SHELL, NODE_SHELL } from '../../../electron/host/node-scripts/scripts.ts';

const KEY = randomBytes(256);
const LIST = "find etc ! -type d -printf '%p %y %m %s %l\\n'";

function openNode(context: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-authkey-'));
  context.after(() => rmSync(root, { recursive: true }));
  for (const folder of ['etc', 'trial']) mkdirSync(join(root, folder));
  function run(script: string, input = `authkey ${KEY.toString('base64')}\n`): string {
    const whole = `${NODE_SHELL}${AUTHKEY_SHELL}\nauthkey=etc/authkey\n${script}`;
    const { status, stderr, stdout } = spawnSync('sh', ['-c', whole], { cwd: root, encoding: 'utf8', input });
    assert.equal(status, 0, stderr);
    return stdout;
  }
  return { run, readKey: () => readFileSync(join(root, 'etc/authkey')) };
}

test('a rollback restores a missing key, a short one and a link, and may be repeated', (context) => {
  for (const prepare of [':', 'echo short > $authkey; chmod 640 $authkey', 'ln -s ../gone $authkey']) {
    const { readKey, run } = openNode(context);
    const before = run(`${prepare}; ${LIST}`);
    assert.equal(run(`install_key trial && ${LIST}`), 'etc/authkey f 400 256 \n');
    assert.deepEqual(readKey(), KEY);
    assert.equal(run(`restore_key trial && restore_key trial && ${LIST}`), before);
  }
});

test('a rollback leaves a key alone that is not the one of the trial', (context) => {
  const { readKey, run } = openNode(context);
  run('echo old > $authkey; restore_key trial');
  assert.equal(readKey().toString(), 'old\n');
  run('install_key trial; rm -f $authkey; echo copied > $authkey; restore_key trial');
  assert.equal(readKey().toString(), 'copied\n');
});

test('a key that arrives incomplete is not installed', (context) => {
  const { run } = openNode(context);
  assert.equal(run(`! install_key trial && ${LIST}`, `authkey ${KEY.toString('base64').slice(0, 200)}`), '');
});

test('a directory is neither a key nor a missing one', (context) => {
  assert.match(
    openNode(context).run('print_key etc; print_key none; echo short > key; print_key key'),
    /^missing 0\n[0-9a-f]{64} 6\n$/,
  );
});
