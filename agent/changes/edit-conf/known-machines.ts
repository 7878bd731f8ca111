/** The machines of a cluster, as their nodes have described them in the tree. Pure. */
import { roundTripsOf, withPrefixes, type Machine } from '../../core/conf/index.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import type { NodeFacts } from '../../core/rollout/record.ts';

/** `asked`: the facts that nodes have told just now, by node id. */
export const knownMachines = (
  { members, links }: EngineStatus,
  facts: ReadonlyMap<number, NodeFacts>,
  asked: ReadonlyMap<number, { readonly machine: Partial<Machine> }> = new Map(),
): Machine[] =>
  members.map(({ nodeId, name, state, local }) => ({
    nodeId,
    name: name ?? `node ${nodeId}`,
    isCurrent: state === 'member',
    addresses: withPrefixes(facts.get(nodeId)?.interfaces ?? []),
    ...(local && { roundTrips: roundTripsOf(links) }),
    ...asked.get(nodeId)?.machine,
  }));
