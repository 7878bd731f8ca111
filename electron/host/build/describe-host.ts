/** Reads the name and the addresses of a host for a new cluster. Changes nothing. */
import { offer } from '../../../agent/core/changes/join/new-node.ts';
import type { BuildHost } from '../../../agent/core/conf/build/hosts.ts';
import { machineScript, readMachine } from '../../../agent/core/conf/index.ts';
import { sanitized } from '../agent/received.ts';
import { connectTo } from '../drivers/adopted/membership/node-job.ts';
import { newcomerFacts } from '../fleet/newcomer-facts.ts';
import type { RemoteHost } from '../fleet/remote-host.ts';

const ASK_MS = 30_000;

export async function describeHost(link: RemoteHost, names: readonly string[]): Promise<BuildHost> {
  const { addresses, name } = await newcomerFacts(link);
  const output = names.length === 0 ? '' : await connectTo(link).shell(machineScript(names), ASK_MS);
  return sanitized({
    name: name.replace(/\..*/, ''),
    addresses: offer(link.entry.address, addresses),
    resolved: readMachine(output).resolved ?? [],
  });
}
