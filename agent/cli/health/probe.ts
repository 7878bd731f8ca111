/**
 * `ringmaster-agent probe`: carries out this node's part of a network test that another node has begun. pmxcfs starts it
 * (probe/door.ts) with the plan on standard input.
 */
import { text } from 'node:stream/consumers';
import type { NodeLayout } from '../../os/layout.ts';
import { NodeEngine } from '../../node/node-engine.ts';
import { testKeyOf } from '../../probe/packet.ts';
import { readPlan } from '../../core/probe/plan.ts';
import { takePart } from '../../probe/take-part.ts';
import { listedNodes, localNode } from '../../core/engine/settings.ts';
import { localAddresses } from '../../node/network.ts';
import { nodeFiles } from '../../node/node-files.ts';

export async function run(_args: string[], layout: NodeLayout): Promise<number> {
  const plan = readPlan(JSON.parse(await text(process.stdin)));
  const files = nodeFiles(layout);
  const conf = files.readConf();
  const key = files.readAuthkey();
  if (plan === null || conf === null || key === null) return 2;
  const self = localNode(listedNodes(conf).nodes, layout.hostname, new Set(localAddresses()));
  if (self === null) return 2;
  const controller = new AbortController();
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => controller.abort());
  const engine = new NodeEngine(layout);
  try {
    await takePart({
      plan,
      self: self.nodeId,
      key: testKeyOf(Buffer.from(key, 'base64')),
      signal: controller.signal,
      engineLinks: () => engine.status()?.links ?? [],
    });
    return 0;
  } finally {
    await engine.close();
  }
}
