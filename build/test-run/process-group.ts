/** Runs a program in a process group of its own, so that one that hangs can be ended together with all that it started. */
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { endProcessTree } from '../../agent/os/run-program.ts';

/** The delay between SIGTERM and SIGKILL, so that a test that has timed out can shut down its nodes. */
const CLEANUP_MS = 60_000;

export interface GroupOptions {
  readonly deadlineMs: number;
  /** It gets only the processor time that other programs leave. */
  readonly inBackground?: boolean;
  readonly env?: NodeJS.ProcessEnv;
}

export interface Ended {
  /** Null when a signal ended it, or it could not be started. */
  readonly status: number | null;
  readonly output: string;
  /** It was killed at its deadline. */
  readonly isLate: boolean;
}

export async function runInGroup([program = '', ...args]: readonly string[], options: GroupOptions): Promise<Ended> {
  const env = { ...process.env, ...options.env };
  // On Windows a detached process gets a console window of its own.
  const isWindows = process.platform === 'win32';
  const child = spawn(program, args, {
    detached: !isWindows,
    windowsHide: true,
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const { pid } = child;
  if (pid !== undefined && options.inBackground === true) lowerPriority(pid);
  const signal = (name: NodeJS.Signals): void => {
    if (pid === undefined) return;
    try {
      if (isWindows) endProcessTree(pid);
      else process.kill(-pid, name);
    } catch {
      // The group has ended.
      child.kill(name);
    }
  };
  // Ctrl-C does not reach another process group. SIGTERM lets a test file remove its nodes.
  const endWithUs = (): void => signal('SIGTERM');
  process.once('exit', endWithUs);
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => (output += text));
  let isLate = false;
  let clock = setTimeout(() => {
    isLate = true;
    // The nodes of a lab have their own process groups. After a SIGKILL they would stay, and slow down the rest of the run.
    signal('SIGTERM');
    clock = setTimeout(() => signal('SIGKILL'), CLEANUP_MS);
  }, options.deadlineMs);
  const status = await new Promise<number | null>((resolve) => {
    child.once('error', (error) => {
      output += `${error.message}\n`;
      resolve(null);
    });
    child.once('exit', (code) => {
      // Processes that were left behind may hold the pipes open: half a second is enough to read what is in them.
      const patience = setTimeout(() => resolve(code), 500);
      child.once('close', () => {
        clearTimeout(patience);
        resolve(code);
      });
    });
  });
  clearTimeout(clock);
  if (isLate) signal('SIGKILL');
  process.off('exit', endWithUs);
  return { status, output, isLate };
}

function lowerPriority(pid: number): void {
  const nice = constants.priority.PRIORITY_LOW;
  try {
    setPriority(pid, nice);
    // Linux heeds the nice value of a process only within its session ("The autogroup feature" in sched(7)).
    writeFileSync(`/proc/${pid}/autogroup`, String(nice));
  } catch {
    // The process has ended, or this system has no such groups.
  }
}
