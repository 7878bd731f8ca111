/**
 * Starts lxcfs, which shows a container its own memory and processors in /proc. Debian's package has the hook with which lxc
 * mounts its files into each container that starts.
 */
import { existsSync } from 'node:fs';
import { runProgram } from '../../os/run-program.ts';
import { systemctl } from '../../os/services.ts';
import { until } from '../../os/wait.ts';
import { messageOf } from '../../core/result.ts';
import { isMounted } from '../storages/mounts.ts';
import { withProcessLock } from '../gate/process-lock.ts';

const PROGRAM = '/usr/bin/lxcfs';
const FOLDER = '/var/lib/lxcfs';
const START_MS = 10_000;

export const hasLxcfs = (): boolean => existsSync(PROGRAM);

const answers = (): boolean => existsSync(`${FOLDER}/proc/meminfo`);

/** Resolves to null when it runs, and else to a sentence: a container starts without it too. */
export async function ensureLxcfs(): Promise<string | null> {
  const effect = "the container sees the node's memory and CPUs instead of its own limits";
  if (!hasLxcfs()) return `${effect}: run "apt-get install lxcfs"`;
  try {
    await withProcessLock('lxcfs', 'lxcfs', async () => answers() || start());
    return null;
  } catch (error) {
    return `${effect}: ${messageOf(error)}`;
  }
}

async function start(): Promise<void> {
  // A daemon that has died leaves its mount behind.
  if (isMounted(FOLDER)) await runProgram('umount', ['--lazy', FOLDER]);
  await runProgram('mkdir', ['-p', FOLDER]);
  if (!existsSync('/run/systemd/system'))
    await runProgram('sh', ['-c', 'setsid --fork "$@" < /dev/null > /dev/null 2>&1', 'sh', PROGRAM, FOLDER], {
      cwd: '/',
    });
  else {
    await systemctl('start', 'lxcfs.service');
    // Debian's unit does not start on a node that is itself a container.
    if ((await systemctl('show', '--value', '--property=ConditionResult', 'lxcfs.service')).trim() === 'no')
      await runProgram('systemd-run', ['--collect', '--unit=ringmaster-lxcfs', PROGRAM, FOLDER]);
  }
  if (!(await until(answers, START_MS, 50))) throw new Error('lxcfs failed to start');
}
