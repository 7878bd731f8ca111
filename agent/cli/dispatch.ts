/** Runs the command that the command line names, and ends the process with its exit code. */
import { type NodeLayout, nodeLayout } from '../os/layout.ts';
import { shownVersion } from '../os/program.ts';
import { messageOf } from '../core/result.ts';
import { complain } from './terminal.ts';
import { ignoreWriteErrors } from '../os/daemon-output.ts';

interface Command {
  /** Runs the command and resolves to its exit code. */
  run(args: string[], layout: NodeLayout): Promise<number>;
}

export type Commands = Readonly<Record<string, (args: string[]) => Promise<Command>>>;

/** Their standard output is a log. For the others it is the answer, and its loss is a failure. */
const LOGGING = new Set(['pmxcfs', 'engine', 'supervise', 'prepare', 'guests', 'install']);

export async function dispatch(commands: Commands): Promise<void> {
  const [name = '', ...args] = process.argv.slice(2);
  const load = Object.hasOwn(commands, name) ? commands[name] : undefined;
  // It counts only when it stands alone, because it may also be the value of an option, or a part of a guest's command.
  const rest = load === undefined ? [name, ...args] : args;
  if (rest.length === 1 && /^(--?version|-V)$/.test(rest[0] ?? '')) {
    process.stdout.write(`${load === undefined ? 'ringmaster-agent' : name} (Ringmaster) ${shownVersion()}\n`);
    return;
  }
  if (load === undefined) {
    process.stderr.write(`usage: ringmaster-agent ${Object.keys(commands).join('|')} [arguments]\n`);
    process.exitCode = 2;
    return;
  }
  ignoreWriteErrors(process.stderr);
  if (LOGGING.has(name)) ignoreWriteErrors(process.stdout);
  try {
    const command = await load(args);
    const code = await command.run(args, nodeLayout());
    // Exit although a command may have left a socket open.
    process.stdout.write('', () => process.exit(code));
  } catch (error) {
    complain(`${name}: ${messageOf(error)}\n`);
    if (process.env['RINGMASTER_TRACE'] !== undefined && error instanceof Error) {
      process.stderr.write(`${error.stack ?? ''}\n`);
    }
    process.exit(1);
  }
}
