/**
 * Runs a program that the kernel kills when this process ends in any way: a program without its leader must not go on migrating a
 * guest.
 */
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { DISK_JOB_MS, failureOf, startProgram } from '../../os/run-program.ts';

export interface BoundProgram {
  readonly child: ChildProcessWithoutNullStreams;
  /** Resolves when it has succeeded. Rejects with the last line that it wrote to standard error. */
  readonly ended: Promise<void>;
}

export function boundProgram(program: string, args: readonly string[]): BoundProgram {
  // setpriv(1) asks the kernel for it (PR_SET_PDEATHSIG).
  const started = startProgram('setpriv', ['--pdeathsig', 'KILL', program, ...args], { timeoutMs: DISK_JOB_MS });
  const ended = started.ended.then((end) => {
    if (end.code !== 0) throw failureOf(program, end);
  });
  ended.catch(() => undefined);
  return { child: started.child, ended };
}
