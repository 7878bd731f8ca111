/** Keeps the diagram and the consequences of the last text that could be parsed, while the user types. */
import { computed, proxyRefs, watch } from 'vue';
import { reviewChange, type Machine, type Review, type ReviewFacts } from '../../../agent/core/conf/index.ts';
import { findFatalError } from '../../../agent/core/conf/review.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { machinesOf } from '../addresses/address-offers.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { steady } from '../../shared/ui/steady.ts';
import { draftRing } from './canvas/draft-ring.ts';
import { findLinkFaults } from './canvas/live-links.ts';
import { withdrawOutdatedNotice } from './canvas/quorum-notice.ts';
import type { CanvasDraft } from './canvas/use-diagram.ts';

interface Draft {
  readonly text: () => string;
  /** The file that the text was made from. */
  readonly origin: () => string;
  readonly facts: () => ReviewFacts;
  readonly review: () => Review;
  readonly cluster: () => ClusterView | null;
  readonly hostFacts: () => readonly Machine[];
}

export function useDraftAnalysis({ text, origin, facts, review, cluster, hostFacts }: Draft) {
  const fleet = useFleet();
  const undrawable = computed(() => findFatalError(review().problems));
  /** The last text that could be drawn. The text of another file does not count. */
  const drawn = computed<{ readonly origin: string; readonly text: string }>((last) => {
    if (undrawable.value === null) return { origin: origin(), text: text() };
    return last?.origin === origin() ? last : { origin: origin(), text: facts().running ?? '' };
  });
  const running = computed(() => facts().running);
  const drawnText = computed(() => drawn.value.text);
  watch(drawnText, withdrawOutdatedNotice);
  const ring = computed(() => draftRing(running.value ?? drawnText.value, drawnText.value));
  const ofLastDrawn = computed(() => reviewChange(drawn.value.text, facts()));
  const ofDrawn = computed(() =>
    drawn.value.text.trim() === '' ? null : undrawable.value === null ? review() : ofLastDrawn.value,
  );
  const consequences = computed(() => ofDrawn.value?.consequences ?? []);
  const timeline = steady(() => ofDrawn.value?.timeline ?? null);
  const advice = steady(() => review().advice);
  const hasWeaknesses = computed(
    () => advice.value.length > 0 || consequences.value.some((row) => row.isSinglePointOfFailure ?? row.isDegraded),
  );
  /** The problem on a change that needs a restart has its advice already. */
  const differences = computed(() =>
    text() === origin()
      ? null
      : (review().changes?.map((change) => (change.reload === 'takes' ? change : { ...change, advice: null })) ?? null),
  );
  // The values are not made deeply reactive, because parts are compared by identity.
  const canvas: CanvasDraft = proxyRefs({
    ring,
    syntaxError: undrawable,
    facts: computed(facts),
    cluster: computed(cluster),
    problems: computed(() => review().problems),
    hostFacts: computed(hostFacts),
    machines: steady(() => machinesOf(ring.value.text, cluster(), cluster() === null ? [] : fleet.allHosts)),
    faults: steady(() => findLinkFaults(ring.value, cluster()?.members ?? [])),
  });
  return { canvas, undrawable, ring, consequences, timeline, advice, hasWeaknesses, differences };
}
