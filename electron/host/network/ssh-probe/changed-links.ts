/** The short network test for the links that a new corosync.conf adds or changes. */
import { model, parse } from '../../../../agent/core/conf/index.ts';
import {
  compareEndpoints,
  evaluateLinkTest,
  type LinkChange,
  type LinkVerdict,
} from '../../../../agent/core/probe/changed-paths.ts';
import type { SshConnection } from '../../ssh/connection.ts';
import type { SshHost } from './measure-over-ssh.ts';
import { testLinksOverSsh } from './short-test.ts';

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

/** Asks no host when the addresses and ports of the connected nodes stay as they are. */
export async function testChangedLinks(change: LinkChange, connected: readonly ConnectedNode[]): Promise<LinkVerdict> {
  const { conf, running } = change;
  const isChanged = compareEndpoints(running, conf);
  const hosts = listSshHosts(conf, connected);
  const hasChange = ({ id, ssh, addresses }: SshHost): boolean =>
    ssh !== null && addresses.some(({ link }) => isChanged(id, link));
  if (hosts.length < 2 || !hosts.some(hasChange)) return { warnings: [] };
  const { checks, isBlocked } = await testLinksOverSsh({
    hosts,
    conf,
    running,
    isTested: ({ from, to, link }) => isChanged(from, link) || isChanged(to, link),
  });
  return evaluateLinkTest(change, checks, isBlocked);
}
