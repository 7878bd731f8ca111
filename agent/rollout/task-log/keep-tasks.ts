/**
 * Runs in pmxcfs: has every node of a cluster keep the tasks of all. A node puts its own tasks into the tree, where each other node
 * takes them from and writes them to its disk. Those that are rollouts each node reads from their records.
 */
import { leavingIn } from '../../core/health/older-findings.ts';
import type { regularly } from '../../os/regularly.ts';
import { messageOf } from '../../core/result.ts';
import type { TreeAccess } from '../../node/node.ts';
import { knownRun } from '../../node/rolling-run.ts';
import { FOLDER, errnoOf } from '../../core/tree/file-calls.ts';
import { RUN_FILE, taskOfRun } from '../../core/rolling/run-task.ts';
import { HISTORY, RECORD_FILE, TASKS } from '../../core/rollout/record.ts';
import { endedRollouts, lastRollout } from '../store.ts';
import { makeFolder, namesIn, readOrNull, toBase64 } from '../../node/tree/tree-files.ts';
import { taskOfRollout } from './rollout-task.ts';
import { isOver, latest, readTask, type Task } from '../../core/task-log/task.ts';
import { idIn, nameAtEnd, nameByTime, oldestFirst } from '../record-names.ts';

/** Tasks that stay in the tree: a node that was away takes them from there. */
const SHARED = 500;
/** A host that joins brings no more of its own past along. */
const BROUGHT = 100;
const POLL_MS = 2_000;

export interface TaskKeeperPorts {
  /** The name of this node. */
  readonly node: string;
  readonly tree: TreeAccess;
  readonly regularly: typeof regularly;
  /** The tasks on this node's disk. */
  readonly disk: {
    /** Changes whenever a process has added a task. */
    size(): number;
    read(): Task[];
    append(task: Task): void;
  };
  /** Does the process that does a task still live? */
  isLiving(mark: string): boolean;
  now(): number;
  log(severity: 'warning', message: string): void;
}

export interface TaskKeeper {
  /** A path of the tree was changed by any node; '' for all of them. */
  treeChanged(path: string): void;
  /** Looks now. Resolves when what there was is written, or cannot be. */
  look(): Promise<void>;
  close(): void;
}

const isDepartureOf = (task: Task, node: string): boolean =>
  task.kind === 'dissolve' || (task.kind === 'remove-node' && leavingIn(task).includes(node));

export function keepTasks(ports: TaskKeeperPorts): TaskKeeper {
  const { disk, isLiving, log, now, tree } = ports;
  /** The tasks on this node's disk, and whether their end is there too. */
  const kept = new Map<string, boolean>();
  /** The outcome of each task of this node that the tree has. */
  const shared = new Map<string, string>();
  /** The tasks that this node had begun before the first look; null until then. The tree has never had a later one. */
  let earlier: ReadonlySet<string> | null = null;
  let size = -1;
  let own: Task[] = [];
  let departures: Task[] = [];
  let isChanged = true;
  let running: Promise<void> | null = null;
  let said = '';

  const keep = (task: Task): void => {
    if (kept.get(task.id) === true || (kept.has(task.id) && !isOver(task))) return;
    disk.append(task);
    kept.set(task.id, isOver(task));
  };

  function readDisk(): void {
    const present = disk.size();
    if (present === size) return;
    size = present;
    const lines = disk.read();
    const begunHere = new Set(lines.flatMap((task) => (task.process === undefined ? [] : task.id)));
    const tasks = latest(lines);
    for (const task of tasks) kept.set(task.id, isOver(task));
    departures = tasks.filter((task) => !isOver(task) && isDepartureOf(task, ports.node));
    const past = (earlier ??= begunHere);
    // After the clock was set back, a new task is not among the latest.
    own = tasks.filter(({ id }) => begunHere.has(id)).filter(({ id }, index) => index < BROUGHT || !past.has(id));
  }

  /** A program that was killed has not written how its task ended. */
  function endBroken(): void {
    own = own.map((task) => {
      if (isOver(task) || isLiving(task.process ?? '')) return task;
      const detail = 'The process running this task exited before the task finished.';
      const ended: Task = { ...task, outcome: 'broken-off', detail, endedMs: now() };
      keep(ended);
      return ended;
    });
  }

  /** A node that leaves loses the tree before the rollout of its departure ends. That it is a host of its own tells the end. */
  async function endDeparture(): Promise<void> {
    if (departures.length === 0 || (await tree.status())?.mode !== 'local') return;
    for (const task of departures) keep({ ...task, outcome: 'done', endedMs: now() });
  }

  async function share(): Promise<void> {
    const due = own.filter((task) => shared.get(task.id) !== task.outcome);
    if (due.length === 0) return;
    const status = await tree.status();
    if (status?.writability.kind !== 'writable') return;
    const names = oldestFirst(await namesIn(tree, TASKS));
    for (const { process: _, ...task } of due.toReversed()) {
      const name = earlier?.has(task.id) === true ? nameByTime(task, names) : nameAtEnd(task, names);
      // The tree had it once, and has made room for newer ones.
      const isPast = names.length >= SHARED && !names.includes(name) && oldestFirst([...names, name])[0] === name;
      const present = readTask((await readOrNull(tree, `${TASKS}/${name}`)) ?? '');
      if (!isPast && present?.outcome !== task.outcome) {
        for (const folder of [FOLDER, TASKS]) await makeFolder(tree, folder);
        await tree.write(`${TASKS}/${name}`, toBase64(`${JSON.stringify(task)}\n`));
      }
      shared.set(task.id, task.outcome);
    }
    for (const name of oldestFirst(await namesIn(tree, TASKS)).slice(0, -SHARED))
      await tree.remove(`${TASKS}/${name}`).catch(() => undefined);
  }

  async function take(): Promise<void> {
    const last = await lastRollout(tree);
    const ended = await endedRollouts(tree, (id) => kept.get(id) === true);
    for (const rollout of [...ended.reverse(), ...(last === null ? [] : [last])]) keep(taskOfRollout(rollout));
    const run = await knownRun(tree);
    if (run !== null) keep(taskOfRun(run));
    for (const name of await namesIn(tree, TASKS)) {
      if (kept.get(idIn(name)) === true) continue;
      const task = readTask((await readOrNull(tree, `${TASKS}/${name}`)) ?? '');
      if (task !== null) keep(task);
    }
  }

  async function work(): Promise<void> {
    readDisk();
    endBroken();
    await endDeparture();
    if (isChanged) {
      isChanged = false;
      await take();
    }
    await share();
  }

  function look(): Promise<void> {
    return (running ??= work()
      .then(() => {
        said = '';
      })
      .catch((error: unknown) => {
        isChanged = true;
        // The tree has no quorum, or the ring changes. The next look tries again.
        if (['EACCES', 'EIO'].includes(errnoOf(error) ?? '') || messageOf(error) === said) return;
        said = messageOf(error);
        log('warning', `the task log is incomplete: ${said}`);
      })
      .finally(() => (running = null)));
  }

  const end = ports.regularly(POLL_MS, () => void look());
  return {
    look,
    treeChanged: (path) => {
      if (['', RECORD_FILE, RUN_FILE].includes(path) || path.startsWith(`${HISTORY}/`) || path.startsWith(`${TASKS}/`))
        isChanged = true;
    },
    close: end,
  };
}
