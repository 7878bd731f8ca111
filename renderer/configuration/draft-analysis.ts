/** Keeps the diagram and the consequences of the last text that could be parsed, while the user types. */
import { computed } from 'vue';
import { reviewChange, type Review, type ReviewFacts } from '../../agent/core/conf/index.ts';
import { findFatalError } from '../../agent/core/conf/review.ts';
import { steady } from '../ui/steady.ts';
import { draftRing } from './picture/draft-ring.ts';

interface Draft {
  readonly text: () => string;
  /** The file that the text was made from. */
  readonly origin: () => string;
  readonly facts: () => ReviewFacts;
  readonly review: () => Review;
}

export function useDraftAnalysis({ text, origin, facts, review }: Draft) {
  const undrawable = computed(() => findFatalError(review().problems));
  /** The last text that could be drawn. The text of another file does not count. */
  const drawn = computed<{ readonly origin: string; readonly text: string }>((last) => {
    if (undrawable.value === null) return { origin: origin(), text: text() };
    return last?.origin === origin() ? last : { origin: origin(), text: facts().running ?? '' };
  });
  const ring = computed(() => draftRing(facts().running ?? drawn.value.text, drawn.value.text));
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
  return { undrawable, ring, consequences, timeline, advice, hasWeaknesses, differences };
}
