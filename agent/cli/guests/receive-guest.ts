/**
 * `ringmaster-agent receive-guest`: receives a guest that another node sends. That node calls it through SSH, over standard
 * input and output.
 */
import { createBirpc } from 'birpc';
import { openFirewalls } from '../../guests/firewall/open-firewalls.ts';
import { installGuestPrograms } from '../../guests/needs/install-programs.ts';
import { receiver } from '../../guests/migration/receive-guest.ts';
import { openGuests } from '../../guests/open-guests.ts';
import { ensureGuestService } from '../../guests/service/ensure-service.ts';
import { jsonLines } from '../../os/json-lines.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { openContext } from '../pvecm-context.ts';

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  if (args.length > 0) {
    process.stderr.write('receive-guest: takes no arguments; it is called by other cluster nodes\n');
    return 2;
  }
  await using context = openContext(layout, new AbortController().signal);
  await context.clusterStatus();
  await new Promise<void>((resolve) => {
    for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.once(signal, resolve);
    const channel = jsonLines(process.stdin, process.stdout, () => resolve());
    const calls = receiver(openGuests(layout, context.node), {
      install: (guest) => installGuestPrograms(context.node, guest, () => undefined, null),
      firewalls: openFirewalls(layout, context.node),
      startService: () => ensureGuestService(context.node),
    });
    createBirpc(calls, { ...channel, timeout: -1 });
  });
  return 0;
}
