/**
 * A task is one thing that somebody did to a host or a cluster: who began it, from where, and how it ended. The model is Proxmox
 * VE's task log. Every node keeps all tasks for ever. Pure.
 */
import { counted } from '../counted.ts';
import * as z from 'zod/mini';
import { matchesSearch } from '../search-text.ts';

/** Number of the stored format: raised when an older agent would misread a task. */
export const TASK_FORMAT = 1;

const outcome = z.enum([
  'running',
  'done',
  'failed',
  'cancelled',
  /** The task was done, and then taken back. */
  'undone',
  /** Its program ended before the task did. */
  'broken-off',
]);
export type TaskOutcome = z.infer<typeof outcome>;

const step = z.object({ title: z.string(), state: z.string(), output: z.array(z.string()) });
export type TaskStep = z.infer<typeof step>;

const task = z.object({
  format: z.literal(TASK_FORMAT),
  id: z.string(),
  /** Programs read this word: `join`, `apply-conf`. */
  kind: z.string(),
  /** The request in words: "Add pve4 to corosync.conf". */
  title: z.string(),
  /** The person: `ann@laptop`. */
  by: z.string(),
  /** The address of the computer that they used; null for the node itself, or when unknown. */
  from: z.nullable(z.string()),
  /** The host on which it was begun. */
  node: z.string(),
  /** Milliseconds since 1970, by that host's clock. */
  startedMs: z.number(),
  endedMs: z.nullable(z.number()),
  outcome,
  /** The result or the reason of a failure, as a sentence; '' when there is none. */
  detail: z.string(),
  steps: z.optional(z.array(step)),
  /** The nodes that a task `remove-node` removes. Older agents name them only in the title. */
  leaving: z.optional(z.array(z.string())),
  /** The id of the cluster, in the app's own log, which has the tasks of several. */
  cluster: z.optional(z.string()),
  /** The process that does it (processMark). Only of use on its own node. */
  process: z.optional(z.string()),
});

export type Task = z.infer<typeof task>;

/** Returns null for a line that a crash has cut short, and for a newer format. */
export function readTask(text: string): Task | null {
  try {
    return parseTask(JSON.parse(text));
  } catch {
    return null;
  }
}

/** Is it a task in a format that this agent does not know yet? */
export function isNewerTask(text: string): boolean {
  try {
    return z.object({ format: z.number() }).parse(JSON.parse(text)).format > TASK_FORMAT;
  } catch {
    return false;
  }
}

export const parseTask = (value: unknown): Task | null => task.safeParse(value).data ?? null;

export const isOver = ({ outcome: state }: Task): boolean => state !== 'running';

/** The last word on each task, the newest task first. `lines`: as they were written. */
export function latest(lines: readonly Task[]): Task[] {
  const found = new Map<string, Task>();
  for (const one of lines) {
    const known = found.get(one.id);
    // A copy from another node may arrive after the end.
    if (known === undefined || !isOver(known)) found.set(one.id, one);
  }
  return [...found.values()].sort((a, b) => b.startedMs - a.startedMs || (a.id < b.id ? 1 : -1));
}

export interface TaskQuery {
  /** Words that all occur in a task: in its title, person, computer, node, kind, outcome or detail. */
  readonly text?: string | undefined;
  /** Tasks that began before this time. Milliseconds since 1970. */
  readonly beforeMs?: number | undefined;
  readonly sinceMs?: number | undefined;
  readonly most: number;
}

/** Users search for the label that they see, where it differs from the stored value. */
const OUTCOME_LABELS: Readonly<Partial<Record<TaskOutcome, string>>> = {
  cancelled: 'canceled',
  undone: 'rolled back',
  'broken-off': 'interrupted',
};

export function matching(tasks: readonly Task[], { text = '', beforeMs, sinceMs, most }: TaskQuery): Task[] {
  const found = tasks.filter((one) => {
    if (beforeMs !== undefined && one.startedMs >= beforeMs) return false;
    if (sinceMs !== undefined && one.startedMs < sinceMs) return false;
    const { by, detail, from, kind, node, outcome: state, title } = one;
    const result = `${state} ${OUTCOME_LABELS[state] ?? ''}`;
    return matchesSearch([title, by, from ?? '', node, kind, result, detail].join('\n'), text);
  });
  return found.slice(0, most);
}

/** Characters of output that a task keeps: the last lines of a step say how it ended. */
const MAX_OUTPUT = 4_000;

interface LongStep extends Omit<TaskStep, 'output'> {
  readonly output: readonly string[];
}

export function shortSteps(steps: readonly LongStep[]): TaskStep[] {
  const most = Math.floor(MAX_OUTPUT / Math.max(1, steps.length));
  return steps.map(({ title, state, output }) => {
    let left = most;
    const kept = output.toReversed().filter((line) => (left -= line.length) >= 0);
    const missing = output.length - kept.length;
    return {
      title,
      state,
      output: [...(missing > 0 ? [`(${counted(missing, 'line is', 'lines are')} not kept)`] : []), ...kept.reverse()],
    };
  });
}
