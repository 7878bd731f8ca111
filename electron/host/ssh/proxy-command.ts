/** Runs a command whose input and output are the connection to an SSH server (ssh_config(5), ProxyCommand). */
import { spawn } from 'node:child_process';
import { Duplex } from 'node:stream';
import { endProcessTree } from '../../../agent/os/run-program.ts';
import { withinOr } from '../../../agent/os/wait.ts';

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
// shellcheck allow unquoted command: It is the user's own ProxyCommand.
export function runProxyCommand(command: string): ProxyCommand {
  const isWindows = process.platform === 'win32';
  const child = spawn(isWindows ? command : `exec ${command}`, {
    shell: isWindows ? true : (process.env['SHELL'] ?? '/bin/sh'),
    // A process group of its own, so that all parts of a pipeline end together.
    detached: !isWindows,
    windowsHide: true,
  });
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
  stream.on('close', () => {
    if (child.pid === undefined) return;
    if (isWindows) {
      // Windows has neither signals nor process groups. The number of a process that has ended may be another's by now.
      if (child.exitCode === null) endProcessTree(child.pid);
      return;
    }
    try {
      // Signal the whole group even when its first process has ended, because others may be left.
      process.kill(-child.pid, 'SIGHUP');
    } catch {
      // The process has ended already.
    }
  });
  return {
    stream,
    lastWords: async () => {
      await withinOr(ended, LAST_WORDS_WITHIN_MS, undefined);
      return stderr.trim();
    },
  };
}
