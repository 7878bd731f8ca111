/** `ringmaster-agent own-report`: prints the report of this node for `pvecm doctor` on another one. */
import type { NodeLayout } from '../../os/layout.ts';
import { ownReport } from './own-facts.ts';
import { openContext } from '../pvecm-context.ts';
import { print } from '../terminal.ts';

export async function run(_: string[], layout: NodeLayout): Promise<number> {
  await using context = openContext(layout, new AbortController().signal);
  print(`${JSON.stringify(ownReport(context.node, await context.look()))}\n`);
  return 0;
}
