/** Merges the tasks and the events of the nodes into one list, and filters it. Pure. */
import { matchesSearch } from '../../../agent/core/search-text.ts';
import type { HostEvent, Task } from '../../../electron/host/api.ts';

type Severity = HostEvent['severity'];

export type Entry = { readonly key: string; readonly timeMs: number } & (
  | { readonly kind: 'task'; readonly task: Task }
  | { readonly kind: 'event'; readonly event: HostEvent }
);

/** An empty value filters nothing. */
export interface ActivityFilter {
  readonly text: string;
  /** `tasks`, `events`, or the source of some events. */
  readonly show: string;
  readonly node: string;
  readonly atLeast: string;
}

const SEVERITIES: readonly string[] = ['info', 'notice', 'warning', 'error'] satisfies Severity[];

const rateTask = ({ outcome }: Task): Severity =>
  outcome === 'failed' ? 'error' : outcome === 'broken-off' ? 'warning' : 'notice';

export const showsTasks = ({ show }: ActivityFilter): boolean => show === '' || show === 'tasks';

/**
 * The newest entry comes first. The back end has already searched `tasks` for the text. `hasOlderTasks`: the list then ends with the
 * oldest task, because older events would seem to have happened without any task.
 */
export function listEntries(
  tasks: readonly Task[],
  events: readonly HostEvent[],
  filter: ActivityFilter,
  hasOlderTasks: boolean,
): Entry[] {
  const passes = (severity: Severity, node: string): boolean =>
    SEVERITIES.indexOf(severity) >= SEVERITIES.indexOf(filter.atLeast) && ['', node].includes(filter.node);
  const oldestMs = hasOlderTasks && showsTasks(filter) ? (tasks.at(-1)?.startedMs ?? 0) : 0;
  const isWanted = ({ hostName, message, severity, source, timeMs }: HostEvent): boolean =>
    timeMs >= oldestMs &&
    ['', 'events', source].includes(filter.show) &&
    passes(severity, hostName) &&
    matchesSearch(`${hostName} ${source} ${message}`, filter.text);
  return [
    ...tasks
      .filter((task) => showsTasks(filter) && passes(rateTask(task), task.node))
      .map((task): Entry => ({ kind: 'task', key: `task ${task.id}`, timeMs: task.startedMs, task })),
    ...events
      .filter(isWanted)
      .map((event): Entry => ({ kind: 'event', key: `event ${event.id}`, timeMs: event.timeMs, event })),
  ].sort((a, b) => b.timeMs - a.timeMs);
}
