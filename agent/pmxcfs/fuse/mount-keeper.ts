/**
 * Keeps /etc/pve while the services of this node are replaced: /dev/fuse stays open in a third process, so that programs wait for the next
 * pmxcfs. Should that process end too early, they get an error.
 *
 * It is the mount of the former pmxcfs, which leaves it with all that the next one must know (handover.ts). Where the former one is too old
 * for that, it is a new mount above the old one. Then only programs that have files open for longer get an error.
 */
import { closeSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { NodeLayout } from '../../os/layout.ts';
import { DescriptorInbox, passDescriptor } from '../../os/passed-descriptor.ts';
import { connectSocket } from '../../os/socket-client.ts';
import type { FileSystemControl } from '../control.ts';
import { hasOpenFiles } from './callers.ts';
import { wasUnmounted } from './device.ts';
import { FORMAT, removeHandedOver, writeHandedOver } from './handover.ts';
import { mountAbove, type MountedDevice } from './mountpoint.ts';
import { monotonicMs } from '../../os/monotonic.ts';

type Run = Pick<NodeLayout, 'run'>;

const POLL_MS = 10;
/** The keeper passes the descriptor on as soon as it sees the inbox of the next pmxcfs, unless the machine is very busy. */
const TAKE_MS = 3_000;
const ANSWER_MS = 2_000;
const SLOW_POLL_MS = 100;
/** Programs that have a file open below a new mount get this time at most to write and close it. */
const FINISH_MS = 1_000;

const keeperOf = ({ run }: Run): string => join(run, 'mount-keeper.sock');
const nextOf = ({ run }: Run): string => join(run, 'mount-next.sock');

/** For the process that replaces the services. */
export class MountKeeper {
  readonly #layout: NodeLayout;
  readonly #timer: NodeJS.Timeout;
  /** Null where the former pmxcfs leaves nothing. */
  #inbox: DescriptorInbox | null = null;
  #above: MountedDevice | null = null;
  #fd: number | null = null;

  /** To be called right before the services are stopped. */
  static async begin(layout: NodeLayout): Promise<MountKeeper> {
    const isOld = await isTooOld(layout);
    const keeper = new MountKeeper(layout);
    if (isOld) await keeper.#cover();
    else keeper.#inbox = new DescriptorInbox(keeperOf(layout));
    return keeper;
  }

  private constructor(layout: NodeLayout) {
    this.#layout = layout;
    this.#timer = setInterval(() => this.#passOn(), POLL_MS);
  }

  /** To be called when the former pmxcfs has ended. Resolves when the next one has the mount, or at the latest after `withinMs`. */
  async passed(withinMs: number): Promise<void> {
    this.#passOn();
    for (const end = monotonicMs() + withinMs; this.#fd !== null && monotonicMs() < end;) await pause(POLL_MS);
  }

  close(): void {
    clearInterval(this.#timer);
    this.#inbox?.close();
    removeHandedOver(this.#layout);
    if (this.#fd === null) return;
    // The former pmxcfs may still run below it.
    if (this.#above !== null && !wasUnmounted(this.#fd)) this.#above.unmount();
    closeSync(this.#fd);
  }

  async #cover(): Promise<void> {
    const above = mountAbove(this.#layout.mountPoint);
    if (above.device === null) {
      above.unmount();
      return closeSync(above.fd);
    }
    writeHandedOver(this.#layout, { device: above.device, state: null });
    this.#above = above;
    this.#fd = above.fd;
    // All that were on their way below it have opened their files after the first pause.
    for (const end = monotonicMs() + FINISH_MS; monotonicMs() < end;) {
      await pause(SLOW_POLL_MS);
      if (!hasOpenFiles(this.#layout.mountPoint)) return;
    }
  }

  #passOn(): void {
    this.#fd ??= this.#inbox?.take() ?? null;
    if (this.#fd === null || !passDescriptor(this.#fd, nextOf(this.#layout))) return;
    closeSync(this.#fd);
    this.#fd = null;
  }
}

/** True when a pmxcfs serves the mount that cannot leave it to this version. */
async function isTooOld({ fileSystemSocket }: NodeLayout): Promise<boolean> {
  try {
    const client = await connectSocket<FileSystemControl>(fileSystemSocket, {}, ANSWER_MS);
    const { mount } = await client.remote.status().finally(() => client.close());
    return mount.kind === 'mounted' && mount.handover !== FORMAT;
  } catch {
    return false;
  }
}

/** For the former pmxcfs. Returns false when there is no keeper. */
export const leaveToKeeper = (layout: Run, fd: number): boolean => passDescriptor(fd, keeperOf(layout));

/** For the next pmxcfs. Resolves to null when there is no keeper any more. */
export async function takeFromKeeper(layout: Run): Promise<number | null> {
  const inbox = new DescriptorInbox(nextOf(layout));
  try {
    for (const end = monotonicMs() + TAKE_MS; monotonicMs() < end; await pause(POLL_MS)) {
      const fd = inbox.take();
      if (fd !== null) return fd;
    }
    return null;
  } finally {
    inbox.close();
  }
}
