/**
 * Tells the next pmxcfs that the services of this node are only being replaced. Until its node is in the ring again writes then wait:
 * they would be refused although nothing is wrong.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeLayout } from './layout.ts';

/** The mark is in /run, which a reboot empties. */
const markOf = ({ run }: Pick<NodeLayout, 'run'>): string => join(run, 'planned-restart');

export function noteRestart(layout: Pick<NodeLayout, 'run'>): void {
  mkdirSync(layout.run, { recursive: true });
  writeFileSync(markOf(layout), '');
}

/** Whether `noteRestart` was called since the last time. */
export function takeRestart(layout: Pick<NodeLayout, 'run'>): boolean {
  try {
    rmSync(markOf(layout));
    return true;
  } catch {
    return false;
  }
}
