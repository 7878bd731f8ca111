/**
 * The transport of all remote procedure calls (birpc): one JSON document per line over a Unix socket, or over standard
 * input and output through SSH.
 */
import type { Readable, Writable } from 'node:stream';
import type { ChannelOptions } from 'birpc';

/** Characters of the longest line: more than any call needs (a 1 MiB file in base64). */
const MAX_LINE_LENGTH = 8 * 1024 * 1024;

/** Calls that are begun in one turn of the event loop. Each may take a millisecond, and the ring waits for all of them. */
const AT_ONCE = 8;

type LineChannel = Pick<ChannelOptions, 'post' | 'on' | 'serialize' | 'deserialize'> & {
  /** Hides `valueOf` and the like, which every object has and which are no calls. */
  readonly resolver: <Call>(name: string, call: Call) => Call | undefined;
};

/** The result of a call whose JSON was written beforehand, in parts: writing a long one at once would hold up this process. */
export class WrittenResult {
  readonly json: string;

  constructor(json: string) {
    this.json = json;
  }
}

function textOf(message: unknown): string {
  if (typeof message === 'object' && message !== null && 'r' in message && message.r instanceof WrittenResult)
    return `${JSON.stringify({ ...message, r: undefined }).slice(0, -1)},"r":${message.r.json}}`;
  return JSON.stringify(message, errorAsData);
}

/** JSON.stringify turns an Error into `{}`, which would lose the message of a failed call. */
export const errorAsData = (_key: string, value: unknown): unknown =>
  value instanceof Error ? { name: value.name, message: value.message } : value;

/** Reads a message of birpc. Restores the Error in its answer to a failed call, which is in `e`. */
function messageIn(line: string): object {
  const message = JSON.parse(line) as unknown;
  if (typeof message !== 'object' || message === null) throw new Error('a message must be a JSON object');
  if (!('e' in message)) return message;
  const { e } = message;
  if (typeof e !== 'object' || e === null || !('message' in e) || typeof e.message !== 'string') return message;
  const error = new Error(e.message);
  if ('name' in e && typeof e.name === 'string') error.name = e.name;
  return { ...message, e: error };
}

/**
 * A birpc channel over a pair of streams. Calls `onBroken` once, when the input ends, or when a line of it cannot be read; the caller
 * then closes its birpc and the connection.
 */
export function jsonLines(input: Readable, output: Writable, onBroken: (reason: Error | null) => void): LineChannel {
  let broken = false;
  const breakOff = (reason: Error | null): void => {
    if (broken) return;
    broken = true;
    onBroken(reason);
  };
  /** birpc's receiver is asynchronous and rejects for a line that is no message. Unhandled, that would end this process. */
  const take = async (receive: (line: string) => unknown, line: string): Promise<void> => {
    try {
      await receive(line);
    } catch (error) {
      breakOff(new Error('received a line that is not a Ringmaster message', { cause: error }));
    }
  };
  return {
    serialize: textOf,
    deserialize: messageIn,
    resolver: (name, call) => (name in Object.prototype ? undefined : call),
    post: (line: string) => {
      if (!broken && output.writable) output.write(`${line}\n`);
    },
    on: (receive: (line: string) => unknown) => {
      /** The beginning of a line whose end has not arrived. */
      let parts: string[] = [];
      let length = 0;
      let lines: string[] = [];
      const takeSome = (): void => {
        if (broken) return;
        for (const line of lines.slice(0, AT_ONCE)) void take(receive, line);
        lines = lines.slice(AT_ONCE);
        if (lines.length > 0) {
          // Until they are taken, neither more lines arrive nor the end.
          input.pause();
          setImmediate(takeSome);
        } else if (input.isPaused()) input.resume();
      };
      input.setEncoding('utf8');
      input.on('data', (chunk: string) => {
        let start = 0;
        for (let end = chunk.indexOf('\n'); end >= 0; end = chunk.indexOf('\n', start)) {
          const line = parts.join('') + chunk.slice(start, end);
          start = end + 1;
          parts = [];
          length = 0;
          if (line !== '') lines.push(line);
        }
        parts.push(chunk.slice(start));
        length += chunk.length - start;
        if (length > MAX_LINE_LENGTH)
          return breakOff(
            new Error('the connection sent a line that is too long: the other side is not a Ringmaster agent'),
          );
        takeSome();
      });
      input.on('error', (error: Error) => breakOff(error));
      input.on('end', () => breakOff(null));
      input.on('close', () => breakOff(null));
      output.on('error', (error: Error) => breakOff(error));
    },
  };
}
