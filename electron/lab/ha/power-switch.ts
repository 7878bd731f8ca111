/**
 * `power-switch.ts DIRECTORY`: the fence device of the lab in that directory. It runs outside the nodes, and carries out the
 * requests of fence-agent.ts. It takes only names of that lab's nodes, and ends with the lab.
 */
import { existsSync, readdirSync, renameSync, rmSync, watch, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../agent/core/result.ts';
import type { Lab } from '../lab.ts';
import { openLab } from '../open.ts';
import { ownIdentity } from '../processes.ts';
import { labPaths } from '../state.ts';
import { switchFiles } from './equipment.ts';

/**
 * A node stays off for this long in a reboot, as a server does in its firmware. Pacemaker ends on a node that is back in the
 * ring before the others have heard of its fencing ("We were allegedly just fenced", controld_fencing.c).
 */
const OFF_MS = 10_000;
const LOOK_MS = 2_000;

const paths = labPaths(process.argv[2] ?? '');
const files = switchFiles(paths);

async function carryOut(lab: Lab, action: string, name: string): Promise<string> {
  const { nodes } = await lab.status();
  if (action === 'list') return nodes.map((node) => `${node.name},`).join('\n');
  const node = nodes.find((one) => one.name === name);
  if (node === undefined) throw new Error(`the lab has no node "${name}"`);
  if (action === 'status') return node.state === 'running' ? 'ON' : 'OFF';
  await (action === 'on' ? lab.start(name) : lab.kill(name));
  console.log(`${action} ${name}`);
  if (action === 'reboot')
    void sleep(OFF_MS)
      .then(() => lab.start(name))
      .catch((error: unknown) => console.error(messageOf(error)));
  return 'done';
}

async function answer(lab: Lab, file: string): Promise<void> {
  const [, request, action = '', name = ''] =
    /^([0-9a-f-]+\.(list|status|on|off|reboot)\.([a-z0-9]+))\.request$/.exec(file) ?? [];
  if (request === undefined) return;
  const path = join(files.requests, request);
  rmSync(`${path}.request`);
  const text = await carryOut(lab, action, name).catch((error: unknown) => `failed: ${messageOf(error)}`);
  writeFileSync(`${path}.new`, text, { flag: 'wx' });
  renameSync(`${path}.new`, `${path}.answer`);
}

const lab = await openLab(paths.directory);
if (lab === null) throw new Error(`No lab is running in ${paths.directory}.`);
const look = (): void => {
  if (!existsSync(paths.state) || !existsSync(files.requests)) process.exit(0);
  for (const file of readdirSync(files.requests))
    answer(lab, file).catch((error: unknown) => console.error(messageOf(error)));
};
// Nobody waits for a request from before this start, and it must not kill a node now.
for (const file of readdirSync(files.requests)) rmSync(join(files.requests, file), { force: true });
watch(files.requests, look);
setInterval(look, LOOK_MS);
writeFileSync(files.pid, ownIdentity());
