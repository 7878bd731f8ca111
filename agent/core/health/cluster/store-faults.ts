/** The members of a cluster with our agent that cannot store writes, and what that means for its votes. Pure. */
import type { Votes } from '../../quorum/failures.ts';
import { hasEnoughStores, hasFrozenMember } from '../../quorum/storing.ts';
import type { StoreFault } from '../node/store-fault.ts';
import { valueOf } from '../observation/observation.ts';
import type { ClusterFacts, NodeFacts } from './facts.ts';
import type { Reporter } from './identify.ts';

export const listStoreFaults = (nodes: readonly NodeFacts[]): StoreFault[] =>
  nodes.flatMap(({ state, storeFault }) => (state === 'absent' ? [] : (storeFault ?? [])));

/**
 * `quorum.quorate` is false on every node that refuses writes. That may be a fault of the reporter alone, so the votes of the
 * cluster follow from the ring and from the members that store writes.
 */
export function withStoreFaults(
  quorum: Votes,
  nodes: readonly NodeFacts[],
  primary: Reporter,
): Pick<ClusterFacts, 'quorum' | 'writeFault'> {
  const faults = listStoreFaults(nodes);
  if (faults.length === 0) return { quorum };
  const notStoring = faults.map(({ isFrozen, nodeId }) => ({ nodeId, ...(isFrozen && { isFrozen }) }));
  const votes = { ...quorum, notStoring };
  const files = valueOf(primary.observation.agent)?.fileSystem ?? null;
  const hasQuorum = files?.stores?.hasQuorum ?? quorum.totalVotes >= quorum.quorum;
  if (!hasQuorum || primary.status.state.kind !== 'operational') return { quorum: votes };
  const ring = nodes.filter(({ state }) => state !== 'absent');
  const isWaiting = files?.synced === false && hasFrozenMember(ring, votes);
  const isBlocked = !hasEnoughStores(ring, quorum.totalVotes, votes) && files?.writability.kind !== 'writable';
  if (isWaiting || isBlocked) return { quorum: { ...votes, quorate: false }, writeFault: { scope: 'cluster', faults } };
  const own = faults.filter(({ nodeId }) => nodeId === primary.status.localNode);
  if (quorum.quorate || own.length === 0) return { quorum: votes };
  // Without its pmxcfs, the reporter knows nothing about the others.
  const quorate = files?.stores !== undefined;
  return { quorum: { ...votes, quorate }, writeFault: { scope: 'reporter', faults: own } };
}
