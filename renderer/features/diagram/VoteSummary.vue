<script setup lang="ts">
import Badge from '../../shared/ui/Badge.vue';
import type { Tone } from '../../shared/words/host-words.ts';
import type { VoteBar } from './vote-bars.ts';

/** The votes in the centre of a ring. */
defineProps<{
  /** `state` is null for a ring that does not run. */
  words: { readonly tone: Tone; readonly state: string | null; readonly votes: string; readonly needed: string };
  bars: readonly VoteBar[];
  quorate: boolean;
}>();
</script>

<template>
  <span class="summary">
    <Badge v-if="words.state !== null" :tone="words.tone" dot>{{ words.state }}</Badge>
    <span class="votes">{{ words.votes }}</span>
    <span v-if="bars.length > 0" class="bars" :class="{ lacking: !quorate }" aria-hidden="true">
      <span
        v-for="(bar, index) in bars"
        :key="index"
        class="bar"
        :class="{ present: bar.present, enough: bar.enough }"
      ></span>
    </span>
    <span class="muted small-text">{{ words.needed }}</span>
  </span>
</template>

<style scoped>
.summary {
  display: flex;
  flex-direction: column;
  align-items: center;
  gap: var(--gap-1);
}

.votes {
  margin-top: var(--gap-1);
  font: var(--type-xl);
  font-weight: 600;
  letter-spacing: -0.01em;
}

.bars {
  display: flex;
  gap: 3px;
  padding: 2px 0;
}

.bar {
  width: 14px;
  height: 4px;
  border-radius: 2px;
  background: var(--line-strong);
}

.bar.present {
  background: var(--accent);
}

.lacking .bar.present {
  background: var(--warn);
}

.bar.enough {
  outline: 1px solid var(--text-faint);
  outline-offset: 1px;
}
</style>
