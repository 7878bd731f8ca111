/** Opens corosync.conf in a capture of nodes with our agent, where no agent can be asked for it. */
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import type { ConfFile } from '../../../agent/rpc/api.ts';
import { digestOf } from '../drivers/adopted/survey.ts';
import type { OpenedConf } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';

export function openCapturedConf(fleet: Fleet, clusterId: string): OpenedConf {
  const { members, name, reportedBy } = fleet.cluster(clusterId);
  const read = (hostId: string | null, copy: 'diskConf' | 'sharedConf'): ConfFile | null => {
    const text = hostId === null ? null : valueOf(fleet.host(hostId).observation?.[copy]);
    return text === null ? null : { text, digest: digestOf(text), configVersion: versionOf(text) };
  };
  const file = read(reportedBy, 'sharedConf') ?? read(reportedBy, 'diskConf');
  if (file === null) throw new Error(`The capture of ${name} has no corosync.conf.`);
  const nodes = members.map(({ hostId, name: nodeName, runningVersion }) => ({
    nodeName,
    hostId,
    runningVersion,
    tree: read(hostId, 'sharedConf'),
    local: read(hostId, 'diskConf'),
  }));
  return { clusterId, file, nodes, nextVersion: (file.configVersion ?? 0) + 1, isApplying: false };
}
