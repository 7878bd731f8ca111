/** `count-copies.ts FOLDER VMID...`: notes the most copies of each guest that ran at a time. It ends with the test that started it. */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { EQUIPMENT_IN_NODE } from '../../electron/lab/ha/fence-agent.ts';

const [folder = '', ...vmids] = process.argv.slice(2);
const parent = process.ppid;
const most = new Map<string, number>();

/** Another lab on this machine may have a guest with the same number. Each node has the folder of its own lab mounted. */
const isOfThisLab = (pid: string): boolean =>
  statSync(`/proc/${pid}/root${EQUIPMENT_IN_NODE}`).ino === statSync(folder).ino;

function count(): void {
  const lines = readdirSync('/proc').flatMap((pid) => {
    try {
      const line = /^\d+$/.test(pid) ? readFileSync(`/proc/${pid}/cmdline`, 'latin1') : '';
      return line.includes('guest=vm-') && isOfThisLab(pid) ? [line] : [];
    } catch {
      return [];
    }
  });
  for (const vmid of vmids) {
    // Do not count a copy that arrives by a live migration: it waits until the other one has ended.
    // Without "-name", the grep with which the resource agent monitors the guest would count too.
    const running = lines.filter(
      (line) => line.includes(`\0-name\0guest=vm-${vmid},`) && !line.includes('-incoming'),
    ).length;
    if (running <= (most.get(vmid) ?? 0)) continue;
    most.set(vmid, running);
    writeFileSync(join(folder, `most-${vmid}`), String(running));
  }
}

while (process.ppid === parent && existsSync(folder)) {
  count();
  await sleep(100);
}
