<script setup lang="ts">
import { tagOfChange } from '../../agent/core/conf/change-report/outline.ts';
import type { ReviewedChange } from '../../agent/core/conf/review.ts';
import Badge from '../ui/Badge.vue';

/** The changes in plain sentences, each with its effect on the running nodes. */
const {
  differences,
  fromVersion = 0,
  toVersion = null,
} = defineProps<{
  differences: readonly Pick<ReviewedChange, 'advice' | 'effect' | 'obstacle' | 'sentence'>[];
  fromVersion?: number;
  /** Null where the version is shown elsewhere. */
  toVersion?: number | null;
}>();
</script>

<template>
  <ul class="stack-2">
    <li v-for="one in differences" :key="one.sentence" class="change">
      <span class="sentence">
        {{ one.sentence }}
        <span v-if="one.advice !== null" class="muted">{{ one.advice }}</span>
      </span>
      <Badge :tone="tagOfChange(one).tone">{{ tagOfChange(one).text }}</Badge>
    </li>
    <li v-if="differences.length === 0" class="change">
      <span class="sentence">Only comments, order or spacing change.</span>
      <Badge tone="quiet">no effect</Badge>
    </li>
    <li v-if="toVersion !== null" class="change muted">
      <span class="sentence">config_version changes from {{ fromVersion }} to {{ toVersion }}.</span>
      <Badge tone="accent">automatic</Badge>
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
