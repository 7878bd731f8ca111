/** Carries out the scripts of a failure drill on a simulated server (agent/core/drill/scripts.ts). */
import { effectiveTimers, parse } from '../../../agent/core/conf/index.ts';
import type { SimulatedCluster } from './cluster.ts';
import type { Journal } from './journal.ts';
import { listNodes } from './membership.ts';
import type { Server } from './servers.ts';

function block({ nowMs, servers }: SimulatedCluster, server: Server, script: string): void {
  const sources = [...script.matchAll(/^add_source (\S+) \d+ (\d+)$/gm)];
  const addresses = sources.map(([, address = '']) => address);
  const { consensus, token } = effectiveTimers(parse(server.runningConf ?? ''));
  // The model changes its memberships at once, so the block waits for the timeouts instead. All blocks begin and end together.
  const isolates = listNodes(server.runningConf).some((peer) =>
    peer.addresses.every(({ address }) => addresses.includes(address)),
  );
  const fromMs = nowMs + (isolates ? token + consensus : token / 2);
  const times = { fromMs, untilMs: nowMs + Number(sources[0]?.[2]) * 1000, isActive: false };
  server.block = { ...(servers.find((peer) => peer.block !== null)?.block ?? times), addresses };
}

/** Returns false for a script that belongs to no drill. */
export function runDrillScript(cluster: SimulatedCluster, journal: Journal, server: Server, script: string): boolean {
  const line = /^logger -t ringmaster '(The failure drill .*)'$/m.exec(script)?.[1];
  if (line !== undefined) journal.write(server, 'ringmaster', line, cluster.nowMs);
  if (script.includes('| nft -f -')) block(cluster, server, script);
  else if (script.includes('nft delete table inet ringmaster_drill'))
    for (const peer of cluster.servers) peer.block = null;
  return line !== undefined || script.includes('inet ringmaster_drill');
}
