/** Reads the votes that the cluster has agreed on from the tree's corosync.conf. */
import { model, parse } from '../core/conf/index.ts';
import type { VoteTable } from '../core/replica/provenance.ts';

/** The table is sent to the other members, so a number from a faulty file must still be encodable. */
const isCount = (value: number | null): value is number =>
  value !== null && Number.isInteger(value) && value >= 0 && value < 2 ** 32;

export function readVotes(conf: Uint8Array): VoteTable | null {
  const { nodelist, quorum } = model(parse(Buffer.from(conf).toString()));
  const nodes = nodelist.flatMap(({ nodeId, votes }) =>
    isCount(nodeId) && isCount(votes) ? { node: nodeId, votes } : [],
  );
  const device = quorum.device?.votes ?? 0;
  return nodes.length === 0 || !isCount(device) ? null : { nodes, device };
}
