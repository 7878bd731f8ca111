/** Writes down a task while it is done: first that it began, then how it ended. */
import { randomUUID } from 'node:crypto';
import type { AsksNode, NodeLayout } from '../../os/layout.ts';
import { loginOf, type Login } from '../../os/login.ts';
import { processMark } from '../../os/process-state.ts';
import { Cancelled, type Step, type Watcher } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { latest, matching, shortSteps, TASK_FORMAT, type Task, type TaskQuery } from '../../core/task-log/task.ts';
import { appendTo, countNewer, readTasks, taskFolder } from '../../os/task-files.ts';
import { markChange } from './change-mark.ts';

export interface TaskBegun {
  readonly kind: string;
  readonly title: string;
  /** The person, where the caller knows more than this machine: `ann@laptop`. */
  readonly by?: string | undefined;
}

export interface TaskLog {
  /** Does the work, and writes down how it ended. Rejects as the work does. */
  record<T>(begun: TaskBegun, watcher: Watcher, work: (watcher: Watcher) => Promise<T>): Promise<T>;
  /** The newest first. */
  search(query: TaskQuery): Task[];
  /** Number of lines on this node's disk that only a newer agent can read. */
  newer(): number;
}

export interface TaskLogPorts extends AsksNode {
  readonly login: Login;
  readonly process: string | null;
  now(): number;
  /** Never throws. */
  append(task: Task): void;
  /** Every line, the oldest first. */
  read(): Task[];
  newer(): number;
}

export const taskLog = (ports: TaskLogPorts): TaskLog => ({
  newer: ports.newer,
  search: (query) => matching(latest(ports.read()), query),
  record: async (begun, watcher, work) => {
    const { append, login, node, now, process: mark } = ports;
    const steps = new Map<string, Step>();
    const task: Task = {
      format: TASK_FORMAT,
      id: randomUUID(),
      kind: begun.kind,
      title: begun.title,
      by: begun.by ?? `${login.user}@${node}`,
      from: login.from,
      node,
      startedMs: now(),
      endedMs: null,
      outcome: 'running',
      detail: '',
      ...(mark !== null && { process: mark }),
    };
    append(task);
    const end = (outcome: Task['outcome'], detail: string): void =>
      append({ ...task, outcome, detail, endedMs: now(), steps: shortSteps([...steps.values()]) });
    const onStep = (step: Step): void => {
      steps.set(step.id, step);
      watcher.onStep(step);
    };
    try {
      const result = await work({ signal: watcher.signal, onStep });
      end('done', '');
      return result;
    } catch (error) {
      end(
        error instanceof Cancelled || (error instanceof Error && error.cause instanceof Cancelled)
          ? 'cancelled'
          : 'failed',
        messageOf(error),
      );
      throw error;
    }
  },
});

/** The log of this node, for the person who started this process. */
export function ownTaskLog(
  layout: NodeLayout,
  warn: (message: string) => void,
  login: Login = loginOf(process.pid),
): TaskLog {
  const append = appendTo(taskFolder(layout), warn);
  return taskLog({
    get node() {
      return layout.hostname;
    },
    login,
    process: processMark(process.pid),
    now: Date.now,
    append(task) {
      markChange(layout, task);
      append(task);
    },
    read: () => readTasks(taskFolder(layout)),
    newer: () => countNewer(taskFolder(layout)),
  });
}
