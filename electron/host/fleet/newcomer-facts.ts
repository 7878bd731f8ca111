/** The name and the addresses of a host that is to join, with our agent or without it. */
import type { OwnAddress } from '../../../agent/rpc/api.ts';
import type { RemoteHost } from './remote-host.ts';

interface HostFacts {
  readonly name: string;
  readonly addresses: readonly OwnAddress[];
}

/** Its name and addresses, from the report of its agent, or from its observation. Rejects when it is not connected. */
export async function newcomerFacts(host: RemoteHost): Promise<HostFacts> {
  if (host.reachable && host.report !== null) {
    return { name: host.report.hostname, addresses: host.report.addresses };
  }
  const { addresses, hostname } = await host.observe();
  return { name: hostname || host.entry.name, addresses };
}
