/** SIGKILL for `ringmaster` or `pvecm` leaves none of its processes. */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { project } from '../../../build/project.ts';
import { User } from '../../run-ringmaster.ts';

let user: User;
beforeEach(() => void (user = new User()));
afterEach(() => user.remove());

/** The command lines of the processes that have the home directory of this test. */
function listProcesses(): string[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      const isOwn = readFileSync(`/proc/${pid}/environ`, 'utf8').includes(`HOME=${user.home}\0`);
      return isOwn && /^\d+$/.test(pid) ? readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ') : [];
    } catch {
      return [];
    }
  });
}

async function killWhen(child: ChildProcess, isReady: () => boolean): Promise<void> {
  const wasReady = await until(isReady, 120_000, 100);
  child.kill('SIGKILL');
  assert.ok(wasReady, listProcesses().join('\n'));
  assert.ok(await until(() => listProcesses().length === 0, 15_000, 100), listProcesses().join('\n'));
}

const hasStarted = (): boolean => existsSync(join(user.home, 'started'));
/** It reads no input, and ignores the signals that ask it to end. */
const STUBBORN = `sh -c 'trap "" HUP TERM; sleep 100 & touch started; wait'`;

/** The input does not fit into the pipe, so the write ends only when the command reads it. */
async function killWhileReading(child: ChildProcessWithoutNullStreams): Promise<void> {
  let isReading = false;
  child.stdin.write('\n'.repeat(600_000), (error) => (isReading = !error));
  await killWhen(child, () => isReading && listProcesses().length === 1);
}

test('a command that waits for its input', () => killWhileReading(user.start('check', '-').child));

test('pvecm', () => {
  const args = [join(project, 'build', 'pvecm.cjs'), 'conf', 'check', '-'];
  return killWhileReading(spawn(process.execPath, args, { env: user.env }));
});

test('a ProxyCommand', () => {
  user.write('.ssh/config', `Host barn\n  ProxyCommand ${STUBBORN}\n`);
  return killWhen(user.start('check', 'barn').child, hasStarted);
});

test('the command of a notification', () =>
  killWhen(user.start('watch', '127.0.0.1:1', '--alert-after', '1', '--exec', STUBBORN).child, hasStarted));
