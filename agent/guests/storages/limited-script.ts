/**
 * Touches a storage in a child process with a time limit. A call of node:fs on a mount whose server is dead never returns: it blocks
 * a thread of this process, and then also its exit.
 */
import { failureOf, ProgramError, tryProgram } from '../../os/run-program.ts';

export const ANSWERS_WITHIN_MS = 5_000;

/** The command line of a POSIX script. timeout(1) kills the script's whole process group. */
export const limited = (script: string, args: readonly string[], ms: number): string[] => [
  'timeout',
  '-s',
  'KILL',
  String(ms / 1000),
  'sh',
  '-c',
  script,
  'sh',
  ...args,
];

export const onStorage = (id: string, script: string, args: readonly string[], ms: number): Promise<string> =>
  runLimited(`the storage ${id}`, script, args, ms);

/** Resolves to what the script prints. Rejects with a sentence about `what`. */
export async function runLimited(
  what: string,
  script: string,
  args: readonly string[],
  ms: number,
  input = '',
): Promise<string> {
  const [program = '', ...rest] = limited(script, args, ms);
  const ran = await tryProgram(program, rest, { input, timeoutMs: ms + 1_000 }).catch((error: unknown) => {
    if (error instanceof ProgramError && error.kind === 'timeout') return null;
    throw error;
  });
  if (ran === null || ran.code === null) throw new Error(noAnswer(what, ms));
  if (ran.code !== 0) throw failureOf(`${what} cannot be used`, ran);
  return ran.stdout;
}

const noAnswer = (what: string, ms: number): string => `${what} did not respond within ${ms / 1000} s`;
export const silent = (id: string, ms: number): string => noAnswer(`the storage ${id}`, ms);

export interface Space {
  readonly total: number;
  readonly used: number;
  /** Without the blocks that the file system reserves for root. */
  readonly free: number;
}

/** The folder of a storage is made with its first file; until then the folder above it answers. */
const SPACE = `at=$1
until said=$(stat -f -c '%S %b %f %a' -- "$at" 2>&1); do
  case $said in *'No such file'*) at=$(dirname "$at") ;; *) echo "$said" >&2; exit 1 ;; esac
done
echo "$said"`;

/** In bytes. NFS answers this from no cache, so it also shows whether the server is alive. */
export const spaceOf = (id: string, path: string, ms = ANSWERS_WITHIN_MS): Promise<Space> =>
  spaceAt(path, ms, `the storage ${id}`);

export async function spaceAt(path: string, ms: number, what = path): Promise<Space> {
  const [size = 0, blocks = 0, unused = 0, free = 0] = (await runLimited(what, SPACE, [path], ms))
    .split(' ')
    .map(Number);
  return { total: blocks * size, used: (blocks - unused) * size, free: free * size };
}
