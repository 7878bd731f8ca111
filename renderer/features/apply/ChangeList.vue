<script setup lang="ts">
import { computed, ref } from 'vue';
import { tagOfChange } from '../../../agent/core/conf/change-report/outline.ts';
import type { ReviewedChange } from '../../../agent/core/conf/review.ts';
import Badge from '../../shared/ui/Badge.vue';
import Button from '../../shared/ui/Button.vue';

/** The changes in plain sentences, each with its effect on the running nodes. */
const {
  differences,
  fromVersion = 0,
  toVersion = null,
} = defineProps<{
  differences: readonly Pick<ReviewedChange, 'advice' | 'effect' | 'obstacle' | 'sentence' | 'series'>[];
  fromVersion?: number;
  /** Null where the version is shown elsewhere. */
  toVersion?: number | null;
}>();

const MAX_SENTENCES = 5;
const showsAll = ref(false);

/** The same change on several nodes is one entry, with one badge and one piece of advice. */
const entries = computed(() => {
  const found: { readonly first: (typeof differences)[number]; readonly sentences: string[] }[] = [];
  for (const change of differences) {
    const { advice, sentence, series } = change;
    const entry = found.find(
      ({ first }) =>
        series !== undefined &&
        first.series === series &&
        first.advice === advice &&
        tagOfChange(first) === tagOfChange(change),
    );
    if (entry === undefined) found.push({ first: change, sentences: [sentence] });
    else entry.sentences.push(sentence);
  }
  return found.map(({ first, sentences }) => {
    const shown = showsAll.value || sentences.length <= MAX_SENTENCES ? sentences : sentences.slice(0, 2);
    return { advice: first.advice, tag: tagOfChange(first), shown, hidden: sentences.length - shown.length };
  });
});
</script>

<template>
  <ul class="stack-2">
    <li v-for="({ advice, tag, shown, hidden }, index) in entries" :key="index" class="change">
      <div class="sentence">
        <p v-for="sentence in shown" :key="sentence">{{ sentence }}</p>
        <Button v-if="hidden > 0" size="s" variant="ghost" @click="showsAll = true"
          >Show {{ hidden }} more nodes</Button
        >
        <p v-if="advice !== null" class="muted small-text">{{ advice }}</p>
      </div>
      <Badge :tone="tag.tone">{{ tag.text }}</Badge>
    </li>
    <li v-if="differences.length === 0" class="change">
      <span class="sentence">Only comments, order or spacing change.</span>
      <Badge tone="quiet">no effect</Badge>
    </li>
    <li v-if="toVersion !== null" class="change muted">
      <span v-if="fromVersion === 0" class="sentence">config_version {{ toVersion }} is added.</span>
      <template v-else>
        <span class="sentence">config_version changes from {{ fromVersion }} to {{ toVersion }}.</span>
        <Badge tone="accent">automatic</Badge>
      </template>
    </li>
  </ul>
</template>

<style scoped>
.change {
  display: flex;
  align-items: flex-start;
  justify-content: space-between;
  gap: var(--gap-3);
}

.sentence {
  min-width: 0;
  overflow-wrap: anywhere;
}
</style>
