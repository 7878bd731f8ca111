/** The answer for a node, which follows the state of its cluster while it is shown. */
import { computed, onMounted, onUnmounted, shallowRef, type ComputedRef, type Ref } from 'vue';
import type { StopFacts, StopKind } from '../../../agent/core/may-stop/facts.ts';
import { gateFindings } from '../../../agent/core/may-stop/gates/list.ts';
import { mayStop, type StopAnswer } from '../../../agent/core/may-stop/may-stop.ts';
import type { StopDetails } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { factsOf } from './facts-of.ts';

/** No report tells when Ceph has recovered or a job has ended, so the nodes are asked again while that matters. */
const AGAIN_MS = 10_000;

export interface ShownAnswer {
  /** Null until the nodes have answered, and when the node is gone. */
  readonly facts: ComputedRef<StopFacts | null>;
  readonly answer: ComputedRef<StopAnswer | null>;
  /** Why the nodes could not be asked; null when they could. */
  readonly error: Ref<string | null>;
}

export function useStopAnswer(clusterId: string, nodeId: number, kind: StopKind): ShownAnswer {
  const fleet = useFleet();
  const guests = useGuests();
  guests.follow();
  const details = shallowRef<StopDetails | null>(null);
  const isAsked = shallowRef(false);
  const { error, run } = useCall();
  let isShown = true;
  const ask = async (): Promise<void> => {
    if (!isShown) return;
    await run(async () => void (details.value = await backend.askBeforeStop(clusterId, nodeId)));
    isAsked.value = true;
    const work = kind === 'pause' ? undefined : details.value?.work;
    if (work !== undefined && gateFindings(work, { name: '', guestOf: String }).some(({ id }) => id !== 'unknown'))
      setTimeout(() => void ask(), AGAIN_MS);
  };
  onMounted(ask);
  onUnmounted(() => (isShown = false));
  const facts = computed(() => {
    const cluster = fleet.clusters.find(({ id }) => id === clusterId);
    const isReady = isAsked.value && (guests.guests !== null || guests.error !== null);
    if (cluster === undefined || !isReady) return null;
    const { operations } = fleet;
    return factsOf({ cluster, guests: guests.guests, operations, details: details.value }, nodeId, kind);
  });
  return { facts, answer: computed(() => (facts.value === null ? null : mayStop(facts.value))), error };
}
