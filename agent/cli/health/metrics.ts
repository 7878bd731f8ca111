/** `ringmaster-agent metrics`: the service behind the port that `pvecm metrics enable` has chosen. */
import { collectMetrics } from '../../metrics/collect.ts';
import { serveMetrics } from '../../metrics/server.ts';
import { NodeEngine } from '../../node/node-engine.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { readMetricsPort } from '../../os/metrics-port.ts';

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  const where = readMetricsPort(layout);
  if (args.length > 0 || where === null) {
    process.stderr.write('metrics: this service takes no arguments. Start it with "pvecm metrics enable"\n');
    return 2;
  }
  const engine = new NodeEngine(layout);
  await serveMetrics(where, () => collectMetrics(layout, engine));
  // The process keeps nothing, so a signal may end it at once, also while it waits for a Corosync that hangs.
  return new Promise(() => undefined);
}
