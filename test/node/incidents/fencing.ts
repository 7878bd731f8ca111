/** Lets real Pacemaker fence a node: one that is cut off, one that stands still, and one that a person names. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { IncidentCause } from '../../../agent/core/incidents/incident.ts';
import type { HaState } from '../../../agent/core/pacemaker/ha-state.ts';
import { FencedNodes } from '../fenced-nodes.ts';
import { until } from '../lab-nodes.ts';
import type { Provoked } from './judge.ts';
import { NODES, START_JOURNAL } from './provoke.ts';
import { emptyFolder, save } from './record.ts';

const GUEST = 7312;

export async function recordFencing(folder: string): Promise<void> {
  emptyFolder(folder);
  const lab = new FencedNodes();
  const done: Provoked[] = [];
  const whole = (): Promise<unknown> =>
    until('all nodes in Pacemaker', 180_000, () => {
      const { code, out } = lab.on('pve1', 'pvecm ha status --json');
      return (
        code === 0 &&
        (JSON.parse(out) as HaState).nodes.filter(({ state }) => state === 'online').length === NODES.length
      );
    });
  const fence = async (
    fault: string,
    node: string,
    causes: readonly IncidentCause[],
    provoke: () => unknown,
  ): Promise<void> => {
    const beginMs = Date.now();
    const resets = lab.resets().length;
    provoke();
    await until(`the reset of ${node}`, 180_000, () => lab.resets().length > resets);
    lab.good('heal');
    await sleep(10_000);
    lab.good('start', node);
    await whole();
    done.push({ fault, beginMs, endMs: Date.now(), suffered: causes.map((cause) => ({ node, cause })) });
    await sleep(6_000);
    save(lab, folder, done);
  };
  try {
    await lab.formed({ engine: 'corosync' });
    lab.connect(NODES, [GUEST]);
    for (const node of NODES) {
      appendFileSync(join(lab.directory, 'nodes', node, 'etc/rc.local'), START_JOURNAL);
      lab.run(node, START_JOURNAL);
    }
    lab.makeSharedVm('pve3', GUEST);
    lab.run('pve1', `pvecm ha add ${GUEST} --fence fence_lab`);
    await whole();
    await fence('cut-and-fenced', 'pve3', ['link-down', 'fenced'], () => lab.good('cut', 'pve3'));
    await fence('stall-and-fenced', 'pve2', ['stall', 'fenced'], () => lab.run('pve2', 'kill -STOP $(pidof corosync)'));
    await fence('fenced-by-hand', 'pve3', ['fenced'], () => lab.begin('pve1', 'stonith_admin --reboot pve3'));
  } finally {
    lab.remove();
  }
}
