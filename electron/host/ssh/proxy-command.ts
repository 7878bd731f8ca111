/** Runs a command whose input and output are the connection to an SSH server (ssh_config(5), ProxyCommand). */
import { Duplex } from 'node:stream';
import { withinOr } from '../../../agent/os/wait.ts';
import { startUserCommand } from '../user-command.ts';

export interface ProxyCommand {
  /** Closing the stream ends the command, and the end of the command closes the stream. */
  readonly stream: Duplex;
  /** Resolves to what the command has printed to its standard error. */
  lastWords(): Promise<string>;
}

const MAX_WORDS = 2000;
/** The last output may come after the end of the connection. */
const LAST_WORDS_WITHIN_MS = 200;

/** The user's shell runs the command, as with ssh(1). */
export function runProxyCommand(command: string): ProxyCommand {
  const line = process.platform === 'win32' ? command : `exec ${command}`;
  const { child, end } = startUserCommand(process.env['SHELL'] ?? '/bin/sh', line);
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr = (stderr + text).slice(-MAX_WORDS)));
  // @ts-expect-error Node accepts a pair of its own streams, but @types/node 26 declares only web streams.
  const stream = Duplex.from({ readable: child.stdout, writable: child.stdin });
  // ssh2 handles errors only while it uses the stream.
  stream.on('error', () => undefined);
  child.on('error', (error) => {
    stderr = error.message;
    stream.destroy();
  });
  const ended = new Promise((resolve) => child.once('close', resolve));
  void ended.then(() => stream.destroy());
  stream.on('close', end);
  return {
    stream,
    lastWords: async () => {
      await withinOr(ended, LAST_WORDS_WITHIN_MS, undefined);
      return stderr.trim();
    },
  };
}
