/** Migrates everything that Pacemaker manages here to other nodes, before this machine shuts down. */
import { handOver } from '../../pacemaker/hand-over.ts';
import { isInstalled } from '../../pacemaker/pacemaker.ts';
import { messageOf } from '../../result.ts';
import type { GuestPorts } from '../start/start-guest.ts';

export async function beforeShutdown(
  { clock, log, node }: Pick<GuestPorts, 'clock' | 'log' | 'node'>,
  say: (line: string) => void,
): Promise<void> {
  if (!isInstalled()) return;
  try {
    const { gone, left } = await handOver(clock, node, 'until it restarts', say);
    if (gone.length > 0) log('notice', `${node} has handed over ${gone.join(', ')}`);
    if (left.length > 0) log('warning', `${node} could not hand over ${left.join(', ')} in time`);
  } catch (error) {
    // Log only, because nothing stops the machine from shutting down.
    log('warning', `what Pacemaker manages here was not handed over: ${messageOf(error)}`);
  }
}
