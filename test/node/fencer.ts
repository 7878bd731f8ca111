/**
 * `fencer.ts LAB VMID...`: the power switch of the nodes of a lab, for the fence agent of fenced-nodes.ts. It also counts how many copies
 * of each guest run at a time. It ends with the test that started it.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const [lab = '', ...vmids] = process.argv.slice(2);
const command = join(import.meta.dirname, '../../electron/lab/command.ts');
const folder = join(lab, 'fencer');
const parent = process.ppid;
const most = new Map<string, number>();

const isOn = (node: string): boolean => {
  const pid = readFileSync(join(lab, 'nodes', node, 'init.pid'), 'utf8').split(/\s/)[0] ?? '';
  return existsSync(`/proc/${pid}/ns`);
};

function carryOut(action: string, node: string): string {
  if (!existsSync(join(lab, 'nodes', node))) return 'unknown';
  if (action === 'off' && isOn(node)) execFileSync(process.execPath, [command, 'kill', node, '--dir', lab]);
  return isOn(node) ? 'on' : 'off';
}

function count(): void {
  const lines = readdirSync('/proc').flatMap((pid) => {
    try {
      return /^\d+$/.test(pid) ? [readFileSync(`/proc/${pid}/cmdline`, 'latin1')] : [];
    } catch {
      return [];
    }
  });
  for (const vmid of vmids) {
    // Do not count a copy that arrives by a live migration: it waits until the other one has ended.
    const running = lines.filter((line) => line.includes(`guest=vm-${vmid},`) && !line.includes('-incoming')).length;
    if (running <= (most.get(vmid) ?? 0)) continue;
    most.set(vmid, running);
    writeFileSync(join(folder, `most-${vmid}`), String(running));
  }
}

while (process.ppid === parent && existsSync(folder)) {
  for (const name of readdirSync(folder).filter((one) => one.endsWith('.request'))) {
    const request = join(folder, name);
    const [action = '', node = ''] = readFileSync(request, 'utf8').trim().split(' ');
    rmSync(request);
    const answer = request.replace('.request', '.answer');
    writeFileSync(`${answer}.new`, carryOut(action, node));
    renameSync(`${answer}.new`, answer);
    if (action === 'off') writeFileSync(join(folder, 'log'), `${node}\n`, { flag: 'a' });
  }
  count();
  await sleep(100);
}
