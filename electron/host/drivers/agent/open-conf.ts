/** Reads the corosync.conf of a cluster with our agent, and the copy on each node. */
import { words } from '../../../words/index.ts';
import type { NodeConf, OpenedConf } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { memberOf } from './cluster-operations.ts';

export async function openConf(fleet: Fleet, clusterId: string): Promise<OpenedConf> {
  const { members, name } = fleet.cluster(clusterId);
  const { tree } = await memberOf(fleet, clusterId).readConf();
  if (tree === null) throw new Error(words.clusterHasNoConf(name));
  const nodes = await Promise.all(
    members.map(async ({ hostId, name: nodeName, runningVersion }): Promise<NodeConf> => {
      const client = hostId === null ? null : fleet.host(hostId).client;
      const files = await client?.readConf().catch(() => undefined);
      return { nodeName, hostId, tree: copyOf(files?.tree), local: files?.local ?? null, runningVersion };
    }),
  );
  return { clusterId, file: tree, nodes };
}

const copyOf = (file: { digest: string; configVersion: number | null } | null | undefined): NodeConf['tree'] =>
  file === null || file === undefined ? null : { digest: file.digest, configVersion: file.configVersion };
