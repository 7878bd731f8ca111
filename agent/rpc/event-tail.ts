/** Follows the node's event file, also when it is rotated. */
import { closeSync, openSync, readSync, statSync, watch, type FSWatcher } from 'node:fs';
import { dirname } from 'node:path';
import { eventFile, eventFiles, type LoggedEvent } from '../os/event-log.ts';
import type { NodeLayout } from '../os/layout.ts';

/** The watch of the folder ends unnoticed when the folder is replaced, and the system may have no watch left (inotify(7)). */
const POLL_MS = 2000;

/** Calls `onEvent` for each new event. Returns the function that stops it. */
export function tailEvents(layout: NodeLayout, onEvent: (event: LoggedEvent) => void): () => void {
  const file = eventFile(layout);
  const first = statSync(file, { throwIfNoEntry: false });
  let inode = first?.ino ?? 0;
  let offset = first?.size ?? 0;
  const take = (path: string): void => {
    const { text, end } = readFrom(path, offset);
    offset = end;
    for (const line of text.split('\n')) {
      const event = parseEvent(line);
      if (event !== null) onEvent(event);
    }
  };
  const look = (): void => {
    const now = statSync(file, { throwIfNoEntry: false });
    if (now === undefined) return;
    if (now.ino !== inode) {
      // After a rotation, read the rest of the former file, then the files rotated since, then the new one.
      const files = eventFiles(layout).slice(0, -1);
      const at = files.findIndex((one) => statSync(one, { throwIfNoEntry: false })?.ino === inode);
      for (const one of at < 0 ? [] : files.slice(at)) {
        take(one);
        offset = 0;
      }
      inode = now.ino;
      offset = 0;
    }
    if (now.size < offset) offset = 0;
    if (now.size > offset) take(file);
  };
  const watcher = watchFolder(dirname(file), look);
  const timer = setInterval(look, watcher === null ? POLL_MS / 10 : POLL_MS);
  return () => {
    clearInterval(timer);
    watcher?.close();
  };
}

export function watchFolder(folder: string, onChange: () => void): FSWatcher | null {
  try {
    return watch(folder, onChange).on('error', () => undefined);
  } catch {
    return null;
  }
}

function readFrom(path: string, offset: number): { text: string; end: number } {
  const descriptor = openSync(path, 'r');
  try {
    const chunks: Buffer[] = [];
    let at = offset;
    for (;;) {
      const chunk = Buffer.alloc(64 * 1024);
      const length = readSync(descriptor, chunk, 0, chunk.length, at);
      if (length === 0) break;
      chunks.push(chunk.subarray(0, length));
      at += length;
    }
    // Stop after the last complete line, so that no character is split.
    const all = Buffer.concat(chunks);
    const whole = all.lastIndexOf(0x0a) + 1;
    return { text: all.subarray(0, whole).toString('utf8'), end: offset + whole };
  } finally {
    closeSync(descriptor);
  }
}

function parseEvent(line: string): LoggedEvent | null {
  try {
    return JSON.parse(line) as LoggedEvent;
  } catch {
    return null;
  }
}
