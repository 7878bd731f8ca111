<script setup lang="ts">
import type { Effect } from '../../agent/conf/index.ts';
import Badge from '../ui/Badge.vue';
import { texts } from '../words/texts/configuration.ts';

/** The changes in plain sentences, each with its effect on the running nodes. */
const { differences, fromVersion, toVersion } = defineProps<{
  differences: readonly { readonly sentence: string; readonly effect: Effect; readonly advice: string | null }[];
  fromVersion: number;
  toVersion: number;
}>();

const EFFECT = {
  live: { tone: 'good', words: texts.appliesLive },
  'rolling-restart': { tone: 'warn', words: texts.restartNodeByNode },
  'whole-restart': { tone: 'bad', words: texts.restartOfAllAtOnce },
  none: { tone: 'quiet', words: texts.noEffect },
} as const;
</script>

<template>
  <ul class="stack-2">
    <li v-for="one in differences" :key="one.sentence" class="change">
      <span class="sentence">
        {{ one.sentence }}
        <span v-if="one.advice !== null" class="muted">{{ one.advice }}</span>
      </span>
      <Badge :tone="EFFECT[one.effect].tone">{{ EFFECT[one.effect].words }}</Badge>
    </li>
    <li v-if="differences.length === 0" class="change">
      <span class="sentence">{{ texts.onlyCommentsOrderOrSpacing }}</span>
      <Badge tone="quiet">{{ texts.noEffect }}</Badge>
    </li>
    <li class="change muted">
      <span class="sentence">{{ texts.configVersionChangesFromTo(fromVersion, toVersion) }}</span>
      <Badge tone="accent">{{ texts.automatic }}</Badge>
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
