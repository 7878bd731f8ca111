/** Finds the states in which a node that returns can gain a second quorum, or overwrite the data of the running nodes. Pure. */
import { formatRingId } from '../../totem/ids.ts';
import { hasAgent, managerOfHost } from '../observation/host-state.ts';
import type { EngineStatus } from '../observation/engine-status.ts';
import type { AdoptedManager } from '../observation/versions.ts';
import { valueOf } from '../observation/observation.ts';
import type { ObservedHost, Reporter } from './identify.ts';
import { rankPartitions, type Partition } from './partitions.ts';

/** The nodes outside a protected partition, by the way in which they return. */
interface Waiting {
  readonly held: readonly string[];
  /** Their hosts respond, and their cluster engines are not running. */
  readonly stopped: readonly string[];
  readonly unreachable: readonly string[];
}

interface ContestNode {
  readonly name: string;
  readonly nodeId: number;
  readonly host?: ObservedHost | undefined;
}

export interface Contest {
  /** `forked-nodelist`: the partition has quorum only because the other nodes were deleted from its corosync.conf. */
  readonly kind: 'forced-quorum' | 'forked-nodelist' | 'split-brain';
  /** The names of the nodes with quorum. In a split brain, those of the partition that is closest to a majority. */
  readonly quorate: readonly string[];
  readonly others: readonly string[];
  /** Set when only one side has quorum, and none of `others` can replace its data. */
  readonly waiting?: Waiting;
  readonly manager: AdoptedManager | 'agent';
}

/** With these options Corosync lowers the expected votes by itself. */
export const lowersVotesItself = ({ quorum }: EngineStatus): boolean =>
  quorum.flags.some((flag) => flag === 'LastManStanding' || flag === 'AllowDownscale');

/** A repair or "pmxcfs prefer" has let this node's data win against that of all nodes outside its membership. */
const takesPrecedence = ({ observation, status: { ringId } }: Reporter): boolean =>
  valueOf(observation.agent)?.fileSystem?.isPreferred === true ||
  (ringId !== null && valueOf(observation.keptRing) === formatRingId(ringId));

/** A node whose engine runs can gain a second quorum, so only a hold protects against it. */
function findWaiting(outside: readonly ContestNode[], hasPrecedence: boolean): Waiting | null {
  const isHeld = ({ host }: ContestNode): boolean => valueOf(host?.observation.hold) !== null;
  const groups = Object.groupBy(outside, (node) => {
    const { host } = node;
    if (host?.isLive !== true) return 'unreachable';
    if (isHeld(node)) return 'held';
    const { engine } = host.observation;
    return engine.state === 'absent' || valueOf(engine)?.state.kind === 'down' ? 'stopped' : 'running';
  });
  if (groups.running !== undefined || !(hasPrecedence || outside.every(isHeld))) return null;
  const namesIn = (group: keyof Waiting): string[] => groups[group]?.map(({ name }) => name) ?? [];
  return { held: namesIn('held'), stopped: namesIn('stopped'), unreachable: namesIn('unreachable') };
}

/** Null while no partition has quorum, or only one with a real majority. */
export function findContest(partitions: readonly Partition[], nodes: readonly ContestNode[]): Contest | null {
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
  const manager = hasAgent(reporter.observation) ? 'agent' : managerOfHost(reporter.observation);
  // Corosync alone has no data that a node could overwrite.
  const hasPrecedence = !first.isFork && (manager === 'plain' || first.reporters.some(takesPrecedence));
  const waiting = second === undefined ? findWaiting(outside, hasPrecedence) : null;
  return {
    kind: second !== undefined ? 'split-brain' : first.isFork ? 'forked-nodelist' : 'forced-quorum',
    quorate: inside.map(({ name }) => name),
    others: outside.map(({ name }) => name),
    ...(waiting !== null && { waiting }),
    manager,
  };
}
