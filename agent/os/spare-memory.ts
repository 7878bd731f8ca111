/**
 * Returns unused memory to the system after much work. Until then malloc(3) keeps freed memory, and uses it for the next large
 * buffer. This makes writes of 512 KiB twice as fast (measured), because new memory pages are slow to get.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { loadLibc } from './native-calls.ts';
import { processorShare } from './processor-share.ts';
import { regularly } from './regularly.ts';

const POLL_MS = 10_000;
/** A busy process returns memory each time that it has grown by this much. Bytes. */
const MUCH = 8 * 1024 * 1024;
/** A major collection is due when the buffers have grown by this much since the last one. Bytes. */
const MUCH_IN_BUFFERS = 48 * 1024 * 1024;
/** A process is busy when it uses more than this share of a core. */
const BUSY = 0.05;

/** V8 keeps the code of functions that did not run for a while: the next write after a quiet hour is as fast as the last one. */
export const keepCode = (): void => setFlagsFromString('--no-flush-bytecode');

/** Looks every ten seconds, until the returned function is called. Does nothing on a system without glibc. */
export function returnSpareMemory(): () => void {
  const trim = mallocTrim();
  if (trim === null) return () => undefined;
  setFlagsFromString('--expose-gc');
  // V8 frees unused buffers only when it needs room. A minor collection looks at new objects only, and takes a millisecond or two. A major
  // one looks at all objects, and takes some 20 ms, or more with a large tree.
  const collect = runInNewContext('gc') as (options: { readonly type: 'minor' | 'major' }) => void;
  let buffers = process.memoryUsage().arrayBuffers;
  let before = process.memoryUsage.rss();
  const share = processorShare();
  let wasBusy = false;
  return regularly(POLL_MS, () => {
    const isBusy = share() > BUSY;
    // Also once after a busy time, because most memory is free only then.
    const isDue = isBusy ? process.memoryUsage.rss() >= before + MUCH : wasBusy;
    wasBusy = isBusy;
    if (!isDue) return;
    collect({ type: 'minor' });
    if (!isBusy && process.memoryUsage().arrayBuffers > buffers + MUCH_IN_BUFFERS) {
      collect({ type: 'major' });
      buffers = process.memoryUsage().arrayBuffers;
    }
    trim(0);
    before = process.memoryUsage.rss();
  });
}

function mallocTrim(): ((keep: number) => number) | null {
  try {
    return loadLibc().func('int malloc_trim(size_t)') as (keep: number) => number;
  } catch {
    return null;
  }
}
