/** How much longer a large cluster may take for a step that all its nodes take part in. Pure. */
import type { EngineKind } from '../conf/engines.ts';
import type { EngineStatus } from './engine.ts';

/** The fixed deadlines of changes are long enough for so many nodes (measured). */
const COVERED_NODES = 9;

/**
 * Milliseconds for each further node. Corosync adds 650 ms a node to its token timeout and 1.2 times that to consensus
 * (corosync.conf(5)); a new ring may take both. On the bundled engine the work of the nodes counts, which `npm run bench -- nodes` shows.
 */
const PER_NODE_MS: Readonly<Record<EngineKind, number>> = { corosync: 1_500, totem: 500 };

/** Milliseconds to add to a deadline. */
export const allowanceMs = (engine: EngineKind, nodes: number): number =>
  Math.max(0, nodes - COVERED_NODES) * PER_NODE_MS[engine];

export const allowanceOf = (status: Pick<EngineStatus, 'engine' | 'members'> | null): number =>
  status === null ? 0 : allowanceMs(status.engine, status.members.length);
