/** Passes an open file to another process of this node: SCM_RIGHTS in unix(7), which Node does not offer. Both then share it. */
import { rmSync } from 'node:fs';
import { loadKoffi, loadLibc, type Koffi } from './native-calls.ts';
import { socketAddress } from './service-ready.ts';

/** A message of one byte with one descriptor: struct msghdr, and struct cmsghdr with an int, padded to 8 bytes (cmsg(3)). */
interface Message {
  readonly iov: readonly { readonly base: Uint8Array; readonly length: number }[];
  readonly iovLength: number;
  readonly control: Uint8Array;
  readonly controlLength: number;
  readonly flags: number;
  readonly name?: Uint8Array;
  readonly nameLength?: number;
}
const CONTROL_BYTES = 24;
const CONTROL = { length: 0, level: 8, type: 12, fd: 16, end: 20 } as const;
const SOL_SOCKET = 1;
const SCM_RIGHTS = 1;

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const SOCK_CLOEXEC = 0o2000000;
const MSG_DONTWAIT = 0x40;
const MSG_CMSG_CLOEXEC = 0x40000000;

interface SocketCalls {
  /** Each returns a negative number when it fails. */
  socket(): number;
  bind(fd: number, address: Uint8Array): number;
  send(fd: number, message: Message): number;
  receive(fd: number, message: Message): number;
  close(fd: number): void;
}

let loaded: SocketCalls | null = null;

function calls(): SocketCalls {
  loaded ??= load(loadKoffi());
  return loaded;
}

function load(koffi: Koffi): SocketCalls {
  const libc = loadLibc();
  const piece = koffi.struct({ base: 'void *', length: 'size_t' });
  const message = koffi.struct({
    name: 'void *',
    nameLength: 'uint32_t',
    iov: koffi.pointer(piece),
    iovLength: 'size_t',
    control: 'void *',
    controlLength: 'size_t',
    flags: 'int',
  });
  const socket = libc.func('int socket(int, int, int)');
  const bind = libc.func('int bind(int, const void *, uint32_t)');
  const close = libc.func('int close(int)');
  const sendmsg = libc.func('sendmsg', 'long', ['int', koffi.pointer(message), 'int']);
  const recvmsg = libc.func('recvmsg', 'long', ['int', koffi.pointer(message), 'int']);
  return {
    socket: () => socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0) as number,
    bind: (fd, address) => bind(fd, address, address.length) as number,
    send: (fd, sent) => Number(sendmsg(fd, sent, MSG_DONTWAIT)),
    receive: (fd, received) => Number(recvmsg(fd, received, MSG_DONTWAIT | MSG_CMSG_CLOEXEC)),
    close: (fd) => void close(fd),
  };
}

const messageWith = (control: Uint8Array): Message => ({
  iov: [{ base: new Uint8Array(1), length: 1 }],
  iovLength: 1,
  control,
  controlLength: CONTROL_BYTES,
  flags: 0,
});

/** Returns false when nobody has opened an inbox at `path`. */
export function passDescriptor(fd: number, path: string): boolean {
  const control = Buffer.alloc(CONTROL_BYTES);
  control.writeBigUInt64LE(BigInt(CONTROL.end), CONTROL.length);
  control.writeInt32LE(SOL_SOCKET, CONTROL.level);
  control.writeInt32LE(SCM_RIGHTS, CONTROL.type);
  control.writeInt32LE(fd, CONTROL.fd);
  const name = socketAddress(path);
  const socket = calls().socket();
  try {
    return calls().send(socket, { ...messageWith(control), name, nameLength: name.length }) > 0;
  } finally {
    calls().close(socket);
  }
}

/** Receives what other processes pass to `path`. */
export class DescriptorInbox {
  readonly #path: string;
  readonly #socket: number;

  constructor(path: string) {
    this.#path = path;
    rmSync(path, { force: true });
    this.#socket = calls().socket();
    const mask = process.umask(0o077);
    const bound = calls().bind(this.#socket, socketAddress(path));
    process.umask(mask);
    if (bound < 0) throw new Error(`cannot create a socket at ${path}`);
  }

  /** Returns the next descriptor that was passed, or null. Programs that this process starts do not inherit it. */
  take(): number | null {
    const control = Buffer.alloc(CONTROL_BYTES);
    if (calls().receive(this.#socket, messageWith(control)) < 0) return null;
    return control.readBigUInt64LE(CONTROL.length) < CONTROL.end ? null : control.readInt32LE(CONTROL.fd);
  }

  close(): void {
    calls().close(this.#socket);
    rmSync(this.#path, { force: true });
  }
}
