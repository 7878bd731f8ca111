/** The second check: the shared configuration works on each node. That is /etc/pve, or the CIB of Pacemaker. */
import type { Facts } from '../cluster/facts.ts';
import { reportFault, type Fault } from '../faults/fault.ts';
import { runsDaemon } from '../observation/host-state.ts';
import { listAnswering, namesOf } from '../cluster/hosts.ts';
import { answerFor, type Probe } from './check.ts';
import { valueOf } from '../observation/observation.ts';
import { findPacemakerStatus } from '../cluster/workloads.ts';
import type { AssessedNode } from '../cluster/nodes.ts';

/** Null when nothing tells. A node on which it does not work has reported that, or its peers have. */
function isServed(node: AssessedNode, facts: Facts): boolean | null {
  const { cluster, partitions } = facts;
  const host = node.host?.isLive === true ? node.host.observation : null;
  if (!cluster.hasFiles) {
    const status = partitions[0] && findPacemakerStatus(partitions[0]);
    const state = status?.value.nodes.find(({ nodeId }) => nodeId === node.nodeId)?.state;
    return state === undefined || status?.value.dc === null ? null : !['offline', 'pending', 'unclean'].includes(state);
  }
  if (cluster.nodes.some(({ nodeId, state }) => nodeId === node.nodeId && state !== 'works')) return false;
  if (host !== null) return host.agent.state === 'known' || host.sharedConf.state === 'known' || null;
  const peers = partitions[0]?.reporters ?? [];
  return (
    peers.some(
      ({ observation }) => valueOf(observation.pmxcfs)?.offline ?? valueOf(observation.agent)?.fileSystem?.stores,
    ) || null
  );
}

export const probeConfiguration: Probe = (facts) => {
  const { hasFiles, quorum, writeFault } = facts.cluster;
  const usesPacemaker = listAnswering(facts).some(({ observation }) => runsDaemon(observation, 'pacemakerd') !== false);
  if (!hasFiles && !usesPacemaker)
    return answerFor('configuration', 'off', namesOf(facts.nodes), 'The nodes share no configuration.');
  if (writeFault?.scope === 'cluster')
    return [reportFault(READ_ONLY, { message: `/etc/pve is read-only on all nodes. ${writeFault.text}` })];
  const served = facts.nodes.filter((node) => quorum.quorate && node.state === 'member' && isServed(node, facts));
  return [
    ...answerFor('configuration', 'yes', namesOf(served)),
    ...answerFor('configuration', 'unknown', namesOf(facts.nodes.filter((node) => !served.includes(node)))),
  ];
};

export const READ_ONLY: Fault = {
  id: 'read-only',
  check: 'configuration',
  needs: ['agent'],
  severity: 'error',
  impact: 'service',
  isInHeadline: true,
  explanation: 'The cluster has quorum, but too few nodes can store changes to /etc/pve.',
  fix: 'remedy',
};
