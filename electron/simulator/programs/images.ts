/** The programs of a simulated machine that make and copy disk images. The images have sizes and snapshots, and no data. */
import { posix } from 'node:path';
import { Connection } from '../machine/connection.ts';
import { imageBytes, type Image } from '../machine/disk.ts';
import { absolute, optionsOf, readImage, writeFile, type Call, type Program } from './call.ts';
import { printLines } from './text-tools.ts';

/** An empty qcow2 image has its header and its first tables. */
const EMPTY_QCOW2 = 196_608;

export const changeImage = (call: Call, path: string, change: (image: Image) => Partial<Image>): void => {
  const image = readImage(call, path);
  writeFile(call, path, imageBytes({ ...image, ...change(image) }));
};

export const withSnapshot =
  (name: string, isThere: boolean) =>
  ({ snapshots = [] }: Image): Partial<Image> => ({
    snapshots: isThere ? [...snapshots, name] : snapshots.filter((one) => one !== name),
  });

const qemuImg: Program = (call) => {
  const [verb, ...args] = call.args;
  const { has, value, words } = optionsOf({ args }, 'q U f: F: O: b: t: l: c: a: d: output:');
  const [path = '', second] = words;
  const baseOf = (backing: string): Image => readImage(call, posix.resolve(absolute(call, path), '..', backing));
  /** The image as one file, with what it reads from its base. */
  const whole = ({ allocated, backing, format, size }: Image): Image => ({
    format,
    size,
    allocated: allocated + (backing === undefined ? 0 : baseOf(backing).allocated),
  });
  switch (verb) {
    case 'create': {
      const format = value('f') ?? 'raw';
      const backing = value('b');
      const size = backing === undefined ? Number(second) : baseOf(backing).size;
      return writeFile(
        call,
        path,
        imageBytes({ format, size, backing, allocated: format === 'raw' ? 0 : EMPTY_QCOW2 }),
      );
    }
    case 'convert':
      return writeFile(
        call,
        second ?? '',
        imageBytes({ ...whole(readImage(call, path)), format: value('O') ?? 'raw' }),
      );
    case 'rebase':
      return changeImage(call, path, (image) => ({ ...whole(image), backing: undefined }));
    case 'resize':
      return changeImage(call, path, () => ({ size: Number(second) }));
    case 'snapshot':
      if (has('a')) return readImage(call, path).snapshots?.includes(value('a') ?? '') === true;
      return changeImage(call, path, withSnapshot(value('c') ?? value('d') ?? '', has('c')));
    case 'map':
      return printLines(call, [
        JSON.stringify([{ start: 0, length: readImage(call, path).size, depth: 0, zero: true, data: false }]),
      ]);
    case 'info': {
      const { backing, format, size, snapshots = [] } = readImage(call, path);
      const info = {
        format,
        'virtual-size': size,
        'backing-filename': backing,
        snapshots: snapshots.map((name) => ({ name })),
      };
      return printLines(call, [JSON.stringify(info)]);
    }
    default:
      throw new Error(`the simulated program lacks the command ${verb}`);
  }
};

/** The lengths and numbers of the NBD protocol (its doc/proto.md). */
const NBD = { options: 20, request: 28, reply: 0x67446698, write: 1, end: 2 };

/** Serves one client, and takes its writes. */
const qemuNbd: Program = async (call) => {
  const { computer, process } = call;
  const { value, words } = optionsOf(call, 'socket: format: cache: discard:');
  const path = value('socket') ?? '';
  const { size } = readImage(call, words[0] ?? '');
  const socket = new Connection(process);
  computer.disk.put({ [path]: '' });
  computer.servers.set(path, () => {
    process.timers.setImmediate(() => socket.write(Buffer.from('NBDMAGICIHAVEOPT\0\x03', 'latin1')));
    return socket;
  });
  process.hold(() => computer.servers.delete(path));
  let had = Buffer.alloc(0);
  let isGreeted = false;
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    had = Buffer.concat([had, chunk]);
    if (had.length < (isGreeted ? NBD.request : NBD.options)) continue;
    const command = isGreeted ? had.readUInt16BE(6) : null;
    if (command === NBD.end) return;
    if (command === NBD.write && had.length < NBD.request + had.readUInt32BE(24)) continue;
    const answer = Buffer.alloc(isGreeted ? 16 : 10);
    if (isGreeted) had.copy(answer, answer.writeUInt32BE(NBD.reply) + 4, 8, 16);
    else answer.writeBigUInt64BE(BigInt(size));
    socket.write(answer);
    [had, isGreeted] = [Buffer.alloc(0), true];
  }
};

export const IMAGE_TOOLS: Readonly<Record<string, Program>> = {
  'qemu-img': qemuImg,
  'qemu-nbd': qemuNbd,
  genisoimage: (call) => writeFile(call, call.args[call.args.indexOf('-o') + 1] ?? '', ''),
};
