/** Runs the commands of a lab, such as ip, nft and cp. Its errors name the whole command, for developers. */
import {
  ProgramError,
  SYSTEM_PATH,
  tryProgram,
  type ProgramOptions,
  type Ran as Ended,
} from '../../agent/os/run-program.ts';

/** The longest command installs a Debian. */
const COMMAND_MS = 2 * 3_600_000;

export type Ran = Ended & { readonly code: number };

/** Resolves with any exit code; it is 1 after a signal. */
export async function run(command: string, args: readonly string[], options: ProgramOptions = {}): Promise<Ran> {
  const env = { PATH: `${process.env['PATH'] ?? ''}:${SYSTEM_PATH}` };
  const ran = await tryProgram(command, args, { timeoutMs: COMMAND_MS, env, ...options });
  return { ...ran, code: ran.code ?? 1 };
}

/** Runs a command, and rejects with its output when it fails. */
export async function must(command: string, args: readonly string[], options: ProgramOptions = {}): Promise<string> {
  const ran = await run(command, args, options);
  if (ran.code === 0) return ran.stdout;
  const said = `${ran.stderr}\n${ran.stdout}`.trim().split('\n').slice(0, 3).join(' ');
  throw new ProgramError(`"${command} ${args.join(' ')}" failed: ${said || `exit code ${ran.code}`}`, 'failed', ran);
}
