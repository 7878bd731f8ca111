/** Reads why the HA of Proxmox VE could not start or stop a guest. The LRM only logs that it failed, and the task log has the cause. Pure. */
import { readScript } from '../../os/read-script.ts';
import { withValues } from '../shell-word.ts';
import { withoutSecrets } from './secrets.ts';
import { SECRET_LINES } from './secret-lines.ts';

/** The last start or stop of a guest on one node, if it has failed. */
export interface FailedTask {
  readonly upid: string;
  readonly operation: 'start' | 'stop';
  /** The line that names the cause, and the task type or program that has written it. */
  readonly tool: string;
  readonly text: string;
}

/**
 * Prints the ID of each guest in the error state, and then the end of its newest task log if that has an error. The fifth field of a
 * UPID is its time, whose last digit names the folder (PVE/UPID.pm). "active" has a task before "index" does.
 */
export const FAILED_TASKS_SHELL = withValues(readScript('failed-tasks.sh', import.meta.url), {
  secret_lines: SECRET_LINES,
});

/** The guests that were in the error state when the question was asked. */
export const listAskedGuests = (text: string): string[] => text.match(/^(?:vm|ct):\d+$/gm) ?? [];

export function readFailedTasks(text: string): Record<string, FailedTask> {
  const tasks = text.matchAll(/^((?:vm|ct):\d+) (UPID:(?:[^:]+:){4}(\w+):\S+)((?:\n(?:TASK ERROR|kvm): .*)+)/gm);
  return Object.fromEntries(
    [...tasks].flatMap(([, sid = '', upid = '', type = '', log = '']) => {
      const lines = log.trim().split('\n');
      const toolError = lines.find((line) => line.startsWith('TASK'));
      // qemu-server reports only the exit code of QEMU, which has printed its reason before.
      const ofQemu = toolError?.includes('QEMU exited with code')
        ? lines.findLast((line) => line.startsWith('kvm: ') && !line.includes(' warning: '))
        : undefined;
      const line = ofQemu ?? toolError;
      if (line === undefined) return [];
      const operation = type.endsWith('start') ? 'start' : 'stop';
      return [[sid, { upid, operation, tool: ofQemu === undefined ? type : 'kvm', text: withoutSecrets(line) }]];
    }),
  );
}
