/** Marks this node while a task restarts its services, so that an app which only watches does not take that for a failure. */
import { rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readFileOrNull } from '../../os/durable-file.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { isLiving } from '../../os/process-state.ts';

const RESTARTING_KINDS: readonly string[] = ['create', 'join', 'install-agent'];
/** A task that hangs must not hide a failure for ever. */
const LONGEST_MS = 300_000;
/** The other nodes report for a moment longer that this one is away. */
const AFTER_MS = 3_000;
const DONE = 'done';

const fileOf = ({ run }: Pick<NodeLayout, 'run'>): string => join(run, 'changing');

/** Call it when a task begins and ends. Without a mark the app raises an alarm, which is no reason to fail the task. */
export function markChange(
  layout: Pick<NodeLayout, 'run'>,
  {
    kind,
    outcome,
    process: mark,
  }: { readonly kind: string; readonly outcome: string; readonly process?: string | undefined },
): void {
  if (!RESTARTING_KINDS.includes(kind) || mark === undefined) return;
  try {
    if (outcome === 'running' || outcome === DONE) writeFileSync(fileOf(layout), outcome === DONE ? DONE : mark);
    else rmSync(fileOf(layout), { force: true });
  } catch {
    // The folder does not exist before the first installation.
  }
}

export function isMarkedAsChanging(layout: Pick<NodeLayout, 'run'>, nowMs: number): boolean {
  const file = fileOf(layout);
  const ageMs = nowMs - (statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? -Infinity);
  if (Math.abs(ageMs) > LONGEST_MS) return false;
  const mark = readFileOrNull(file)?.toString() ?? '';
  // The file is empty while it is rewritten.
  return mark === DONE || mark === '' ? Math.abs(ageMs) < AFTER_MS : isLiving(mark);
}
