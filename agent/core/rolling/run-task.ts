/** Where a rolling run is stored in /etc/pve, and its entry in the task log. */
import { FOLDER } from '../tree/file-calls.ts';
import type { Run } from './run.ts';
import { stateWords, titleOf } from './words.ts';
import { TASK_FORMAT, type Task } from '../task-log/task.ts';

export const RUN_FILE = `${FOLDER}/rolling.json`;

/** Every node derives the same task from the record, so the task outlives each leader. */
export function taskOfRun(run: Run): Task {
  const { author, from, id, kind, nodes, notes, outcome, startedMs, startedOn } = run;
  return {
    format: TASK_FORMAT,
    id,
    kind: `rolling-${kind}`,
    title: titleOf(run),
    by: author,
    from,
    node: startedOn,
    startedMs,
    endedMs: outcome?.atMs ?? null,
    outcome: outcome === null ? 'running' : outcome.kind === 'done' ? 'done' : 'cancelled',
    detail: outcome === null ? '' : [...(outcome.kind === 'done' ? [] : [stateWords(run)]), ...notes].join(' '),
    ...(outcome !== null && {
      steps: nodes.map(({ name, state }) => ({ title: name, state: state === 'done' ? state : 'skipped', output: [] })),
    }),
  };
}
