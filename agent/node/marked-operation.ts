/** Reads the mark that an operation of an app has put on this node. */
import { existsSync } from 'node:fs';
import type { OperationMark } from '../core/health/observation/operation-mark.ts';
import { MARK_DIRECTORY, PRINT_MARK, readOperationMark } from '../core/read-host/observation/read-operation-mark.ts';
import { runProgram } from '../os/run-program.ts';

/** Resolves to null without a mark, and for one that cannot be read. */
export async function readMarkedOperation(): Promise<OperationMark | null> {
  if (!existsSync(MARK_DIRECTORY)) return null;
  return runProgram('sh', ['-c', PRINT_MARK])
    .then(readOperationMark)
    .catch(() => null);
}
