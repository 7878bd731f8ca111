/** Polls the state of HA while the page shows it. */
import { onBeforeUnmount, onMounted, shallowRef, watch, type ShallowRef } from 'vue';
import { listSetupGaps } from '../../../agent/core/health/full-check/ha-setup.ts';
import type { HaView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { asError } from '../../shared/connection/call.ts';
import { useFleet } from '../../shared/stores/fleet.ts';

const EVERY_MS = 4_000;
/** For a cluster whose snapshot signals most changes. */
const SIGNALLED_EVERY_MS = 15_000;

export function useHaState(clusterId: string): {
  /** Null before the first answer. */
  readonly state: ShallowRef<HaView | null>;
  /** Why the last question failed; null when it did not. */
  readonly error: ShallowRef<string | null>;
  ask(): Promise<void>;
} {
  const state = shallowRef<HaView | null>(null);
  const error = shallowRef<string | null>(null);
  const fleet = useFleet();
  const shown = () => fleet.clusters.find(({ id }) => id === clusterId);
  const isSignalled = (): boolean => shown()?.capabilities.signalsHaChanges === true;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isShown = true;
  async function ask(): Promise<void> {
    clearTimeout(timer);
    try {
      state.value = await backend.haState(clusterId);
      error.value = null;
    } catch (thrown) {
      error.value = asError(thrown).message;
    }
    clearTimeout(timer);
    if (isShown) timer = setTimeout(() => void ask(), isSignalled() ? SIGNALLED_EVERY_MS : EVERY_MS);
  }
  // This page may see a gap in the setup come or go before the next check-up does, and the verdict on the cluster must follow it.
  watch(
    () => {
      const cluster = shown();
      const last = cluster?.checkup.last ?? null;
      if (
        cluster === undefined ||
        cluster.capabilities.procedures.haSetup.unavailable ||
        last === null ||
        state.value === null
      )
        return null;
      const seen = listSetupGaps(state.value, cluster.facts).map(({ message }) => message);
      const known = last.news.filter(({ fault, id }) => (fault ?? id) === 'ha-lacks').map(({ message }) => message);
      return seen.toSorted().join() === known.toSorted().join() ? null : seen.join();
    },
    (differing) => void (differing !== null && backend.checkUp(clusterId).catch(() => undefined)),
  );
  watch(
    [() => shown()?.health.headline, () => shown()?.adopted?.guestsDigest],
    () => void (state.value !== null && isSignalled() && ask()),
  );
  onMounted(() => void ask());
  onBeforeUnmount(() => {
    isShown = false;
    clearTimeout(timer);
  });
  return { state, error, ask };
}
