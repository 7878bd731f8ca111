/** Runs a series of faults, and keeps the logs of the nodes with what was done. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import type { LabNodes } from '../lab-nodes.ts';
import { hasMemoryGroups } from '../memory-group.ts';
import { FaultyNodes, NODES, prepareDisk, provoke, type FaultName } from './provoke.ts';
import type { Provoked } from './judge.ts';

/** The engines need some seconds to notice that a fault of the network is over. */
const settleMs = (fault: string): number => (fault.includes('mtu') ? 35_000 : fault.includes('loss') ? 15_000 : 6_000);

export function emptyFolder(folder: string): void {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
}

export function save(lab: LabNodes, folder: string, done: readonly Provoked[]): void {
  for (const node of NODES) {
    const journal = lab.run(node, 'journalctl -o short-iso-precise');
    writeFileSync(join(folder, `${node}.log`), journal + lab.run(node, 'cat /var/log/ringmaster/events.jsonl'));
  }
  writeFileSync(join(folder, 'corosync.conf'), lab.run('pve1', 'cat /etc/corosync/corosync.conf'));
  writeFileSync(join(folder, 'done.json'), JSON.stringify(done));
}

export async function recordSeries(
  engine: EngineKind,
  folder: string,
  turn: number,
  faults: readonly FaultName[],
): Promise<void> {
  emptyFolder(folder);
  const lab = new FaultyNodes();
  const done: Provoked[] = [];
  try {
    await lab.start(engine);
    for (const [at, fault] of faults.entries()) {
      if (fault === 'out-of-memory' && !hasMemoryGroups) {
        console.log('out-of-memory is left out: this machine has no memory cgroups of version 1');
        continue;
      }
      if (fault === 'disk') {
        const node = NODES[(turn + at) % 3] ?? '';
        const beginMs = Date.now();
        await prepareDisk(lab, node);
        done.push({ fault: 'killed-pmxcfs', beginMs, endMs: Date.now(), suffered: [{ node, cause: 'crash' }] });
        await sleep(6_000);
      }
      done.push(await provoke(lab, fault, turn + at));
      await sleep(settleMs(fault));
      save(lab, folder, done);
    }
  } finally {
    lab.remove();
  }
}
