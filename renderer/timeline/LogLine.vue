<script setup lang="ts">
import { computed } from 'vue';
import type { EvidenceLine } from '../../electron/host/api.ts';
import { visibleText } from '../../agent/visible-text.ts';
import Name from '../ui/Name.vue';
import { clockTime } from '../words/time.ts';

/** A line of a node's log, as a row of a table. */
const { line } = defineProps<{ line: EvidenceLine }>();
const time = computed(() => `${clockTime(Date.parse(line.time))}${line.time.slice(19, 23)}`);
</script>

<template>
  <div class="line" role="row">
    <span class="muted" role="cell"><time :datetime="line.time">{{ time }}</time></span>
    <span class="node" role="cell"><Name :text="line.node" /></span>
    <span class="text breaks" role="cell">
      <span class="muted">{{ line.program }}:</span> {{ visibleText(line.text) }}
      <span v-if="line.count !== undefined" class="muted">({{ line.count }} such lines)</span>
    </span>
  </div>
</template>

<style scoped>
.line {
  display: flex;
  flex-wrap: wrap;
  gap: 0 var(--gap-3);
  padding: 2px var(--gap-2);
  font: var(--type-code);
  content-visibility: auto;
  contain-intrinsic-size: auto 22px;
}

.line:hover {
  background: var(--surface-hover);
}

.node {
  width: 80px;
}

.text {
  flex: 1 1 240px;
  min-width: 0;
}
</style>
