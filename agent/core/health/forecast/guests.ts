/** The forecast for the guests that HA does not manage: they share the fate of their node. Pure. */
import type { ClusterFacts } from '../cluster/facts.ts';
import { nameNodes, type Loss, type Remainder } from './membership.ts';

interface GuestFates<Guest> {
  /** Their node is lost. */
  readonly stopping: readonly Guest[];
  /** The watchdog resets their node. */
  readonly reset: readonly Guest[];
  /** Their node is cut off, and they run until it is fenced. */
  readonly isolated: readonly Guest[];
}

/** `guests`: those that run without HA. */
export function forecastGuests<Guest extends { readonly node: string }>(
  cluster: ClusterFacts,
  guests: readonly Guest[],
  { nodeIds }: Loss,
  { cutOff, resets }: Remainder,
): GuestFates<Guest> {
  const on = (ids: readonly number[]): Guest[] => {
    const names = nameNodes(cluster, ids);
    return guests.filter(({ node }) => names.includes(node));
  };
  return { stopping: on(nodeIds), reset: on(resets), isolated: on(cutOff.filter((id) => !resets.includes(id))) };
}
