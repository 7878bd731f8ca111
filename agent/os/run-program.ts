/** Runs other programs, each with a time limit. Secrets go through standard input: everybody sees the arguments of a process. */
import { spawn, spawnSync, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { Cancelled } from '../core/procedure.ts';
import { patientTimer } from './wait.ts';

/** The agent may have been started with a short PATH, and that of an ordinary account lacks the sbin folders. */
export const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

const USUAL_MS = 60_000;
/** For work that grows with a disk: 10 TB take five days at 25 MB/s. */
export const DISK_JOB_MS = 14 * 24 * 3_600_000;
/** How long a program has between SIGTERM and SIGKILL. */
const GRACE_MS = 2_000;
const MAX_STDOUT_BYTES = 256 * 1024 * 1024;
const MAX_STDERR_LENGTH = 1024 * 1024;

export interface ProgramOptions {
  /** A minute unless it is given. */
  readonly timeoutMs?: number;
  /** Ends the program. The caller gets `Cancelled`. */
  readonly signal?: AbortSignal;
  readonly input?: string | undefined;
  readonly cwd?: string | undefined;
  /** Added to the environment. */
  readonly env?: Readonly<Record<string, string>>;
  /** Keeps the PATH and the language of this process. Otherwise the program is the system's, and speaks English. */
  readonly inheritsEnv?: boolean;
  /** Gives it a process group of its own, which Ctrl-C at a terminal does not reach. */
  readonly detached?: boolean;
}

export interface Ran {
  /** Null when the program did not start, or a signal ended it. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

type FailureKind = 'missing' | 'not-started' | 'timeout' | 'failed';

export class ProgramError extends Error implements Ran {
  readonly kind: FailureKind;
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;

  constructor(message: string, kind: FailureKind, { code = null, stderr = '', stdout = '' }: Partial<Ran> = {}) {
    super(message);
    this.kind = kind;
    this.code = code;
    this.stdout = stdout;
    this.stderr = stderr;
  }
}

/** The error of a program that has failed. Its message has the program's last line. */
export function failureOf(program: string, ran: Partial<Ran>): ProgramError {
  const { code = null, stderr = '', stdout = '' } = ran;
  const said = stderr.trim() || (code === null ? '' : stdout.trim());
  const last = said.slice(said.lastIndexOf('\n') + 1).replace(/^error: /, '');
  return new ProgramError(`${program}: ${last || `it exited with ${code ?? 'a signal'}`}`, 'failed', ran);
}

/** Returns the standard error of a failed program; empty for any other error. */
export const stderrOf = (error: unknown): string => (error instanceof ProgramError ? error.stderr.trim() : '');

const tooLate = (program: string, timeoutMs: number, ran: Partial<Ran>): ProgramError =>
  new ProgramError(`${program} timed out after ${timeoutMs / 1000} s`, 'timeout', ran);

const notStarted = (program: string, { code, message }: NodeJS.ErrnoException): ProgramError =>
  code === 'ENOENT'
    ? new ProgramError(`${program} ${program.includes('/') ? 'does not exist' : 'is not installed'}`, 'missing')
    : new ProgramError(`${program} could not be started: ${code ?? message}`, 'not-started');

const environment = ({ env, inheritsEnv = false }: ProgramOptions): NodeJS.ProcessEnv => ({
  ...process.env,
  ...(!inheritsEnv && { PATH: SYSTEM_PATH, LC_ALL: 'C.UTF-8' }),
  ...env,
});

export interface Started {
  readonly child: ChildProcessWithoutNullStreams;
  /** Resolves with any exit code. Rejects when the program cannot start, does not end in time, or is cancelled. */
  readonly ended: Promise<Omit<Ran, 'stdout'>>;
}

/** Starts a program whose standard input and output the caller serves. */
export function startProgram(program: string, args: readonly string[], options: ProgramOptions = {}): Started {
  const { cwd, detached = false, input, signal, timeoutMs = USUAL_MS } = options;
  const child = spawn(program, args, { cwd, detached, env: environment(options), windowsHide: true });
  const { promise: ended, reject, resolve } = Promise.withResolvers<Omit<Ran, 'stdout'>>();
  let stderr = '';

  const stop = (why: () => Error): void => {
    unwatch();
    child.off('close', onClose);
    const giveUp = (): void => {
      clearTimeout(grace);
      child.kill('SIGKILL');
      // Even SIGKILL does not end a program that waits for a hanging mount, so nobody waits for it.
      child.unref();
      child.stderr?.destroy();
      reject(why());
    };
    const grace = setTimeout(giveUp, GRACE_MS);
    if (child.pid !== undefined && child.kill('SIGTERM')) child.once('exit', giveUp);
    else giveUp();
  };
  const cancel = (): void => stop(() => new Cancelled());
  const limit = patientTimer(() => stop(() => tooLate(program, timeoutMs, { stderr })), timeoutMs).unref();
  const unwatch = (): void => {
    clearInterval(limit);
    signal?.removeEventListener('abort', cancel);
  };
  const onClose = (code: number | null): void => {
    unwatch();
    resolve({ code, stderr });
  };

  child.once('close', onClose).on('error', (error) => {
    // Node also reports here that a signal could not be sent.
    if (child.pid !== undefined) return;
    unwatch();
    reject(notStarted(program, error));
  });
  // A child has no streams when this process is out of file descriptors.
  child.stderr?.setEncoding('utf8').on('data', (text: string) => (stderr = (stderr + text).slice(-MAX_STDERR_LENGTH)));
  // The program may end before it has read everything: its exit code says why.
  child.stdin?.on('error', () => undefined);
  if (input !== undefined) child.stdin?.end(input);
  if (signal?.aborted === true) cancel();
  else signal?.addEventListener('abort', cancel);
  // The caller may look at it only after it has served the streams.
  ended.catch(() => undefined);
  return { child, ended };
}

/** Reads all that a started program prints, until it ends. */
export async function outputOf({ child, ended }: Started): Promise<Omit<Ran, 'stdout'> & { readonly bytes: Buffer }> {
  const chunks: Buffer[] = [];
  let size = 0;
  child.stdout?.on('data', (chunk: Buffer) => {
    size += chunk.length;
    if (size <= MAX_STDOUT_BYTES) chunks.push(chunk);
  });
  try {
    const end = await ended;
    if (size > MAX_STDOUT_BYTES) throw new ProgramError(`the output of ${child.spawnfile} is too large`, 'failed', end);
    return { ...end, bytes: Buffer.concat(chunks) };
  } catch (error) {
    // A child of the program may keep the pipe open.
    child.stdout?.destroy();
    if (!(error instanceof ProgramError)) throw error;
    throw Object.assign(error, { stdout: Buffer.concat(chunks).toString('utf8') });
  }
}

/** Resolves with any exit code. Rejects when the program cannot start, does not end in time, or is cancelled. */
export async function tryProgram(program: string, args: readonly string[], options: ProgramOptions = {}): Promise<Ran> {
  const { bytes, code, stderr } = await outputOf(
    startProgram(program, args, { ...options, input: options.input ?? '' }),
  );
  return { code, stdout: bytes.toString('utf8'), stderr };
}

/** Resolves to what the program prints. Rejects unless its exit code is 0. */
export async function runProgram(
  program: string,
  args: readonly string[],
  options: ProgramOptions = {},
): Promise<string> {
  const ran = await tryProgram(program, args, options);
  if (ran.code !== 0) throw failureOf(program, ran);
  return ran.stdout;
}

/** Like `runProgram`, but the whole process waits. In pmxcfs, a program that touches /etc/pve would wait for pmxcfs in turn. */
export function runProgramSync(
  program: string,
  args: readonly string[],
  options: Omit<ProgramOptions, 'signal' | 'detached'> = {},
): string {
  const { cwd, input, timeoutMs = USUAL_MS } = options;
  const { error, status, stderr, stdout } = spawnSync(program, args, {
    cwd,
    input,
    env: environment(options),
    encoding: 'utf8',
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
    maxBuffer: MAX_STDOUT_BYTES,
    windowsHide: true,
  });
  const fault: NodeJS.ErrnoException | undefined = error;
  if (fault?.code === 'ETIMEDOUT') throw tooLate(program, timeoutMs, { stdout, stderr });
  if (fault !== undefined && fault.code !== 'EPIPE') throw notStarted(program, fault);
  if (status !== 0) throw failureOf(program, { code: status, stdout, stderr });
  return stdout;
}

/** For Windows, which has no process groups: ends a process and all that it has started. */
export function endProcessTree(pid: number): void {
  spawnSync('taskkill', ['/pid', String(pid), '/t', '/f'], { stdio: 'ignore', timeout: USUAL_MS, windowsHide: true });
}
