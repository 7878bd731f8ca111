/** Finds resources whose mandatory start order is a loop. "crm_simulate --run" plans their starts all the same. Pure. */
import type { Dependency } from '../observation/pacemaker-facts.ts';
import { ofResources } from './lookup.ts';
import { referredToBy, withCibId, type Workload } from './workloads.ts';

interface Wait {
  readonly workload: Workload;
  /** Missing for the order within a group. */
  readonly constraint?: string;
}

/** A depth-first search without recursion, because a chain can be long. */
function findLoop(workloads: readonly Workload[], listWaits: (own: Workload) => Wait[]): Wait[] | null {
  const path: Wait[] = [];
  const untried = [workloads.map((workload): Wait => ({ workload })).values()];
  /** The place of each workload on the path, or null when no loop leads through it. */
  const places = new Map<Workload, number | null>();
  while (untried.length > 0) {
    const next = untried.at(-1)?.next().value;
    if (next === undefined) {
      untried.pop();
      const left = path.pop();
      if (left !== undefined) places.set(left.workload, null);
      continue;
    }
    const place = places.get(next.workload);
    if (place === null) continue;
    if (place !== undefined) return [...path.slice(place + 1), next];
    places.set(next.workload, path.length);
    path.push(next);
    untried.push(listWaits(next.workload).values());
  }
  return null;
}

/** `constraints` are in the order of the configuration. */
export function findOrderLoop(
  workloads: readonly Workload[],
  dependencies: readonly Dependency[],
): { readonly workloads: readonly Workload[]; readonly constraints: readonly string[] } | null {
  const orders = dependencies.filter(({ isPromotedOnly, kind }) => kind === 'after' && !isPromotedOnly);
  if (orders.length === 0) return null;
  const listWaits = (own: Workload): Wait[] => [
    ...withCibId(workloads, own.follows === undefined ? [] : [own.follows]).map((workload) => ({ workload })),
    ...ofResources(orders, own.ids).flatMap(({ id, other }) =>
      referredToBy(workloads, [other]).map((workload) => ({ workload, constraint: id })),
    ),
  ];
  const loop = findLoop(workloads, listWaits);
  if (loop === null) return null;
  const members = new Set(loop.map(({ workload }) => workload));
  const used = new Set(loop.map(({ constraint }) => constraint));
  return {
    workloads: workloads.filter((workload) => members.has(workload)),
    constraints: [...new Set(orders.map(({ id }) => id))].filter((id) => used.has(id)),
  };
}
