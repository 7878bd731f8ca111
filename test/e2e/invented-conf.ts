/** The corosync.conf of invented clusters: it can be opened and planned, and has a history. */
import { createHash } from 'node:crypto';
import { planApply, type Known } from '../../agent/core/changes/edit-conf/plan.ts';
import { configVersionOf, newConf, setConfigVersion, setValue } from '../../agent/core/conf/index.ts';
import { nodeId } from '../../agent/core/totem/ids.ts';
import type { BackendApi, ClusterView, ConfFile, EndedApply } from '../../electron/host/api.ts';

/** The corosync.conf that the cluster would have. */
function inventedConf({ name, transport, members, configVersion }: ClusterView): string {
  const nodes = members.map(({ nodeId: id, name: host, votes, addresses }) => ({
    nodeId: id,
    name: host,
    votes,
    addresses,
  }));
  return setConfigVersion(newConf({ clusterName: name, transport, secauth: 'on', nodes }), configVersion);
}

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex');
const fileOf = (text: string, configVersion: number): ConfFile => ({ text, digest: digestOf(text), configVersion });

function inventedHistory({ configVersion }: ClusterView, text: string): EndedApply[] {
  const older = setConfigVersion(text, configVersion - 1);
  const common = { author: 'root@laptop', leader: 'pve1', method: 'reload', by: 'root@laptop' } as const;
  const tried = setValue(text, 'totem', 'token', '30000');
  return [
    {
      ...common,
      id: 'b',
      startedMs: Date.now() - 7_200_000,
      endedMs: Date.now() - 7_140_000,
      fromVersion: configVersion,
      version: configVersion + 1,
      changes: ['token becomes 30000.'],
      outcome: 'reverted',
      reason: 'nobody confirmed it in time',
      before: text,
      after: tried,
    },
    {
      ...common,
      id: 'a',
      startedMs: Date.now() - 90_000_000,
      endedMs: Date.now() - 89_980_000,
      fromVersion: configVersion - 1,
      version: configVersion,
      changes: ['token becomes 3000.', 'debug becomes off.'],
      outcome: 'confirmed',
      reason: 'it was confirmed',
      before: older,
      after: text,
    },
  ];
}

const withOldToken = (text: string, version: number): string =>
  setConfigVersion(setValue(text, 'totem', 'token', '5000'), version);

/** `confs`: a corosync.conf by the name of its cluster, in place of a valid one. */
export function inventedConfCalls(
  clusters: () => readonly ClusterView[],
  confs: Readonly<Record<string, string>>,
): Pick<BackendApi, 'confHistory' | 'openConf' | 'planConf'> {
  const opened = (clusterId: string): { readonly cluster: ClusterView; readonly text: string } => {
    const cluster = clusters().find(({ id }) => id === clusterId);
    if (cluster === undefined) throw new Error('There is no such cluster.');
    return { cluster, text: confs[cluster.name] ?? inventedConf(cluster) };
  };
  return {
    openConf: async (clusterId) => {
      const { cluster, text } = opened(clusterId);
      const file = fileOf(text, cluster.configVersion);
      const nodes = cluster.members.map(({ name: nodeName, hostId, diskVersion, runningVersion }) => {
        const old =
          diskVersion === null || diskVersion === cluster.configVersion ? text : withOldToken(text, diskVersion);
        const local = diskVersion === null ? null : fileOf(old, diskVersion);
        return { nodeName, hostId, tree: file, local, runningVersion };
      });
      const isApplying = cluster.apply !== null;
      return configVersionOf(text) === null
        ? {
            clusterId,
            file: { ...file, configVersion: null },
            nodes,
            nextVersion: 1,
            isApplying,
            staysUnversioned: true,
          }
        : { clusterId, file, nodes, nextVersion: cluster.configVersion + 1, isApplying };
    },
    planConf: async (clusterId, wanted, baseDigest) => {
      const { cluster, text } = opened(clusterId);
      const self = cluster.members.find(({ hostId }) => hostId === cluster.reportedBy)?.nodeId;
      if (self === undefined) throw new Error('No node of the cluster can be reached.');
      const { engine, engineState: state, name: clusterName, configVersion, transport, links, quorum } = cluster;
      const members = cluster.members.map((one) => ({
        ...one,
        nodeId: nodeId(one.nodeId),
        local: one.nodeId === self,
      }));
      const status = {
        engine,
        state,
        clusterName,
        configVersion,
        transport,
        port: 5405,
        links,
        quorum,
        members,
        localNode: nodeId(self),
        ringId: null,
      };
      const known: Known = { status, present: text, facts: new Map(), history: [], digest: digestOf };
      const unversioned = configVersionOf(text) === null && { hasTree: false, status: { ...status, configVersion: 0 } };
      const plan = planApply({ ...known, ...unversioned }, { text: wanted, baseDigest, editedMs: null });
      if (!plan.ok) throw new Error(plan.error);
      return { ...plan.value, ha: null };
    },
    confHistory: async (clusterId) => {
      const { cluster, text } = opened(clusterId);
      return inventedHistory(cluster, text);
    },
  };
}
