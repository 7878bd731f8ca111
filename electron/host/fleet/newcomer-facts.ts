/** The name and the addresses of a host that is to join, with our agent or without it. */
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
  const { stdout } = await host.ssh.exec('uname -n; ip -o addr show scope global 2>/dev/null; exit 0');
  const [name = '', ...lines] = stdout.split('\n');
  const addresses = lines.flatMap((line) => {
    const [, address, prefix] = / inet6? ([0-9a-f.:]+)\/([0-9]+)/.exec(line) ?? [];
    return address === undefined ? [] : [{ address, prefix: Number(prefix) }];
  });
  return { name: name.trim() === '' ? host.entry.name : name.trim(), addresses };
}
