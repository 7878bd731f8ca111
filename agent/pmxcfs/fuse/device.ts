/**
 * The connection to the kernel on /dev/fuse: reads its requests, writes replies and notifications.
 *
 * The system calls are made through koffi: Node throws for each error, and the kernel mostly does not know the file when it is
 * notified of a change made elsewhere (measured: the exceptions were a tenth of the cost of another node's write).
 */
import { loadKoffi, loadLibc, type Koffi } from '../../os/native-calls.ts';
import { watchDescriptor, type DescriptorWatch } from '../../os/poll-loop.ts';
import { ERRNO } from './protocol.ts';

/** `read` and `write` return what the system call returns, or the negative error number. */
interface SystemCalls {
  read(fd: number, into: Uint8Array): number;
  write(fd: number, bytes: Uint8Array): number;
}

let loaded: SystemCalls | null = null;

/** Throws where koffi is missing. */
function systemCalls(): SystemCalls {
  loaded ??= load(loadKoffi());
  return loaded;
}

function load(koffi: Koffi): SystemCalls {
  const libc = loadLibc();
  const read = libc.func('long read(int, void *, size_t)');
  const write = libc.func('long write(int, const void *, size_t)');
  const outcome = (result: number | bigint): number => (Number(result) < 0 ? -koffi.errno() : Number(result));
  return {
    read: (fd, into) => outcome(read(fd, into, into.length) as number),
    write: (fd, bytes) => outcome(write(fd, bytes, bytes.length) as number),
  };
}

export class DeviceWriter {
  readonly #fd: number;

  constructor(fd: number) {
    this.#fd = fd;
  }

  /** Ignores ENOENT: the caller was interrupted and does not want the reply any more. */
  reply(bytes: Uint8Array): void {
    const errno = this.#write(bytes);
    if (errno !== 0 && errno !== ERRNO.ENOENT && errno !== ERRNO.ENODEV)
      throw new Error(`cannot send a reply to the kernel: error ${errno}`);
  }

  /**
   * Ignores ENOENT: the kernel has cached nothing of this inode. Returns false where it does not know this
   * notification.
   */
  notify(bytes: Uint8Array): boolean {
    return this.#write(bytes) !== ERRNO.EINVAL;
  }

  /** Returns 0 or the error number. */
  #write(bytes: Uint8Array): number {
    return Math.max(0, -systemCalls().write(this.#fd, bytes));
  }
}

// --- requests ---

const EINTR = 4;
const EAGAIN = 11;
const ENOENT = 2;
const ENODEV = 19;
const ECONNABORTED = 103;

export type NextRequest =
  | { readonly kind: 'request'; readonly length: number }
  | { readonly kind: 'none' }
  /** `error`: why the connection broke; null after an unmount. */
  | { readonly kind: 'ended'; readonly error: string | null };

const NONE: NextRequest = { kind: 'none' };

/** Reads what programs request from the mount. */
export class RequestReader {
  readonly #fd: number;
  readonly #watch: DescriptorWatch;

  /** `fd`: of /dev/fuse, non-blocking and mounted. `arrived` is called again and again while there are requests. */
  constructor(fd: number, arrived: () => void) {
    this.#fd = fd;
    this.#watch = watchDescriptor(fd, arrived);
    this.#watch.unref();
  }

  /** Calls `arrived` once more, when the ring has had its turn. */
  soon(): void {
    this.#watch.soon();
  }

  /** From now on `arrived` is not called. */
  stop(): void {
    this.#watch.close();
  }

  next(into: Buffer): NextRequest {
    for (;;) {
      const length = systemCalls().read(this.#fd, into);
      if (length >= 0) return { kind: 'request', length };
      if (length === -EAGAIN) return NONE;
      // ENOENT: the request was interrupted before it was read.
      if (length === -EINTR || length === -ENOENT) continue;
      // ECONNABORTED: umount -f or the kernel's own timeout ended the connection.
      if (length === -ENODEV || length === -ECONNABORTED) return { kind: 'ended', error: null };
      return { kind: 'ended', error: `cannot read requests from the kernel: error ${-length}` };
    }
  }
}
