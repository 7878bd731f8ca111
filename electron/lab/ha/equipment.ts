/** Gives a lab what high availability needs: a storage that all nodes see, and a fence device. */
import { spawn } from 'node:child_process';
import { closeSync, existsSync, openSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readScript } from '../../../agent/os/read-script.ts';
import { withValues } from '../../../agent/core/shell-word.ts';
import { until } from '../../../agent/os/wait.ts';
import { isRunning, kill, readIdentity } from '../processes.ts';
import type { LabPaths } from '../state.ts';
import { EQUIPMENT_IN_NODE, FENCE_AGENT, REQUESTS } from './fence-agent.ts';

export const SHARED_STORAGE = { id: 'shared', path: '/var/lib/shared' } as const;

const START_MS = 60_000;
const END_MS = 3_000;

export const switchFiles = ({ equipment }: LabPaths): Readonly<Record<'requests' | 'pid' | 'log', string>> => ({
  requests: join(equipment, REQUESTS),
  pid: join(equipment, 'power-switch.pid'),
  log: join(equipment, 'power-switch.log'),
});

/**
 * The program by which a rolling reboot restarts a node without systemd (agent/os/reboot.ts). The node ends its services in order, and
 * then asks the lab's power switch, which knows only the nodes of its lab.
 */
const REBOOT = `#!/bin/sh
[ "$1" = now ] || { setsid "$0" now < /dev/null > /dev/null 2>&1 & exit 0; }
kill -TERM "$(cat /run/ringmaster/supervisor.pid)"
for _ in $(seq 600); do [ -e /run/ringmaster/supervisor.sock ] || break; sleep 0.2; done
exec sh ${EQUIPMENT_IN_NODE}/fence_lab -o reboot -n "$(hostname)"
`;

const ATTACH = withValues(readScript('attach.sh', import.meta.url), {
  storage: SHARED_STORAGE.path,
  equipment: EQUIPMENT_IN_NODE,
});

export const isEquipped = ({ equipment }: LabPaths): boolean => existsSync(join(equipment, 'attach.sh'));

/** Nodes get the equipment at their next boot. `program` is the command that runs power-switch.ts. */
export async function equip(paths: LabPaths, [program = '', ...args]: readonly string[]): Promise<void> {
  const files = switchFiles(paths);
  await mkdir(files.requests, { recursive: true, mode: 0o700 });
  await mkdir(join(paths.equipment, 'storage/images'), { recursive: true });
  await writeFile(join(paths.equipment, 'fence_lab'), FENCE_AGENT, { mode: 0o755 });
  await writeFile(join(paths.equipment, 'reboot'), REBOOT);
  await writeFile(join(paths.equipment, 'attach.sh'), ATTACH);
  if (switchRuns(paths)) return;
  const log = openSync(files.log, 'a');
  const child = spawn(program, [...args, paths.directory], { cwd: '/', detached: true, stdio: ['ignore', log, log] });
  closeSync(log);
  let hasEnded = false;
  for (const event of ['error', 'exit']) child.on(event, () => (hasEnded = true));
  child.unref();
  await until(() => hasEnded || switchRuns(paths), START_MS);
  if (!switchRuns(paths)) throw new Error(`The fence device of the lab did not start. See ${files.log}.`);
}

function switchRuns(paths: LabPaths): boolean {
  const identity = readIdentity(switchFiles(paths).pid);
  return identity !== null && isRunning(identity);
}

export async function endPowerSwitch(paths: LabPaths): Promise<void> {
  const identity = readIdentity(switchFiles(paths).pid);
  if (identity !== null && kill(identity)) await until(() => !isRunning(identity), END_MS);
}
