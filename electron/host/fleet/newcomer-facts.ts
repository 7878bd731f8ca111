/** The name and the addresses of a host that is to join, with our agent or without it. */
import { ADDRESSES_AND_SERVICE_IPS, readAddresses } from '../../../agent/health/readers/machine-questions.ts';
import type { OwnAddress } from '../../../agent/rpc/api.ts';
import { notConnected, type RemoteHost } from './remote-host.ts';

interface HostFacts {
  readonly name: string;
  readonly addresses: readonly OwnAddress[];
}

/** Its name and addresses, from the report of its agent, or over SSH. Rejects when it is not connected. */
export async function newcomerFacts(host: RemoteHost): Promise<HostFacts> {
  if (host.reachable && host.report !== null) {
    return { name: host.report.hostname, addresses: host.report.addresses };
  }
  if (host.ssh === null) throw new Error(notConnected(host.entry.name));
  const { stdout } = await host.ssh.exec(`PATH=$PATH:/usr/sbin:/sbin; uname -n; ${ADDRESSES_AND_SERVICE_IPS}; exit 0`);
  const [name = ''] = stdout.split('\n');
  const addresses = readAddresses(stdout);
  return { name: name.trim() === '' ? host.entry.name : name.trim(), addresses };
}
