/** Runs commands in an SSH session. */
import type { Client } from 'ssh2';
import { once } from 'node:events';
import type { Readable, Writable } from 'node:stream';
import { withinOr } from '../../../agent/os/wait.ts';
import { watchClose } from './watch-close.ts';

export interface Executed {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface OpenedCommand {
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** The exit code; null after a signal or a lost connection. */
  readonly closed: Promise<number | null>;
  close(): void;
}

/** Limit of a command's output, in bytes. Our commands print far less. */
const MAX_OUTPUT = 32 * 1024 * 1024;

/** The server has refused another channel on this connection, so nothing has run. */
export class ChannelRefused extends Error {
  override readonly name = 'ChannelRefused';
}

/** ssh2 sets a numeric `reason` only when the server refuses to open the channel (RFC 4254, 5.1). */
export const describeRefusal = (error: Error, what: string): Error =>
  'reason' in error && typeof error.reason === 'number'
    ? new ChannelRefused(error.message)
    : new Error(`${what}: ${error.message}`);

export interface Variable {
  readonly name: string;
  readonly value: string;
}

/**
 * Builds the `env` option for ssh2, with one variable at most. ssh2 2.0 expects exactly one reply from the server for that option:
 * with an empty `env` it waits forever, and with several variables it mistakes the extra replies for answers to later requests.
 */
export const sendingVariable = (variable: Variable | null): { env?: Record<string, string> } =>
  variable === null ? {} : { env: { [variable.name]: variable.value } };

/** Starts a command. Rejects when the connection is lost, or the server refuses the command or the variable. */
export function start(
  client: Client,
  closed: Promise<string>,
  command: string,
  variable: Variable | null = null,
): Promise<OpenedCommand> {
  return new Promise((resolve, reject) => {
    const stopWatching = watchClose(closed, (reason) => reject(new Error(reason)));
    try {
      client.exec(command, sendingVariable(variable), (error, channel) => {
        stopWatching();
        if (error !== undefined) {
          reject(describeRefusal(error, 'The host refuses to run commands'));
          return;
        }
        const ended = new Promise<number | null>((done) => {
          // ssh2 closes a channel when its stdout has been read, also while stderr still has buffered data (onCHANNEL_CLOSE in its
          // lib/utils.js). The readers of stderr get that data before the next turn of the event loop.
          channel.on('close', (code: number | null | undefined) => setImmediate(done, code ?? null));
          // The loss of the connection is delayed too. Otherwise it could replace an exit code that arrived just before it.
          channel.once(
            'close',
            watchClose(closed, () => setImmediate(done, null)),
          );
        });
        channel.on('error', () => channel.destroy());
        resolve({
          stdin: channel,
          stdout: channel,
          stderr: channel.stderr,
          closed: ended,
          close: () => channel.close(),
        });
      });
    } catch (error) {
      reject(error as Error);
    }
  });
}

/** Writes stdin, and collects the output until the command ends. Rejects when the connection is lost. */
export async function finish(
  running: OpenedCommand,
  closed: Promise<string>,
  stdin?: Buffer | Readable,
  onProgress?: (bytes: number) => void,
): Promise<Executed> {
  const output = { isTooLarge: false };
  const collect = (stream: Readable): (() => string) => {
    const chunks: Buffer[] = [];
    let size = 0;
    stream.on('data', (chunk: Buffer) => {
      size += chunk.length;
      output.isTooLarge ||= size > MAX_OUTPUT;
      if (output.isTooLarge) running.close();
      else chunks.push(chunk);
    });
    return () => Buffer.concat(chunks).toString('utf8');
  };
  const stdout = collect(running.stdout);
  const stderr = collect(running.stderr);
  // A command may end without reading all its input; its exit code says why.
  const sent = send(stdin, running.stdin, onProgress).catch(() => undefined);
  const code = await running.closed;
  await Promise.race([sent, running.closed]);
  // The command may have exited with 0 before its channel was closed, and a part of its output must not pass for all of it.
  if (output.isTooLarge) throw new Error('The output of the command is larger than 32 MiB.');
  if (code === null) {
    throw new Error((await lossOf(closed)) ?? 'The command was terminated by a signal.');
  }
  return { code, stdout: stdout(), stderr: stderr() };
}

/**
 * Called when a channel has ended: resolves to the reason when the whole connection was lost, which is reported a moment later,
 * and to null otherwise.
 */
export const lossOf = (closed: Promise<string>): Promise<string | null> => withinOr(closed, 50, null);

/** Bytes per write: small enough for a smooth progress bar, large enough for speed (measured: 56 MB/s). */
const CHUNK = 256 * 1024;

/**
 * Writes the input and ends the stream, respecting back-pressure. `onProgress` gets the bytes sent so far. Rejects when
 * the stream breaks.
 */
async function send(
  input: Buffer | Readable | undefined,
  output: Writable,
  onProgress?: (bytes: number) => void,
): Promise<void> {
  let sent = 0;
  const write = async (chunk: Buffer): Promise<void> => {
    await new Promise<void>((resolve, reject) => {
      output.write(chunk, (error) => (error ? reject(error) : resolve()));
    });
    sent += chunk.length;
    onProgress?.(sent);
  };
  if (Buffer.isBuffer(input)) {
    for (let at = 0; at < input.length; at += CHUNK) await write(input.subarray(at, at + CHUNK));
  } else if (input !== undefined) {
    for await (const chunk of input) await write(Buffer.from(chunk as Uint8Array));
  }
  output.end();
  if (input !== undefined && !output.writableFinished) await once(output, 'finish');
}
