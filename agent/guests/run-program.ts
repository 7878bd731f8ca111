/** Runs the programs of other packages: virsh, qemu-img, lxc and the like. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { Cancelled } from '../procedure.ts';
import { SYSTEM_PATH } from '../this-node/packages/node-packages.ts';

const run = promisify(execFile);

const USUAL_MS = 60_000;
const MOST_OUTPUT = 16 * 1024 * 1024;

export interface ProgramLimits {
  /** 0 sets no time limit. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** Added to the environment. */
  readonly env?: Readonly<Record<string, string>>;
}

/** Resolves to what it prints. Rejects with the last line that it wrote to standard error. */
export async function runProgram(
  program: string,
  args: readonly string[],
  { env: added = {}, signal, timeoutMs = USUAL_MS }: ProgramLimits = {},
): Promise<string> {
  const env = { ...process.env, PATH: SYSTEM_PATH, LC_ALL: 'C.UTF-8', ...added };
  try {
    const { stdout } = await run(program, [...args], { env, signal, timeout: timeoutMs, maxBuffer: MOST_OUTPUT });
    return stdout;
  } catch (error) {
    if (signal?.aborted === true) throw new Cancelled();
    const { killed = false, message, stderr = '' } = error as Error & { killed?: boolean; stderr?: string };
    if (killed) throw new Error(`${program} did not end within ${timeoutMs / 1000} s`, { cause: error });
    const said =
      stderr
        .trim()
        .split('\n')
        .at(-1)
        ?.replace(/^error: /, '') ?? '';
    throw new Error(said === '' ? message : `${program}: ${said}`, { cause: error });
  }
}
