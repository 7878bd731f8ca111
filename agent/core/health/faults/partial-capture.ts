/** Says what a partial capture cannot tell, and which output would. The other entries report what it does show. */
import { listed } from '../../conf/named-node.ts';
import type { Facts } from '../cluster/facts.ts';
import { namesOf } from '../cluster/hosts.ts';
import type { Fault, Occurrence } from './fault.ts';

/** checks/printed-trouble.ts gives each finding the check of its lines. */
export const PRINTED_TROUBLE: Fault = {
  id: 'printed-trouble',
  check: 'workloads',
  needs: [],
  severity: 'warning',
  impact: 'redundancy',
  isLasting: true,
  isSafeInContest: true,
  explanation: 'A tool has marked a line of a report or of pasted text as trouble, and no other finding covers it.',
  fixSummary: 'Read the quoted lines, and follow the advice in the finding. A capture of all nodes tells more.',
};

const askForStatus = (nodes = 'each node'): string =>
  `Add the output of "corosync-quorumtool -s" or "pvecm status" from ${nodes}, or run the capture script there.`;

/** For a partition with quorum. */
export const describeUnknownHealth = ({ cluster }: Facts): Occurrence => ({
  message: cluster.lacksQuorumState
    ? 'The files do not show whether the cluster has quorum.'
    : 'The cluster has quorum, and the files show only a part of its health.',
  summary: cluster.lacksQuorumState ? 'Unknown' : 'Quorate, health unknown',
  remedy: cluster.lacksQuorumState ? askForStatus() : 'Run the capture script on every node, and open its outputs.',
});

export function describeUnknownQuorum({ cluster, nodes, partitions }: Facts): Occurrence {
  const unseen = namesOf(nodes.filter(({ role }) => role === 'unknown'));
  const isNamed = cluster.unnamedVotes === undefined && unseen.length > 0;
  const others = unseen.length === nodes.length ? 'the cluster' : isNamed ? listed(unseen) : 'the other nodes';
  const { expectedVotes, quorum, totalVotes } = cluster.quorum;
  const areEnough = !cluster.lacksVotes && expectedVotes - totalVotes >= quorum;
  return {
    message: `The files do not show the state of ${others}.`,
    ...(partitions.length > 0 &&
      areEnough && { detail: 'The missing votes are enough for a quorum in another partition.' }),
    remedy: askForStatus(others === 'the cluster' ? undefined : others),
  };
}
