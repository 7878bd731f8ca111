/** Finds all nodes that Pacemaker may choose for a resource. It plans again after each result, and may then break a tie the other way. Pure. */
import type { Transition } from '../observation/pacemaker-facts.ts';
import { ofResources } from '../pacemaker/lookup.ts';
import { listNeeds, type Scene } from '../pacemaker/why-stopped.ts';
import type { Workload } from '../pacemaker/workloads.ts';
import type { Effect } from './effects.ts';

type Placed = Pick<Effect, 'fate' | 'to'> & { readonly workload: Workload };

/** `spare`: the nodes that remain and can take resources. */
export function withTies<Prediction extends Placed>(
  predictions: readonly Prediction[],
  { ties }: Transition,
  scene: Scene,
  spare: readonly string[],
): readonly Prediction[] {
  if (ties === undefined || ties.length === 0) return predictions;
  const placed = predictions.filter(({ fate }) => fate === 'moves' || fate === 'promoted');
  const choices = new Map<Workload, ReadonlySet<string>>();
  for (const { to, workload } of placed) {
    const own = ofResources(ties, [...workload.instances, ...(workload.containers ?? [])]);
    const tied = own.flatMap(({ nodes }) => (nodes.some((node) => to.includes(node)) ? nodes : []));
    const open = tied.filter((node) => spare.includes(node));
    if (new Set(open).size > 1) choices.set(workload, new Set(open));
  }
  // The scores of a resource follow from the node of each one that it runs with, or apart from.
  const followers = Map.groupBy(
    placed.flatMap(({ fate, workload }) =>
      listNeeds(scene, workload, fate === 'promoted').flatMap(({ kind, other }) =>
        kind === 'after' ? [] : { workload, other },
      ),
    ),
    ({ other }) => other,
  );
  const changed = new Set(choices.keys());
  for (const leader of changed) {
    changed.delete(leader);
    for (const { workload } of followers.get(leader) ?? []) {
      const before = choices.get(workload) ?? new Set<string>();
      const after = new Set([...before, ...(choices.get(leader) ?? [])]);
      if (after.size === before.size) continue;
      choices.set(workload, after);
      changed.add(workload);
    }
  }
  return predictions.map((prediction) => {
    const { fate, to, workload } = prediction;
    const held = fate === 'promoted' ? workload.promotedOn : workload.nodes;
    const more = [...(choices.get(workload) ?? [])].filter((node) => !held.includes(node));
    return more.length === 0 || to.length === 0
      ? prediction
      : {
          ...prediction,
          to: [...new Set([...spare.filter((node) => more.includes(node) || to.includes(node)), ...to])],
        };
  });
}
