/** Proves that a drill could be measured: each node logs a line, and the app finds it in the way in which it follows a drill. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { logScript } from '../../../agent/core/drill/scripts.ts';
import type { AskedNode } from '../../../agent/core/may-stop/gates/gate.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { followLogs } from '../incidents/cluster-incidents.ts';

/** The clocks of the nodes may differ from the app's. */
export const SKEW_MS = 3_600_000;
/** The journal and syslog write a line a moment after they have taken it. */
const READS = 3;
const PAUSE_MS = 1000;

/** Resolves to the reasons not to start. */
export async function checkLogs(fleet: Fleet, clusterId: string, nodes: readonly AskedNode[]): Promise<string[]> {
  const line = `Testing the log for a failure drill (${randomBytes(4).toString('hex')})`;
  await Promise.allSettled(nodes.map(({ shell }) => shell(logScript(line))));
  const names = nodes.map(({ name }) => name);
  const readLogs = followLogs(fleet, clusterId, names, {
    sinceMs: Date.now() - SKEW_MS,
    untilMs: Date.now() + SKEW_MS,
  });
  for (let count = 1; ; count += 1) {
    const { lines, notes } = await readLogs();
    const silent = names.filter((name) => !lines.some(({ node, text }) => node === name && text === line));
    if (silent.length === 0 && notes.length === 0) return [];
    if (count === READS)
      return [
        notes.length > 0
          ? `The drill could not be measured. ${notes.join(' ')}`
          : `The drill could not be measured, because a test message did not arrive in the journal or syslog of ${listed(silent)}. Check that systemd-journald is running there and stores messages.`,
      ];
    await sleep(PAUSE_MS);
  }
}
