/**
 * A join is a rollout whose last stage is the arrival. The members run a corosync.conf with the new nodes on trial. It stays
 * when those nodes are in the ring and in sync; otherwise every member rolls back by its own clock. From one node to two the
 * cluster has no quorum before the arrival, so that nothing but this clock can decide there. Pure.
 */
import { BUNDLED, type EngineKind } from '../core/conf/engines.ts';
import { setConfigVersion } from '../core/conf/index.ts';
import { isOpen, joiningOf, type Rollout, type Stage } from '../core/rollout/record.ts';
import type { ConfChange } from '../core/rollout/kinds/conf-change.ts';

/** The members wait so long for a node that does not call them (node/peers/join-calls.ts). */
export const ARRIVAL_MS = 25_000;
/** They wait so long after the last call of a node that is still starting, so that a dead node is out of the file within 30 seconds. */
export const SILENCE_MS = 20_000;
/** Calls count for so long at most: the cluster may be read-only meanwhile. */
export const LONGEST_START_MS = 180_000;
const ARRIVAL: Stage = { name: 'confirm', withinMs: ARRIVAL_MS, steadyMs: 0 };
/**
 * The engines take the file within a second. Where that costs the quorum, this is also the time for the arrival: this and the
 * margin of each node's clock (decide.ts) stay below the 30 seconds after which a member can be written to again.
 */
const LOAD_MS = 20_000;
/** A node that is in the ring may take this much longer to get the tree. */
export const SYNC_MS = 120_000;
/** By then the members have ended every join, one way or the other. */
export const LONGEST_JOIN_MS = LONGEST_START_MS + ARRIVAL_MS + SYNC_MS;

/** Every node checks the file, has it on its disk and runs it. */
export const voteStages = (): Stage[] => [
  { name: 'check', withinMs: 15_000 },
  { name: 'install', withinMs: 10_000 },
  { name: 'load', withinMs: LOAD_MS },
];

/** Then the new nodes have to come. */
export const joinStages = (): Stage[] => [...voteStages(), ARRIVAL];

/**
 * The file with which the new node starts. Nodes of the bundled engine form a ring only with one version, and announce the one
 * before a trial as long as it lasts. Corosync wants the version that runs. The new node gets the confirmed file from the tree.
 */
export const newcomersConf = ({ after, fromVersion }: ConfChange, engine: EngineKind): string =>
  engine === BUNDLED ? setConfigVersion(after, fromVersion) : after;

/** The joining nodes that are in the ring and have written their facts into the tree: whoever writes there is in sync. */
export function arrivedIn(
  rollout: Rollout | null,
  ring: ReadonlySet<number>,
  facts: ReadonlyMap<number, unknown>,
): ReadonlySet<number> {
  const joining = isOpen(rollout) ? joiningOf(rollout) : [];
  return new Set(joining.flatMap(({ nodeId }) => (ring.has(nodeId) && facts.has(nodeId) ? [nodeId] : [])));
}
