/** Runs an operation on a storage as a procedure of one step, and records it in the log of tasks. */
import type { GuestPorts } from '../../guests/guest-ports.ts';
import { Procedure, type Say, type Watcher } from '../../core/procedure.ts';

interface NamedTask {
  readonly kind: string;
  readonly title: string;
  readonly by: string | undefined;
}

/** `command`: does the same by hand. */
export const oneStepTask = <T>(
  { tasks }: Pick<GuestPorts, 'tasks'>,
  task: NamedTask,
  command: string,
  watcher: Watcher,
  work: (say: Say) => Promise<T>,
): Promise<T> =>
  tasks.record(task, watcher, (watched) =>
    new Procedure([{ id: task.kind, title: task.title, command }], watched).step(task.kind, work),
  );
