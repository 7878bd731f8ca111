<script setup lang="ts">
import { computed } from 'vue';
import { unifiedDiff } from '../../../agent/core/conf/change-report/unified-diff.ts';
import { visibleText } from '../../../agent/core/visible-text.ts';

/** The lines that an apply changes, as `diff -U1` prints them. */
const { before, after } = defineProps<{ before: string; after: string }>();

const CLASSES: Readonly<Record<string, string>> = { '+': 'added', '-': 'removed', '@': 'faint' };
/** With more lines of context, the change of config_version would fill the box and hide the user's edit. */
const CONTEXT = 1;
const lines = computed(() => unifiedDiff(before, after, visibleText, CONTEXT));
</script>

<template>
  <div class="diff" role="group" aria-label="Changed lines" tabindex="0" data-testid="plan-diff">
    <div v-for="(line, index) in lines" :key="index" :class="CLASSES[line.charAt(0)]">{{ line }}</div>
  </div>
</template>

<style scoped>
.diff {
  max-height: 232px;
  overflow-y: auto;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  font: var(--type-code);
}

.diff div {
  padding-inline: var(--gap-2);
  overflow-wrap: anywhere;
  white-space: pre-wrap;
}

.added {
  background: var(--good-soft);
}

.removed {
  background: var(--bad-soft);
}
</style>
