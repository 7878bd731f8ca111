/** Decides whether a host is fit to get the agent, to found a cluster or to join one. */
import { describeRemoteKind, findRemoteNode } from '../health/topology/remote-nodes.ts';
import type { Rule } from './actions.ts';
import type { GuardedCluster, GuardedHost } from './state.ts';

/** Proxmox VE creates its cluster with pvecm, and needs no agent. */
function whyNoCreation({ filesOverSsh, foreign }: GuardedHost): string | null {
  if (foreign === null || filesOverSsh === true) return null;
  return foreign.remainsOnly
    ? `This host has leftover ${foreign.owner} data, so the Ringmaster agent cannot be installed.`
    : `/etc/pve on this host is managed by ${foreign.owner}, so the Ringmaster agent cannot be installed.`;
}

function whyNoJoin({ foreign, host }: GuardedHost, { capabilities, name, topology }: GuardedCluster): string | null {
  const remote = findRemoteNode(topology, [host.name, host.address]);
  if (remote !== undefined) return `This host is a ${describeRemoteKind(remote)} of ${name}.`;
  return foreign === null || capabilities.joinProxmoxHosts
    ? null
    : `This host is managed by ${foreign.owner} and can only join a Proxmox VE cluster.`;
}

/** `cluster` is the one that the host would join. Null leaves the rest to the checks of the procedure. */
export function whyUnfit(host: GuardedHost, purpose: Rule['host'], cluster: GuardedCluster | null): string | null {
  const { adopted, agent, clusterId, foreign, leftCluster, listedIn } = host;
  const { name } = host.host;
  if (purpose === 'agent')
    return foreign === null && (adopted === null || clusterId === null)
      ? null
      : `${name} has its own cluster software, with which the agent would conflict.`;
  if (purpose === 'agent-removal') {
    if (agent.kind !== 'running') return `The agent is not running on ${name}.`;
    const isFree = leftCluster || (clusterId === null && listedIn === undefined);
    return isFree ? null : `${name} is a node of a cluster. Remove it from the cluster first.`;
  }
  if (purpose !== 'creation' && purpose !== 'join') return null;
  if (clusterId !== null && leftCluster)
    return `${name} still has the configuration of its former cluster. Convert it to standalone first.`;
  return purpose === 'creation' ? whyNoCreation(host) : cluster && whyNoJoin(host, cluster);
}
