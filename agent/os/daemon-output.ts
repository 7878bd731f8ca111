/** The output of a daemon goes to a log. A log that is full or fails must not end the daemon, nor keep it from starting. */
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeLayout } from './layout.ts';

/** Node ends a process whose write fails, unless somebody listens. Later writes are tried again, so the log goes on when there is room. */
export function ignoreWriteErrors(stream: NodeJS.WriteStream): void {
  stream.on('error', () => undefined);
}

export const supervisorLog = ({ log }: Pick<NodeLayout, 'log'>): string => join(log, 'supervisor.log');

/** Calls `start` with the output for a detached process: the supervisor's log, or nothing when that cannot be opened. */
export function withSupervisorLog<T>(layout: Pick<NodeLayout, 'log'>, start: (output: number | 'ignore') => T): T {
  let output: number;
  try {
    mkdirSync(layout.log, { recursive: true });
    output = openSync(supervisorLog(layout), 'a', 0o640);
  } catch {
    return start('ignore');
  }
  try {
    return start(output);
  } finally {
    closeSync(output);
  }
}
