/** Tests the priority of a service against other services (agent/os/session-priority.ts). */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

const mayRaise = spawnSync('nice', ['-n', '-15', 'nice'], { encoding: 'utf8' }).stdout.trim() === '-15';
const skip = mayRaise && existsSync('/proc/self/autogroup') ? false : 'this needs root, and groups of sessions';

test('a service with a nice value gives it to its session, and leaves a session that it shares alone', { skip }, () => {
  const module = join(import.meta.dirname, '../../../agent/os/session-priority.ts');
  const code = `import(${JSON.stringify(module)}).then((it) => {
    it.prioritizeSession();
    process.stdout.write(require('node:fs').readFileSync('/proc/self/autogroup'));
  })`;
  const niceOfSession = (...start: string[]): string => {
    const [program = '', ...args] = [...start, 'nice', '-n', '-15', process.execPath, '-e', code];
    return /nice (-?\d+)/.exec(spawnSync(program, args, { encoding: 'utf8' }).stdout)?.[1] ?? '';
  };
  assert.equal(niceOfSession('setsid', '--wait'), '-15');
  assert.equal(niceOfSession('setsid', '--wait', 'sh', '-c', '"$@"; true', 'sh'), '0');
});
