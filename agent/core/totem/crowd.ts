/**
 * Probes, joins, distances and acks go from each node to every other, so a cluster of N nodes has N² of them. A large cluster sends them less
 * often, by this factor: each node then handles as many in a second as in a cluster of five.
 */
export const slowdownFor = (peers: number): number => Math.max(1, peers / 4);
