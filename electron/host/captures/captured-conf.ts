/** Opens corosync.conf in a partial capture, or in a capture of nodes with our agent, where no agent can be asked for it. */
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import type { ConfFile } from '../../../agent/rpc/api.ts';
import { digestOf } from '../drivers/adopted/survey.ts';
import type { OpenedConf } from '../api.ts';
import type { Fleet } from '../fleet/fleet.ts';

export function openCapturedConf(fleet: Fleet, clusterId: string): OpenedConf {
  const { members, name, reportedBy } = fleet.cluster(clusterId);
  const toFile = (text: string | null): ConfFile | null =>
    text === null ? null : { text, digest: digestOf(text), configVersion: versionOf(text) };
  const read = (hostId: string | null, copy: 'diskConf' | 'sharedConf'): ConfFile | null =>
    hostId === null ? null : toFile(valueOf(fleet.host(hostId).observation?.[copy]));
  const pasted = reportedBy === null ? null : (fleet.host(reportedBy).capture?.partial?.conf ?? null);
  const file = read(reportedBy, 'sharedConf') ?? read(reportedBy, 'diskConf') ?? toFile(pasted);
  if (file === null && isPartialCapture(fleet, clusterId))
    throw new Error('This partial capture has no corosync.conf. Add that file to it, and the editor opens.');
  if (file === null) throw new Error(`The capture of ${name} has no corosync.conf.`);
  const nodes = members.map(({ hostId, name: nodeName, runningVersion }) => ({
    nodeName,
    hostId,
    runningVersion,
    tree: read(hostId, 'sharedConf'),
    local: read(hostId, 'diskConf'),
  }));
  return {
    clusterId,
    file,
    nodes,
    nextVersion: (file.configVersion ?? 0) + 1,
    isApplying: false,
    ...(file.configVersion === null && { staysUnversioned: true }),
  };
}

export const isPartialCapture = (fleet: Fleet, clusterId: string): boolean =>
  fleet.cluster(clusterId).facts.isPartial === true;
