/**
 * `npm run bench -- engines`: the same work on both engines in one run. First the ring (messages, time to
 * quorum, time from a kill to the new view), then the file system on three real nodes of each engine.
 *
 *   --quick    short runs            --only ring,files
 */
import { parseArgs } from 'node:util';
import { whyNoCorosyncLab } from '../node/lab-nodes.ts';
import { BenchLab } from './bench-lab.ts';
import { benchRing } from './ring.ts';
import { compareWrites } from './writes.ts';

const NODES = 3;

export async function benchEngines(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { quick: { type: 'boolean' }, only: { type: 'string' } } });
  const quick = values.quick === true;
  const only = values.only?.split(',') ?? ['ring', 'files'];
  if (whyNoCorosyncLab !== false) return console.log(`the bench of both engines cannot run: ${whyNoCorosyncLab}`);
  if (only.includes('ring')) {
    const short = quick ? ['--quick'] : [];
    await benchRing(['--secret', '--only', 'speed,start,kill', '--sizes', '64,1600,40000', '--nodes', '3', ...short]);
  }
  if (only.includes('files')) await benchFiles(quick ? 1 : 3);
}

async function benchFiles(rounds: number): Promise<void> {
  const bundled = new BenchLab();
  const corosync = new BenchLab();
  try {
    await bundled.up('totem', NODES);
    await corosync.up('corosync', NODES);
    console.log(`\n${NODES} nodes, the file system`);
    await compareWrites([bundled, corosync], { rounds, isWhole: true });
  } finally {
    for (const lab of [bundled, corosync]) await lab.down();
  }
}
