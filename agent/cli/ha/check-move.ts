/** `ringmaster-agent check-move vm:100 TARGET`: runs the checks of a migration for a guest of this node, and prints the verdict as JSON. */
import { checkHaMove, readHaName } from '../../guests/ha/resource-actions.ts';
import { openGuests } from '../../guests/open-guests.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { openContext } from '../pvecm-context.ts';

export async function run([name = '', target, ...more]: string[], layout: NodeLayout): Promise<number> {
  const named = readHaName(name);
  if (named === null || target === undefined || more.length > 0) {
    process.stderr.write('usage: ringmaster-agent check-move vm:NUMBER|ct:NUMBER NODE\n');
    return 2;
  }
  await using context = openContext(layout, new AbortController().signal);
  await context.clusterStatus();
  process.stdout.write(`${JSON.stringify(await checkHaMove(openGuests(layout, context.node), named, target))}\n`);
  return 0;
}
