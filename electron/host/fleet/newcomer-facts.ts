/** The name and the addresses of a host that is to join, with our agent or without it. */
import { addressesOf } from '../../../agent/core/health/observation/host-state.ts';
import { hostnameOf } from '../../../agent/core/health/observation/observation.ts';
import type { OwnAddress } from '../../../agent/rpc/api.ts';
import type { RemoteHost } from './remote-host.ts';

/** Returns the host's name and addresses, from its agent or its observation. Rejects when the host is not connected. */
export async function newcomerFacts(host: RemoteHost): Promise<{ name: string; addresses: readonly OwnAddress[] }> {
  if (host.reachable && host.report !== null) {
    return { name: host.report.hostname, addresses: host.report.addresses };
  }
  const { observation } = await host.observe();
  return { name: hostnameOf(observation) || host.entry.name, addresses: addressesOf(observation) };
}
