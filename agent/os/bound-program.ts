/**
 * Runs a program that the kernel kills when this process ends in any way: a program without its leader must not go on, for instance
 * with the migration of a guest.
 */
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { DISK_JOB_MS, failureOf, startProgram, type ProgramOptions, type Started } from './run-program.ts';

export interface BoundProgram {
  readonly child: ChildProcessWithoutNullStreams;
  /** Resolves when it has succeeded. Rejects with the last line that it wrote to standard error. */
  readonly ended: Promise<void>;
}

/** setpriv(1) asks the kernel for it (PR_SET_PDEATHSIG). */
export const startBound = (program: string, args: readonly string[], options: ProgramOptions): Started =>
  startProgram('setpriv', ['--pdeathsig', 'KILL', program, ...args], options);

export function mustSucceed(program: string, started: Started): BoundProgram {
  const ended = started.ended.then((end) => {
    if (end.code !== 0) throw failureOf(program, end);
  });
  ended.catch(() => undefined);
  return { child: started.child, ended };
}

export const boundProgram = (program: string, args: readonly string[]): BoundProgram =>
  mustSucceed(program, startBound(program, args, { timeoutMs: DISK_JOB_MS }));
