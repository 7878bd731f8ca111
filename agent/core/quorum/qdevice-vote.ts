/**
 * Decides which partition of a split cluster gets the votes of the QDevice (qnetd-algo-ffsplit.c and qnetd-algo-lms.c of
 * corosync-qdevice, and qdevice.ts for the bundled engine). Heuristics are assumed to give the same result on every node.
 */
import type { Voter } from './failures.ts';

export interface QDeviceRule {
  /** The value of `algorithm`, or `bundled` for the bundled engine, which has only one. */
  readonly algorithm: string;
  /** The value of `tie_breaker`: `lowest`, `highest` or a node id. */
  readonly tieBreaker: string;
}

export type Partition = readonly Voter[];

export type QDeviceVote =
  /** No partition reaches the QDevice, or those that do are too small. */
  | { readonly reason: 'unreachable' | 'minority'; readonly partitions: readonly [] }
  | {
      /** `unpredictable`: exactly one of `partitions` gets the votes. `test`: all of them do. */
      readonly reason: 'only-candidate' | 'largest' | 'unpredictable' | 'test';
      readonly partitions: readonly Partition[];
    }
  | {
      readonly reason: 'tie-breaker';
      readonly partitions: readonly [Partition];
      readonly nodeId: number;
      /** The other nodes of the partition do not get the votes. */
      readonly isForNodeOnly: boolean;
    };

const sumVotes = (nodes: Partition): number => nodes.reduce((sum, { votes }) => sum + votes, 0);

/** `nodelist`: all configured nodes. `connected`: the partitions that reach the QDevice. */
export function decideQDeviceVote(
  { algorithm, tieBreaker }: QDeviceRule,
  nodelist: Partition,
  connected: readonly Partition[],
): QDeviceVote {
  if (connected.length === 0) return { reason: 'unreachable', partitions: [] };
  if (algorithm === 'test') return { reason: 'test', partitions: connected };
  const isLms = algorithm === 'lms' || algorithm === '2nodelms';
  // corosync-qnetd counts nodes, whatever their votes are.
  const sizeOf = algorithm === 'bundled' ? sumVotes : (nodes: Partition): number => nodes.length;
  const largest = Math.max(...connected.map(sizeOf));
  if (!isLms && 2 * largest < sizeOf(nodelist)) return { reason: 'minority', partitions: [] };
  if (connected.length === 1) return { reason: 'only-candidate', partitions: connected };
  const tied = connected.filter((partition) => sizeOf(partition) === largest);
  if (tied.length === 1) return { reason: 'largest', partitions: tied };
  if (algorithm === 'bundled') return { reason: 'unpredictable', partitions: tied };

  const ids = connected.flat().map((node) => node.nodeId);
  const isNumber = tieBreaker !== 'lowest' && tieBreaker !== 'highest';
  const nodeId = isNumber ? Number(tieBreaker) : tieBreaker === 'lowest' ? Math.min(...ids) : Math.max(...ids);
  const winner = connected.find((partition) => partition.some((node) => node.nodeId === nodeId));
  // Without the named node, ffsplit keeps the client that connected first, and lms refuses all.
  if (winner === undefined)
    return isLms ? { reason: 'minority', partitions: [] } : { reason: 'unpredictable', partitions: tied };
  // With a node id, lms does not look up the partition of that node (measured with corosync-qnetd 3.0.3).
  return { reason: 'tie-breaker', partitions: [winner], nodeId, isForNodeOnly: isLms && isNumber && winner.length > 1 };
}
