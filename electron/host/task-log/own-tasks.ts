/**
 * Records the tasks that no agent records: those on clusters without an agent, and installations that failed or removed the
 * agent. This app keeps them in its settings, in the format of the agents.
 */
import { join } from 'node:path';
import { TASK_FORMAT, latest, shortSteps, type Task } from '../../../agent/core/task-log/task.ts';
import { appendTo, readTasks } from '../../../agent/os/task-files.ts';
import { isLiving, processMark } from '../../../agent/os/process-state.ts';
import type { ClusterView, EndedApply, OperationKind, OperationView } from '../api.ts';

interface OwnTaskPorts {
  readonly settingsDirectory: string;
  /** Tells whether the nodes of the cluster record their tasks themselves. */
  keepsTaskLog(clusterId: string): boolean;
  /** Applies of corosync.conf on other clusters, which have a record of their own: by the name of one, or all. */
  applies(cluster: string | null): readonly EndedApply[];
  /** The log of the Proxmox VE demo, which is kept in memory. Null if the cluster is another one, or if that demo is not running. */
  demoLog(clusterId: string | null): { readonly tasks: Task[]; readonly history: { all(): EndedApply[] } } | null;
  /** The person who uses the app now: `ann@laptop`. */
  author(): string;
  warn(message: string): void;
}

/** Operations that are not recorded here: applies are in their own history, a rolling run notes itself, and a network test changes nothing. */
const WITHOUT: ReadonlySet<OperationKind> = new Set(['apply-conf', 'rolling', 'test-network']);

export class OwnTasks {
  readonly #ports: OwnTaskPorts;
  readonly #folder: string;
  readonly #append: (task: Task) => void;
  readonly #startedMs = Date.now();
  readonly #process = processMark(process.pid);

  constructor(ports: OwnTaskPorts) {
    this.#ports = ports;
    this.#folder = join(ports.settingsDirectory, 'tasks');
    this.#append = appendTo(this.#folder, (message) => ports.warn(message));
  }

  /** Call this when an operation begins, and the returned function when it ends. */
  begin(operation: OperationView): (end: OperationView) => void {
    const { clusterId, kind } = operation;
    const by = this.#ports.author();
    const demo = clusterId === null ? null : this.#ports.demoLog(clusterId);
    if (demo !== null && !WITHOUT.has(kind)) {
      const note = (view: OperationView): void => void demo.tasks.push(taskOf(view, by));
      note(operation);
      return note;
    }
    const isOurs = kind === 'uninstall-agent' || (clusterId !== null && !this.#ports.keepsTaskLog(clusterId));
    const isNoted = isOurs && !WITHOUT.has(kind);
    if (isNoted) this.#append({ ...taskOf(operation, by), ...(this.#process !== null && { process: this.#process }) });
    return (end) => {
      if (isNoted || (kind === 'install-agent' && end.state !== 'done')) this.#append(taskOf(end, by));
    };
  }

  /** Records the beginning or the end of a task that is no operation. */
  note(task: Task): void {
    this.#append(task);
  }

  /** The tasks of one cluster, or all. */
  all(cluster: LoggedCluster | null = null): Task[] {
    const wanted = latest(readTasks(this.#folder)).filter((task) => cluster === null || belongsTo(task, cluster));
    const tasks = wanted.map((task): Task => {
      const isBroken = task.process === undefined ? task.startedMs < this.#startedMs : !isLiving(task.process);
      // A rolling update goes on when the app is back.
      return task.outcome === 'running' && isBroken && !task.kind.startsWith('rolling-')
        ? { ...task, outcome: 'broken-off', detail: 'The app exited before the task finished.' }
        : task;
    });
    const demo = this.#ports.demoLog(cluster?.id ?? null);
    const applies = [...this.#ports.applies(cluster?.name ?? null), ...(demo?.history.all() ?? [])];
    return [...tasks, ...latest(demo?.tasks ?? []), ...applies.map(taskOfApply)];
  }
}

type LoggedCluster = Pick<ClusterView, 'id' | 'name'> & { readonly members: readonly { readonly name: string }[] };

/** Earlier releases did not store the cluster, and an installation has none. Then the node decides. */
const belongsTo = ({ cluster, node }: Task, { id, members }: LoggedCluster): boolean =>
  cluster === undefined ? members.some(({ name }) => name === node) : cluster === id;

function taskOf(operation: OperationView, by: string): Task {
  const { clusterId, endedMs, error, id, kind, result, startedMs, state, steps, title } = operation;
  return {
    format: TASK_FORMAT,
    id,
    kind,
    title,
    by,
    from: null,
    startedMs,
    endedMs,
    outcome: state,
    node: steps[0]?.where ?? '',
    detail: error ?? (state === 'done' ? result : ''),
    steps: shortSteps(steps),
    ...(clusterId !== null && { cluster: clusterId }),
  };
}

const OUTCOME = { confirmed: 'done', reverted: 'undone', refused: 'failed' } as const;

function taskOfApply({
  author,
  by,
  changes,
  endedMs,
  id,
  incomplete,
  leader,
  outcome,
  reason,
  startedMs,
  version,
}: EndedApply): Task {
  return {
    format: TASK_FORMAT,
    id,
    kind: 'apply-conf',
    title: `Apply corosync.conf${version === 0 ? '' : ` version ${version}`}`,
    by: author,
    from: null,
    node: leader,
    startedMs,
    endedMs,
    outcome: incomplete === undefined ? OUTCOME[outcome] : 'failed',
    detail: by === author ? reason : `${reason} (${by})`,
    steps: [{ title: 'Changes', state: 'done', output: [...changes] }],
  };
}
