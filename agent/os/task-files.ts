/**
 * The tasks on this node's disk, in /var/lib/ringmaster/tasks: a file for each year, with one JSON document a line. A task has a line
 * for its beginning and one for its end. Every process of the node appends to them, and nothing is ever removed.
 */
import { mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { appendLine } from './durable-file.ts';
import type { NodeLayout } from './layout.ts';
import { messageOf } from '../core/result.ts';
import { isNewerTask, readTask, type Task } from '../core/task-log/task.ts';

export const TASKS = 'tasks';
const NAME = /^\d{4}\.jsonl$/;

export const taskFolder = ({ home }: Pick<NodeLayout, 'home'>): string => join(home, TASKS);

/** Appends tasks, and warns when that fails: a full disk must not stop what a task does. */
export const appendTo =
  (folder: string, warn: (message: string) => void) =>
  (task: Task): void => {
    try {
      append(folder, task);
    } catch (error) {
      warn(`"${task.title}" could not be written to the task log: ${messageOf(error)}`);
    }
  };

function append(folder: string, task: Task): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  // The end of a task stands in the file of its beginning.
  appendLine(join(folder, `${new Date(task.startedMs).getUTCFullYear()}.jsonl`), JSON.stringify(task));
}

function taskFiles(folder: string): string[] {
  try {
    return readdirSync(folder)
      .filter((name) => NAME.test(name))
      .sort()
      .map((name) => join(folder, name));
  } catch {
    return [];
  }
}

/** Every line, the oldest first. */
export const readTasks = (folder: string): Task[] => linesIn(folder).flatMap((line) => readTask(line) ?? []);

/** The task of the last line, without the cost of reading the others; null when there is none. */
export function lastTask(folder: string): Task | null {
  const path = taskFiles(folder).at(-1);
  const text = path === undefined ? '' : readFileSync(path, 'utf8').trimEnd();
  return readTask(text.slice(text.lastIndexOf('\n') + 1));
}

/** The number of lines that only a newer agent can read. They stay in their files. */
export const countNewer = (folder: string): number => linesIn(folder).filter(isNewerTask).length;

const linesIn = (folder: string): string[] =>
  taskFiles(folder).flatMap((path) =>
    readFileSync(path, 'utf8')
      .split('\n')
      .filter((line) => line !== ''),
  );

/** Changes whenever a process has added a line. */
export const sizeOfTasks = (folder: string): number =>
  taskFiles(folder).reduce((sum, path) => sum + (statSync(path, { throwIfNoEntry: false })?.size ?? 0), 0);
