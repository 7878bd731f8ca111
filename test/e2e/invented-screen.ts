/**
 * The screen of a machine that does not exist: a VNC server (RFC 6143) that paints one colour and records the keys that it
 * gets.
 */
import { PassThrough } from 'node:stream';
import type { OpenedCommand } from '../../electron/host/ssh/command.ts';

export interface InventedScreen {
  readonly command: OpenedCommand;
  /** Keysyms of the keys that were pressed. */
  readonly keys: readonly number[];
}

const WIDTH = 320;
const HEIGHT = 200;
/** Red, green, blue. */
export const COLOUR = [52, 81, 209] as const;

export function inventedScreen(): InventedScreen {
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  const stderr = new PassThrough();
  const keys: number[] = [];
  let end: (code: number) => void = () => undefined;
  const closed = new Promise<number | null>((resolve) => (end = resolve));
  void serve(stdin, stdout, keys);
  return { keys, command: { stdin, stdout, stderr, closed, close: () => (end(0), stdout.end()) } };
}

async function serve(input: PassThrough, output: PassThrough, keys: number[]): Promise<void> {
  const chunks = input[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  let rest = Buffer.alloc(0);
  const take = async (size: number): Promise<Buffer> => {
    while (rest.length < size) {
      const { done, value } = await chunks.next();
      if (done === true) throw new Error('the page has left');
      rest = Buffer.concat([rest, value]);
    }
    const taken = rest.subarray(0, size);
    rest = rest.subarray(size);
    return taken;
  };
  const size = Buffer.alloc(4);
  size.writeUInt16BE(WIDTH, 0);
  size.writeUInt16BE(HEIGHT, 2);
  try {
    output.write('RFB 003.008\n');
    await take(12);
    // Offer a single way to log in: without a password.
    output.write(Buffer.from([1, 1]));
    await take(1);
    output.write(Buffer.alloc(4));
    await take(1);
    const format = Buffer.from([32, 24, 0, 1, 0, 255, 0, 255, 0, 255, 0, 8, 16, 0, 0, 0]);
    output.write(Buffer.concat([size, format, Buffer.from([0, 0, 0, 4]), Buffer.from('web1')]));
    for (let isPainted = false; ;) {
      const [kind = -1] = await take(1);
      if (kind === 0) await take(19);
      else if (kind === 2) await take(4 * (await take(3)).readUInt16BE(1));
      else if (kind === 3) {
        await take(9);
        if (!isPainted)
          output.write(Buffer.concat([Buffer.from([0, 0, 0, 1, 0, 0, 0, 0]), size, Buffer.alloc(4), painted()]));
        isPainted = true;
      } else if (kind === 4) {
        const key = await take(7);
        if (key[0] === 1) keys.push(key.readUInt32BE(3));
      } else if (kind === 5) await take(5);
      else throw new Error(`message ${kind} is not expected`);
    }
  } catch {
    output.end();
  }
}

const painted = (): Buffer => Buffer.alloc(WIDTH * HEIGHT * 4, Buffer.from([...COLOUR, 0]));
