/** Finds the states in which a node that returns can gain a second quorum, or overwrite the data of the running nodes. Pure. */
import { hasAgent, managerOfHost } from '../observation/host-state.ts';
import type { EngineStatus } from '../observation/engine-status.ts';
import type { AdoptedManager } from '../observation/versions.ts';
import { valueOf } from '../observation/observation.ts';
import type { ObservedHost } from './identify.ts';
import { rankPartitions, type Partition } from './partitions.ts';

export interface Contest {
  /** `forked-nodelist`: the partition has quorum only because the other nodes were deleted from its corosync.conf. */
  readonly kind: 'forced-quorum' | 'forked-nodelist' | 'split-brain';
  /** The names of the nodes with quorum. In a split brain, those of the partition that is closest to a majority. */
  readonly quorate: readonly string[];
  readonly others: readonly string[];
  /** A repair holds all of `others`, and only one side has quorum. */
  readonly isProtected?: true;
  readonly manager: AdoptedManager | 'agent';
}

/** With these options Corosync lowers the expected votes by itself. */
export const lowersVotesItself = ({ quorum }: EngineStatus): boolean =>
  quorum.flags.some((flag) => flag === 'LastManStanding' || flag === 'AllowDownscale');

/** Null while no partition has quorum, or only one with a real majority. */
export function findContest(
  partitions: readonly Partition[],
  nodes: readonly { readonly name: string; readonly nodeId: number; readonly host?: ObservedHost | undefined }[],
): Contest | null {
  const [first, second] = rankPartitions(partitions.flatMap(({ reporters }) => reporters)).filter(
    ({ quorate }) => quorate,
  );
  const reporter = first?.reporters[0];
  if (first === undefined || reporter === undefined) return null;
  const isForced = !first.hasMajority && (first.isFork || !lowersVotesItself(reporter.status));
  const { inside = [], outside = [] } = Object.groupBy(nodes, ({ nodeId }) =>
    first.nodeIds.includes(nodeId) ? 'inside' : 'outside',
  );
  if ((second === undefined && !isForced) || outside.length === 0) return null;
  return {
    kind: second !== undefined ? 'split-brain' : first.isFork ? 'forked-nodelist' : 'forced-quorum',
    quorate: inside.map(({ name }) => name),
    others: outside.map(({ name }) => name),
    ...(second === undefined &&
      outside.every(({ host }) => valueOf(host?.observation.hold) !== null) && { isProtected: true }),
    manager: hasAgent(reporter.observation) ? 'agent' : managerOfHost(reporter.observation),
  };
}
