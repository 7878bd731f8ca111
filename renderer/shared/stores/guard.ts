/** Asks the guard about the latest snapshot. */
import { computed, type ComputedRef } from 'vue';
import type { Action } from '../../../agent/core/guard/actions.ts';
import { whyRefused, type Attempt, type Refusal } from '../../../agent/core/guard/guard.ts';
import { useFleet } from './fleet.ts';

export function findRefusal(attempt: Attempt): Refusal | null {
  const { snapshot } = useFleet();
  return snapshot && whyRefused(snapshot, attempt);
}

/** A component that asks is drawn again only when its answer changes, and not for each snapshot. */
const answers = new Map<string, ComputedRef<string | null>>();

/** The reason why the action is not possible now, or null. `id` is a cluster or a host. */
export function whyNotNow(action: Action, id: string, more: Pick<Attempt, 'hostIds' | 'nodeId'> = {}): string | null {
  const attempt = { action, id, nodeId: more.nodeId, hostIds: more.hostIds };
  return answers.getOrInsertComputed(JSON.stringify(attempt), () =>
    computed(() => findRefusal(attempt)?.message ?? null),
  ).value;
}

export const whyNotJoin = (clusterId: string, ...hostIds: string[]): string | null =>
  whyNotNow('join', clusterId, { hostIds });
