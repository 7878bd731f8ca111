/**
 * `ringmaster-agent rolling-part`: this node's part in a rolling update or reboot. The leading node calls it through SSH, over standard
 * input and output.
 */
import { createBirpc } from 'birpc';
import { rollingPart, type RollingPart } from '../../changes/rolling/node-part.ts';
import { ignoreWriteErrors } from '../../os/daemon-output.ts';
import { jsonLines } from '../../os/json-lines.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { until } from '../../os/wait.ts';
import { checkCluster } from '../health/check-cluster.ts';
import { ownReport } from '../health/own-facts.ts';
import { openContext } from '../pvecm-context.ts';

const LINKS_MS = 5_000;

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  if (args.length > 0) {
    process.stderr.write('rolling-part: takes no arguments; it is used internally by other cluster nodes\n');
    return 2;
  }
  await using context = openContext(layout, new AbortController().signal);
  const { node } = context;
  const part = rollingPart(node, layout, {
    report: async () => {
      // A process that has just connected to Corosync learns the state of the links a moment later.
      await until(() => node.engine.status()?.links.length !== 0, LINKS_MS);
      return ownReport(node, await context.look());
    },
    checkUp: async () => {
      const { findings, silent } = await checkCluster(node, await context.look());
      return { findings, silent };
    },
  });
  const actions = new Set<Promise<boolean>>();
  const act: RollingPart['act'] = (...asked) => {
    const action = part.act(...asked);
    actions.add(action);
    return action.finally(() => actions.delete(action));
  };
  ignoreWriteErrors(process.stdout);
  await context.clusterStatus();
  await new Promise<void>((resolve) => {
    process.on('SIGHUP', resolve);
    createBirpc({ ...part, act }, { ...jsonLines(process.stdin, process.stdout, () => resolve()), timeout: -1 });
  });
  // The death of the leader must not break a migration off.
  await Promise.allSettled(actions);
  return 0;
}
