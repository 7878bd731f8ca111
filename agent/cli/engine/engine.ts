/**
 * `ringmaster-agent engine`: runs the bundled membership engine alone, without the file system, in the foreground until a signal
 * ends it. On nodes it runs within pmxcfs. Exit codes are those of Corosync (COROSYNC_DONE_*): 8 for a refused corosync.conf, 15
 * for an address that this machine does not have.
 */
import { messageOf } from '../../core/result.ts';
import { startRing } from '../../rollout/last-good/start-ring.ts';
import { AddressNotLocal } from '../../engine/bundled/udp/udp-socket.ts';
import { ConfRefused } from '../../engine/bundled/engine-files.ts';
import type { BundledEngine } from '../../engine/bundled/bundled-engine.ts';
import { eventLog } from '../../os/event-log.ts';
import type { NodeLayout } from '../../os/layout.ts';

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  const log = eventLog(layout, 'engine');
  if (args.length > 0) {
    process.stderr.write(`engine takes no arguments: it reads ${layout.corosyncConf}\n`);
    return 1;
  }
  const signal = new Promise<string>((resolve) => {
    for (const name of ['SIGTERM', 'SIGINT'] as const) process.once(name, () => resolve(name));
  });
  let engine: BundledEngine | string;
  try {
    engine = await startRing(layout, log);
  } catch (error) {
    log('error', messageOf(error));
    if (error instanceof ConfRefused) return 8;
    return error instanceof AddressNotLocal ? 15 : 1;
  }
  if (typeof engine === 'string') return 0;
  await signal;
  await engine.stop();
  log('notice', 'this node has left the membership');
  return 0;
}
