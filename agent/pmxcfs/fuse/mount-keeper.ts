/**
 * Keeps /etc/pve while the services of this node are replaced: /dev/fuse stays open in a third process, so that programs wait for the next
 * pmxcfs. Should that process end too early, they get an error.
 *
 * It is the mount of the former pmxcfs, which leaves it with all that the next one must know (handover.ts).
 */
import { closeSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readFileOrNull } from '../../os/durable-file.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { DescriptorInbox, passDescriptor } from '../../os/passed-descriptor.ts';
import { isLiving, processMark } from '../../os/process-state.ts';
import { until } from '../../os/wait.ts';
import { removeHandedOver } from './handover.ts';

type Run = Pick<NodeLayout, 'run'>;

const POLL_MS = 10;
/**
 * The keeper and the next pmxcfs wait this long for each other, while both live. On a busy node a process stands still for seconds, and whoever gives up ends
 * the mount: the programs that wait for it get ECONNABORTED.
 */
const PATIENCE_MS = 60_000;
/** Programs wait this long for a pmxcfs that does not start. */
const BROKEN_MS = 15_000;

const keeperOf = ({ run }: Run): string => join(run, 'mount-keeper.sock');
const nextOf = ({ run }: Run): string => join(run, 'mount-next.sock');

type Side = 'keeper' | 'next';
/** Names the process of one side, so that the other one can tell a slow process from a dead one. */
const markOf = ({ run }: Run, side: Side): string => join(run, `mount-${side}.process`);
const leaveMark = (layout: Run, side: Side): void =>
  writeFileSync(markOf(layout, side), processMark(process.pid) ?? '');
const lives = (layout: Run, side: Side): boolean => isLiving(readFileOrNull(markOf(layout, side))?.toString() ?? '');

/** For the process that replaces the services. */
export class MountKeeper {
  readonly #layout: NodeLayout;
  readonly #timer: NodeJS.Timeout;
  readonly #inbox: DescriptorInbox;
  #fd: number | null = null;

  /** To be called right before the services are stopped. */
  constructor(layout: NodeLayout) {
    this.#layout = layout;
    this.#inbox = new DescriptorInbox(keeperOf(layout));
    leaveMark(layout, 'keeper');
    this.#timer = setInterval(() => this.#passOn(), POLL_MS);
  }

  /** To be called when the former pmxcfs has ended. Resolves when the next one has the mount, or does not come. */
  async passed(): Promise<void> {
    if (await until(() => this.#passOn(), BROKEN_MS, POLL_MS)) return;
    await until(() => this.#passOn() || !lives(this.#layout, 'next'), PATIENCE_MS, POLL_MS);
  }

  close(): void {
    clearInterval(this.#timer);
    this.#inbox.close();
    removeHandedOver(this.#layout);
    for (const side of ['keeper', 'next'] as const) rmSync(markOf(this.#layout, side), { force: true });
    if (this.#fd !== null) closeSync(this.#fd);
  }

  /** Returns false while this process has the mount. */
  #passOn(): boolean {
    this.#fd ??= this.#inbox.take();
    if (this.#fd === null) return true;
    if (!passDescriptor(this.#fd, nextOf(this.#layout))) return false;
    closeSync(this.#fd);
    this.#fd = null;
    return true;
  }
}

/** For the former pmxcfs. Returns false when there is no keeper. */
export const leaveToKeeper = (layout: Run, fd: number): boolean => passDescriptor(fd, keeperOf(layout));

/** For the next pmxcfs, as soon as it runs. */
export function announceToKeeper(layout: Run): void {
  if (lives(layout, 'keeper')) leaveMark(layout, 'next');
}

/** For the next pmxcfs. Resolves to null when there is no keeper any more. */
export async function takeFromKeeper(layout: Run): Promise<number | null> {
  const inbox = new DescriptorInbox(nextOf(layout));
  let fd: number | null = null;
  const isOver = (): boolean => {
    // In this order: the keeper ends when it has passed the descriptor.
    const isKept = lives(layout, 'keeper');
    fd = inbox.take();
    return fd !== null || !isKept;
  };
  try {
    await until(isOver, PATIENCE_MS, POLL_MS);
    return fd;
  } finally {
    inbox.close();
  }
}
