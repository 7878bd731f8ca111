/**
 * The node's event log: one JSON document per line in /var/log/ringmaster/events.jsonl, and plain text on standard error
 * (the journal, under systemd). Every daemon of the node appends to it.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { appendLine } from './durable-file.ts';
import type { NodeLayout } from './layout.ts';
import { visibleText } from '../core/visible-text.ts';

export type EventSeverity = 'info' | 'notice' | 'warning' | 'error';
type EventSource = 'engine' | 'pmxcfs' | 'supervisor' | 'cluster';

export interface LoggedEvent {
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  readonly severity: EventSeverity;
  readonly source: EventSource;
  readonly message: string;
}

/** Bytes after which the file is rotated. Rotated files are kept up to the same size together. */
const ROTATE_AT = 1024 * 1024;
const NAME = 'events.jsonl';

export const eventFile = (layout: NodeLayout): string => join(layout.log, NAME);

/** The rotated files, oldest first, and the present one. */
export function eventFiles(layout: NodeLayout): string[] {
  return [...setAsideFiles(layout), eventFile(layout)];
}

/** The time in a file's name. Earlier agents had a single rotated file, `.1`. */
const timeOf = (name: string): number => Number(/events\.jsonl\.(\d+)[^/]*$/.exec(name)?.[1] ?? NaN);

function setAsideFiles(layout: NodeLayout): string[] {
  let names: string[];
  try {
    names = readdirSync(layout.log);
  } catch {
    return [];
  }
  return names
    .filter((name) => !Number.isNaN(timeOf(name)))
    .sort((a, b) => timeOf(a) - timeOf(b))
    .map((name) => join(layout.log, name));
}

/**
 * Two daemons may rotate at the same moment. The second one then rotates the first one's new file, so every rotated file
 * has its own name and none is overwritten.
 */
export function setAside(layout: NodeLayout): void {
  // Keep the names in order even if the clock was set back.
  const time = Math.max(Date.now(), timeOf(setAsideFiles(layout).at(-1) ?? `${NAME}.0`) + 1);
  try {
    renameSync(eventFile(layout), `${eventFile(layout)}.${time}-${randomBytes(4).toString('hex')}`);
  } catch {
    // Another daemon has rotated it: the next event creates a new file.
    return;
  }
  let kept = 0;
  for (const file of setAsideFiles(layout).reverse()) {
    if (kept > ROTATE_AT) rmSync(file, { force: true });
    else kept += statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  }
}

/**
 * Returns a function that records an event. It never throws: a full disk must not stop a daemon. `isQuiet`: for a command that
 * prints its results itself; only warnings reach standard error.
 */
export function eventLog(
  layout: NodeLayout,
  source: EventSource,
  isQuiet = false,
): (severity: EventSeverity, message: string) => void {
  const file = eventFile(layout);
  return (severity, message) => {
    const event: LoggedEvent = { timeMs: Date.now(), severity, source, message };
    if (!isQuiet || severity === 'warning') process.stderr.write(visibleText(`${source}: ${severity}: ${message}\n`));
    try {
      mkdirSync(layout.log, { recursive: true });
      if ((statSync(file, { throwIfNoEntry: false })?.size ?? 0) > ROTATE_AT) setAside(layout);
      // People read the file with `cat` and `tail`.
      appendLine(file, visibleText(JSON.stringify(event)), { mode: 0o644 });
    } catch {
      // The event is on standard error already.
    }
  };
}

/** The newest `limit` events, oldest first. Skips lines that a crash has cut short. */
export function readEvents(layout: NodeLayout, limit: number): LoggedEvent[] {
  const events: LoggedEvent[] = [];
  for (const file of eventFiles(layout)) {
    for (const line of textOf(file).split('\n')) {
      try {
        if (line !== '') events.push(JSON.parse(line) as LoggedEvent);
      } catch {
        continue;
      }
    }
  }
  return events.slice(-limit);
}

/** Empty when another daemon has just rotated or removed the file. */
function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
