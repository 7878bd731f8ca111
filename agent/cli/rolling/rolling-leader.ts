/** `ringmaster-agent rolling-leader`: leads the rolling update or reboot while this node has the lease. pmxcfs starts it. */
import { ClusterPorts } from '../../changes/rolling/cluster-ports.ts';
import { readLease, RENEW_MS, writeLease } from '../../changes/rolling/leadership.ts';
import type { Node } from '../../node/node.ts';
import { readRun } from '../../node/rolling-run.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { trySetPriority } from '../../os/priority.ts';
import { messageOf } from '../../core/result.ts';
import { Leader } from '../../core/rolling/lead.ts';
import { openContext } from '../pvecm-context.ts';

const POLL_MS = 1_500;

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  if (args.length > 0) {
    process.stderr.write(
      'rolling-leader: takes no arguments; use "pvecm rolling" to start a rolling update or reboot\n',
    );
    return 2;
  }
  // It has inherited the priority of pmxcfs, which the ring needs for itself.
  trySetPriority(0);
  await using context = openContext(layout, new AbortController().signal);
  const ports = new ClusterPorts(context.node, { heedsLock: true });
  try {
    await context.clusterStatus();
    const begun = (await readRun(context.node.tree)).run;
    const { node } = context;
    const health = { isStuck: false };
    if (begun !== null) await Promise.race([keepLease(node, begun.id, health), lead(node, new Leader(ports), health)]);
    return 0;
  } finally {
    ports.close();
  }
}

interface Health {
  /** The last step has failed, for instance because this node reaches no other one. */
  isStuck: boolean;
}

/** Resolves when another node has taken the lease. A leader that is stuck lets it expire. */
async function keepLease({ clock, hostname, pid, tree }: Node, id: string, health: Health): Promise<void> {
  for (; ; await clock.sleep(RENEW_MS))
    try {
      const lease = await readLease(tree, id);
      if (lease.leader !== hostname) return;
      if (!health.isStuck) await writeLease(tree, lease, id, hostname, `${pid} ${Math.round(clock.monotonic())}`);
    } catch {
      // The tree takes no writes while the ring changes.
    }
}

/** Resolves when the run is paused or over. */
async function lead({ clock, log }: Node, leader: Leader, health: Health): Promise<void> {
  for (let said = ''; ;) {
    let isStuck = false;
    const state = await leader.step().catch((error: unknown) => {
      isStuck = true;
      if (messageOf(error) !== said) log('info', `the rolling update or reboot is waiting: ${messageOf(error)}`);
      said = messageOf(error);
      return 'waits';
    });
    health.isStuck = isStuck;
    if (state === 'rests') return;
    if (state === 'waits') await clock.sleep(POLL_MS);
  }
}
