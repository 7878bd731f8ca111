/** The short network test for the links that a new corosync.conf adds or changes. */
import { model, parse, plainAddress } from '../../../../agent/core/conf/index.ts';
import { enginePorts } from '../../../../agent/core/probe/plan.ts';
import type { SshConnection } from '../../ssh/connection.ts';
import type { SshHost } from './measure-over-ssh.ts';
import { checkLinksOverSsh } from './short-test.ts';

interface ConnectedNode {
  readonly nodeId: number;
  readonly link: { readonly ssh: SshConnection | null };
}

/** The nodes of this corosync.conf, with their connections. */
export const listSshHosts = (conf: string, connected: readonly ConnectedNode[]): SshHost[] =>
  model(parse(conf)).nodelist.map(({ nodeId, name, addresses }) => ({
    id: nodeId ?? 0,
    name: name ?? `node ${nodeId ?? 0}`,
    addresses,
    ssh: connected.find((node) => node.nodeId === nodeId)?.link.ssh ?? null,
  }));

/** The address and the port of each node on each link, by `NODEID LINK`. */
function mapEndpoints(conf: string): Map<string, string> {
  const getPort = enginePorts(conf);
  return new Map(
    model(parse(conf)).nodelist.flatMap(({ nodeId, addresses }) =>
      addresses.map(({ link, address }) => [`${nodeId ?? 0} ${link}`, `${plainAddress(address)} ${getPort(link)}`]),
    ),
  );
}

/** Resolves to warnings. Asks no host when the addresses and ports of the connected nodes stay as they are. */
export async function testChangedLinks(
  running: string,
  conf: string,
  connected: readonly ConnectedNode[],
): Promise<string[]> {
  const before = mapEndpoints(running);
  const after = mapEndpoints(conf);
  const isChanged = (id: number, link: number): boolean => before.get(`${id} ${link}`) !== after.get(`${id} ${link}`);
  const hosts = listSshHosts(conf, connected);
  const hasChange = ({ id, ssh, addresses }: SshHost): boolean =>
    ssh !== null && addresses.some(({ link }) => isChanged(id, link));
  if (hosts.length < 2 || !hosts.some(hasChange)) return [];
  const checks = await checkLinksOverSsh({
    hosts,
    conf,
    running,
    isTested: ({ from, to, link }) => isChanged(from, link) || isChanged(to, link),
  });
  return checks.flatMap(({ state, detail }) => (state === 'pass' ? [] : `Network test: ${detail}`));
}
