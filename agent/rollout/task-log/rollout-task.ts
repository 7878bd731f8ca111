/** The record of a rollout as a task. Every node derives the same task from it, so that nobody has to send it. Pure. */
import { isOpen, wordsOf, type Rollout } from '../../core/rollout/record.ts';
import { TASK_FORMAT, type Task, type TaskOutcome } from '../../core/task-log/task.ts';

const OUTCOME = { confirmed: 'done', reverted: 'undone', refused: 'failed' } as const;

export function taskOfRollout(rollout: Rollout): Task {
  const { author, change, from = null, id, outcome, startedMs, startedOn } = rollout;
  const state: TaskOutcome = isOpen(rollout) ? 'running' : OUTCOME[outcome?.kind ?? 'refused'];
  const sentences = change.kind === 'conf' ? change.sentences : [];
  return {
    format: TASK_FORMAT,
    id,
    ...wordsOf(rollout).task,
    by: author,
    from,
    node: startedOn,
    startedMs,
    endedMs: outcome?.atMs ?? null,
    outcome: state,
    detail: outcome === null ? '' : `${outcome.reason}${outcome.by === author ? '' : ` (${outcome.by})`}`,
    ...(sentences.length > 0 && { steps: [{ title: 'Changes', state: 'done', output: [...sentences] }] }),
  };
}
