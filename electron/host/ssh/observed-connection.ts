/** Wraps a connection, so that a listener learns of everything that is sent through it: commands, terminals and calls of the agent. */
import { messageOf } from '../../../agent/core/result.ts';
import type { SshConnection } from './connection.ts';

export interface CommandEnd {
  /** Null when it is unknown, as after a lost connection. */
  readonly exitCode: number | null;
  readonly output: string;
}

export interface SentCommand {
  readonly kind: 'command' | 'terminal' | 'agent-call';
  readonly command: string;
  readonly inputBytes?: number;
}

/** Is called before a command is sent. It returns the function for the command's end, or null if it does not care. */
export type CommandListener = (sent: SentCommand) => ((end: CommandEnd) => void) | null;

export function observeConnection(connection: SshConnection, listener: CommandListener): SshConnection {
  async function observe<T>(
    sent: SentCommand,
    send: () => Promise<T>,
    ended: (result: T) => CommandEnd | Promise<CommandEnd>,
  ): Promise<T> {
    const end = listener(sent);
    if (end === null) return send();
    try {
      const result = await send();
      void Promise.resolve(ended(result)).then(end);
      return result;
    } catch (error) {
      end({ exitCode: null, output: messageOf(error) });
      throw error;
    }
  }
  return {
    ...connection,
    exec: (command, stdin, onProgress) =>
      observe(
        { kind: 'command', command, ...(Buffer.isBuffer(stdin) && stdin.length > 0 && { inputBytes: stdin.length }) },
        () => connection.exec(command, stdin, onProgress),
        ({ code, stderr, stdout }) => ({ exitCode: code, output: `${stdout}${stderr}` }),
      ),
    open: (command) =>
      observe(
        { kind: 'command', command },
        () => connection.open(command),
        async (opened) => {
          const output = copyOutput(opened);
          return { exitCode: await opened.closed, output: output() };
        },
      ),
    terminal: (size, asRoot, program) =>
      observe(
        { kind: 'terminal', command: program ?? (asRoot ? 'root shell' : 'login shell') },
        () => connection.terminal(size, asRoot, program),
        async ({ ended }) => ({ exitCode: null, output: (await ended) ?? '' }),
      ),
    duringCall: (call, name) =>
      observe(
        { kind: 'agent-call', command: name },
        () => connection.duringCall?.(call, name) ?? call(),
        () => ({ exitCode: 0, output: '' }),
      ),
  };
}

const MAX_COPIED = 64 * 1024;

/** Copies what the owner of the streams reads. A listener for `data` would start the flow before the owner is ready. */
function copyOutput({ stderr, stdout }: Awaited<ReturnType<SshConnection['open']>>): () => string {
  let text = '';
  for (const stream of [stdout, stderr]) {
    const emit = stream.emit.bind(stream);
    stream.emit = (event: string | symbol, ...args: unknown[]): boolean => {
      if (event === 'data' && text.length < MAX_COPIED) text += String(args[0]);
      return emit(event, ...args);
    };
  }
  return () => text;
}
