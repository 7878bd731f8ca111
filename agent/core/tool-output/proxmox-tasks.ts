/** Reads why the HA of Proxmox VE could not start or stop a guest. The LRM only logs that it failed, and the task log has the cause. Pure. */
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

const MAX_GUESTS = 40;

/**
 * Prints the ID of each guest in the error state, and then the end of its newest task log if that has an error. The fifth field of a
 * UPID is its time, whose last digit names the folder (PVE/UPID.pm). "active" has a task before "index" does.
 */
export const FAILED_TASKS_SHELL = String.raw`sids=$(timeout -k 1 2 cat /etc/pve/ha/manager_status 2>/dev/null | tr -d ' \n' |
  grep -oE '"(vm|ct):[0-9]+":[{][^{}]*"state":"error"' | cut -d '"' -f 2)
[ -n "$sids" ] || exit 0
echo "$sids"
cd /var/log/pve/tasks 2>/dev/null || exit 0
for sid in $(echo "$sids" | sort | head -n ${MAX_GUESTS}); do
  upid=$(grep -ashoE "^UPID:[^:/ ]+(:[0-9A-F]+){3}:(qm|vz)(start|stop|shutdown):$(echo "$sid" | cut -d : -f 2):[^:/ ]+:" index.1 index active | LC_ALL=C sort -s -t : -k 5,5 -k 4,4 | tail -n 1)
  [ -n "$upid" ] || continue
  end=$(tail -n 4 "$(echo "$upid" | cut -d : -f 5 | cut -c 8)/$upid" 2>/dev/null | grep -aE '^(TASK ERROR|kvm): ')
  printf '%s\n' "$end" | tail -n 1 | grep -aq '^TASK' || continue
  echo "$sid $upid"
  printf '%s\n' "$end" | grep -aviE '${SECRET_LINES}' | cut -c 1-300
done
exit 0`;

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
