/** The log of tasks inside pmxcfs, on a real node. */
import type { Engine } from '../../core/engine/engine.ts';
import { preferredEngine } from '../../os/engine-preference.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { isLiving, processMark } from '../../os/process-state.ts';
import type { ConfAttempt } from '../../pmxcfs/checked-tree.ts';
import { nodeClock } from '../../node/clock.ts';
import { noteRefusedEdit } from './hand-edit.ts';
import { keepTasks, type TaskKeeper, type TaskKeeperPorts } from './keep-tasks.ts';
import { appendTo, readTasks, sizeOfTasks, taskFolder } from '../../os/task-files.ts';

export interface OpenTasks extends TaskKeeper {
  /** A program on this node has written corosync.conf, or tried to. */
  confWritten(attempt: ConfAttempt): void;
}

interface Options extends Pick<TaskKeeperPorts, 'tree' | 'regularly'> {
  /** Null in local mode. */
  readonly engine: Pick<Engine, 'status'> | null;
  readonly log: (severity: 'warning', message: string) => void;
}

export function openTasks(layout: NodeLayout, { engine, log, regularly, tree }: Options): OpenTasks {
  const folder = taskFolder(layout);
  const append = appendTo(folder, (message) => log('warning', message));
  const disk = { append, read: () => readTasks(folder), size: () => sizeOfTasks(folder) };
  const keeper = keepTasks({ node: layout.hostname, tree, disk, isLiving, now: Date.now, log, regularly });
  return {
    ...keeper,
    confWritten: (attempt) => {
      if (engine === null) return;
      const ports = {
        hostname: layout.hostname,
        tree,
        clock: nodeClock,
        append,
        process: processMark(process.pid),
        engine: () => preferredEngine(layout),
      };
      void noteRefusedEdit(ports, attempt);
    },
  };
}
