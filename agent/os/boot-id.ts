/** Names this life of the machine. The kernel's own name for it is the same in all containers of a machine. */
import { randomUUID } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { readFileOrNull, writeNewFile } from './durable-file.ts';
import type { NodeLayout } from './layout.ts';
import { monotonicMs } from './monotonic.ts';
import type { Instant } from '../core/stored-deadline.ts';

export const bootId = ({ run }: Pick<NodeLayout, 'run'>): string => onceABoot(run, 'boot-id', randomUUID);

/** Now, for a deadline on disk. A container shares the kernel's clock with its host, so the time of a boot counts from a note. */
export function instantOn(layout: Pick<NodeLayout, 'run'>): Instant {
  try {
    const begunMs = Number(onceABoot(layout.run, 'boot-time', () => String(monotonicMs())));
    return { wallMs: Date.now(), boot: { id: bootId(layout), upMs: monotonicMs() - begunMs } };
  } catch {
    // A full /run must not keep a node from rolling back.
    return { wallMs: Date.now(), boot: null };
  }
}

/** The text that the first process of this boot has made. */
function onceABoot(run: string, name: string, make: () => string): string {
  const file = join(run, name);
  for (;;) {
    const present = readFileOrNull(file)?.toString('utf8').trim();
    if (present !== undefined && present !== '') return present;
    mkdirSync(run, { recursive: true });
    try {
      writeNewFile(file, Buffer.from(`${make()}\n`), 0o644);
    } catch (error) {
      // Another process of this node was quicker.
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
}
