/** `ringmaster-agent bridge-part`: answers one call of the node that carries out `pvecm bridge`, over standard input and output. */
import { text } from 'node:stream/consumers';
import { bridgePart, type BridgePart } from '../../changes/bridge/node-part.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { err, messageOf, ok } from '../../core/result.ts';
import { openContext } from '../pvecm-context.ts';

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  if (args.length > 0) {
    process.stderr.write('bridge-part: takes no arguments; it is called by other cluster nodes\n');
    return 2;
  }
  const { argument, name } = JSON.parse(await text(process.stdin)) as { name: keyof BridgePart; argument: never };
  await using context = openContext(layout, new AbortController().signal);
  const answer = await bridgePart(context.node, layout)(name, argument).then(ok, (error: unknown) =>
    err(messageOf(error)),
  );
  process.stdout.write(`\n${JSON.stringify(answer)}\n`);
  return 0;
}
