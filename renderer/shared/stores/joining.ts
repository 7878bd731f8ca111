/** The join that the user has proposed on this page, from its checks to its end. There is at most one. */
import { defineStore } from 'pinia';
import { computed, shallowRef, watch } from 'vue';
import type { JoinAddresses, JoinPreflight, PlanAnswers } from '../../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import { asError } from '../connection/call.ts';
import { goTo } from '../routing/route.ts';
import { useDrawer } from './drawer.ts';
import { useFleet } from './fleet.ts';
import { whyNotJoin } from './guard.ts';
import { useToasts } from './toasts.ts';

export interface ProposedJoin {
  readonly clusterId: string;
  readonly hostIds: readonly string[];
  readonly addresses?: JoinAddresses;
  /** Null while the checks run, and when they could not. */
  readonly preflight: JoinPreflight | null;
  /** Why the checks could not run, or the join could not begin. */
  readonly error: string | null;
  /** Set once the join has begun. */
  readonly operationId: string | null;
}

/** The hosts that are proposed for this cluster and have not begun to join. */
const waitingHosts = (proposed: ProposedJoin | null, clusterId: string): readonly string[] =>
  proposed?.clusterId === clusterId && proposed.operationId === null ? proposed.hostIds : [];

export const useJoining = defineStore('joining', () => {
  const fleet = useFleet();
  const drawer = useDrawer();
  const proposed = shallowRef<ProposedJoin | null>(null);
  const operation = computed(() => fleet.operation(proposed.value?.operationId ?? ''));

  /** Puts the hosts on the ring of the cluster, and checks both sides. Changes nothing. */
  async function propose(clusterId: string, hostIds: readonly string[], chosen: JoinAddresses = {}): Promise<void> {
    // The checks tell more about a host than the guard does, so only the cluster is asked about.
    const why = whyNotJoin(clusterId);
    if (why !== null) return useToasts().showRefusal(why);
    // A host keeps its chosen addresses when the checks run again, and when another host is added.
    const known = { ...(proposed.value?.clusterId === clusterId && proposed.value.addresses), ...chosen };
    const addresses = Object.fromEntries(Object.entries(known).filter(([id]) => hostIds.includes(id)));
    goTo({ screen: 'topology', rest: '', cluster: clusterId });
    const asked = { clusterId, hostIds, addresses, preflight: null, error: null, operationId: null };
    proposed.value = asked;
    const answer = await backend.preflightJoin(clusterId, hostIds, addresses).catch(asError);
    if (proposed.value !== asked) return;
    proposed.value = answer instanceof Error ? { ...asked, error: answer.message } : { ...asked, preflight: answer };
  }

  /** Adds hosts to the open proposal of this cluster, or else proposes them. */
  function add(clusterId: string, hostIds: readonly string[], chosen: JoinAddresses = {}): Promise<void> {
    return propose(clusterId, [...new Set([...waitingHosts(proposed.value, clusterId), ...hostIds])], chosen);
  }

  async function confirm(answers: PlanAnswers): Promise<void> {
    const asked = proposed.value;
    if (asked === null || asked.operationId !== null) return;
    const begun = await backend.join(asked.clusterId, asked.hostIds, answers, asked.addresses ?? {}).catch(asError);
    if (!(begun instanceof Error)) drawer.follow(begun);
    if (proposed.value !== asked) return;
    proposed.value =
      begun instanceof Error ? { ...asked, error: begun.message } : { ...asked, operationId: begun.operation };
  }

  function close(): void {
    proposed.value = null;
  }

  watch(
    () => fleet.snapshot,
    (_, before) => {
      if (proposed.value === null) return;
      const { clusterId, hostIds, operationId } = proposed.value;
      const isGone = !fleet.clusters.some(({ id }) => id === clusterId) || hostIds.some((id) => !fleet.host(id));
      const wasListed = before?.operations.some(({ id }) => id === operationId) === true;
      const state = operation.value?.state ?? (wasListed ? 'done' : null);
      // Another window, or "Try again" in the list of operations, has taken the hosts over.
      const isTaken = fleet.operations.some(
        (one) =>
          one.kind === 'join' &&
          one.state === 'running' &&
          operationId !== null &&
          one.id !== operationId &&
          one.hostIds.some((id) => hostIds.includes(id)),
      );
      const hasJoined =
        state !== 'running' && hostIds.every((id) => fleet.host(id)?.clusterId === clusterId) && operationId === null;
      if (isGone || isTaken || hasJoined || state === 'done' || state === 'cancelled') close();
    },
  );

  return { proposed, operation, propose, add, confirm, close };
});
