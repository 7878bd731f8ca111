/**
 * Has a child process write into the root of a stopped container (cli/guests/container-root.ts). set-up-root.ts makes hundreds of calls
 * of node:fs there, and each would block this process for good when the storage dies.
 */
import * as z from 'zod/mini';
import { ownCommand } from '../../os/program.ts';
import { ProgramError, runProgram, stderrOf } from '../../os/run-program.ts';

export const rootJob = z.object({
  /** `new`: the files come from a template. `own`: they are the owner's. `clone`: they only need a new identity. */
  job: z.enum(['new', 'own', 'clone']),
  root: z.string(),
  /** The guest's file. */
  text: z.string(),
  /** Public keys, and a password, for root. */
  keys: z.optional(z.nullable(z.string())),
  password: z.optional(z.nullable(z.string())),
});

const prepared = z.object({
  /** A sentence for each thing that is not as the settings say. */
  notes: z.array(z.string()),
  /** The container brings up its cards itself. */
  setsAddresses: z.boolean(),
  hasSystemd: z.optional(z.boolean()),
});
export type PreparedRoot = z.infer<typeof prepared>;

/** New host keys take a while on a busy node. */
const PREPARE_MS = 180_000;

export async function prepareRoot(job: z.infer<typeof rootJob>): Promise<PreparedRoot> {
  const [program = '', ...args] = ownCommand('container-root');
  try {
    return prepared.parse(
      JSON.parse(await runProgram(program, args, { input: JSON.stringify(job), timeoutMs: PREPARE_MS })),
    );
  } catch (error) {
    if (error instanceof ProgramError && error.kind === 'timeout')
      throw new Error(`the container file system did not respond within ${PREPARE_MS / 1000} s`, { cause: error });
    throw stderrOf(error) === '' ? error : new Error(stderrOf(error), { cause: error });
  }
}
