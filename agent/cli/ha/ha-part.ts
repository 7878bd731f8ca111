/**
 * `ringmaster-agent ha-part`: prepares this node for Pacemaker. The node that carries out `pvecm ha` calls it through SSH, over
 * standard input and output.
 */
import { createBirpc } from 'birpc';
import { followingCalls } from '../../changes/ha/follow-members.ts';
import { nodePart } from '../../changes/ha/node-part.ts';
import type { HaLeader } from '../../changes/ha/reach-nodes.ts';
import { jsonLines } from '../../os/json-lines.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { openContext } from '../pvecm-context.ts';

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  if (args.length > 0) {
    process.stderr.write('ha-part: takes no arguments; it is used internally by other cluster nodes\n');
    return 2;
  }
  await using context = openContext(layout, new AbortController().signal);
  await new Promise<void>((resolve) => {
    for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.once(signal, resolve);
    const channel = jsonLines(process.stdin, process.stdout, () => resolve());
    const say = (line: string): void => void leader.say(line).catch(() => undefined);
    const part = { ...nodePart(context.node, say), ...followingCalls(context.node, say) };
    const leader = createBirpc<HaLeader, typeof part>(part, { ...channel, timeout: -1, eventNames: ['say'] });
  });
  return 0;
}
