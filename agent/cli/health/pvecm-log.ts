/** `pvecm log`: lists the changes of the cluster and its hosts, with their authors and results. */
import type { Command } from 'commander';
import { TASK_FORMAT, type Task } from '../../core/task-log/task.ts';
import { inLines, visibleLine } from '../../core/visible-text.ts';
import { answer, jsonOption, wholeNumberFrom, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { time } from '../pvecm-output.ts';
import { readTime } from './since-time.ts';
import { complain } from '../terminal.ts';

interface LogOptions extends JsonOption {
  readonly since?: number;
  readonly limit: number;
  readonly details?: boolean;
}

const USUAL = 50;

export function addLogCommand(program: Command, { node }: PvecmContext): void {
  program
    .command('log [words...]')
    .description('show or search the task log: who changed what, and the result')
    .option('--since <time>', 'only tasks started since this time, such as 2026-12-24 or 2026-12-24T18:30', readTime)
    .option('--limit <number>', 'maximum number of tasks', wholeNumberFrom(1), USUAL)
    .option('--details', 'include the steps of each task')
    .addOption(jsonOption)
    .action((words: readonly string[], { details = false, limit, since, ...options }: LogOptions) => {
      const tasks = node.tasks.search({ text: words.join(' '), sinceMs: since, most: limit });
      answer(options, { tasks }, formatTasks(tasks, details));
      const newer = node.tasks.newer();
      if (newer > 0) complain(newerTasks(newer));
    });
}

const newerTasks = (count: number): string =>
  `${count} lines of the task log have a newer format than this agent can read (${TASK_FORMAT}). These lines are preserved; upgrade the agent to see them.\n`;

const STATE: Readonly<Record<Task['outcome'], string>> = {
  running: 'running',
  done: 'done',
  failed: 'failed',
  cancelled: 'cancelled',
  undone: 'rolled back',
  'broken-off': 'interrupted',
};

export function formatTasks(tasks: readonly Task[], details: boolean): string {
  if (tasks.length === 0) return 'No matching tasks found.\n';
  return tasks.map((task) => formatTask(inLines(task), task.steps ?? [], details)).join('');
}

function formatTask(
  { by, detail, from, node, outcome, startedMs, title }: Task,
  steps: NonNullable<Task['steps']>,
  details: boolean,
): string {
  const origin = from === null ? '' : ` from ${from}`;
  const lines = [
    `${time(startedMs)}  ${STATE[outcome].padEnd(11)}  ${title}`,
    `    by ${by}${origin}, on ${node}${detail === '' ? '' : `: ${detail}`}`,
    ...(details
      ? steps.flatMap((step) => [
          `    ${visibleLine(step.title)}: ${step.state}`,
          ...step.output.flatMap((text) => text.split('\n').map((line) => `      ${line}`)),
        ])
      : []),
  ];
  return `${lines.join('\n')}\n`;
}
