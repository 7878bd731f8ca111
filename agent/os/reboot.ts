/**
 * Reboots this node, once for each boot. It never calls reboot(8) or reboot(2): a node of a lab shares those with its machine. Such a node
 * has a /run of its own without systemd, or a root directory, so `underSystemd()` is false there.
 */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { writeNewFile } from './durable-file.ts';
import type { NodeLayout } from './layout.ts';
import { CANNOT_REBOOT, REBOOT_PROGRAM } from './reboot-program.ts';
import { failureOf, ProgramError, tryProgram } from './run-program.ts';
import { underSystemd } from './services.ts';

/** The mark is in /run, which the reboot empties. */
const markOf = ({ run }: NodeLayout): string => join(run, 'reboot-ordered');

function commandOf(layout: NodeLayout): readonly [string, ...string[]] | null {
  if (underSystemd(layout)) return ['systemctl', '--no-block', 'reboot'];
  const program = `${layout.root}${REBOOT_PROGRAM}`;
  return existsSync(program) ? [program] : null;
}

export const isRebootOrdered = (layout: NodeLayout): boolean => existsSync(markOf(layout));

/** A clause; null when `orderReboot` works here. */
export const whyNoReboot = (layout: NodeLayout): string | null => (commandOf(layout) === null ? CANNOT_REBOOT : null);

/** Resolves when the shutdown has begun. Rejects when it is refused, and when it was ordered before. */
export async function orderReboot(layout: NodeLayout): Promise<void> {
  const command = commandOf(layout);
  if (command === null) throw new Error(whyNoReboot(layout) ?? '');
  const [program, ...args] = command;
  writeNewFile(markOf(layout), Buffer.alloc(0), 0o644);
  try {
    const ran = await tryProgram(program, args);
    // The shutdown may end the program with a signal before it has answered.
    if (ran.code !== 0 && ran.code !== null) throw failureOf(program, ran);
  } catch (error) {
    // A program that is too slow may still reboot the node.
    if (!(error instanceof ProgramError && error.kind === 'timeout')) rmSync(markOf(layout), { force: true });
    throw error;
  }
}
