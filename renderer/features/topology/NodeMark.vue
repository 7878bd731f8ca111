<script setup lang="ts">
import type { Tone } from '../../shared/words/host-words.ts';

/** A node as one small mark. The title is the tooltip: a component for each of a hundred would be too slow. */
defineProps<{ text: string; title: string; tone: Tone; selected?: boolean; failing?: boolean }>();
</script>

<template>
  <button type="button" class="mark" :class="[tone, { selected, failing }]" :title="title" :aria-pressed="selected">
    {{ text }}<span class="unseen">, {{ title }}</span>
  </button>
</template>

<style scoped>
.mark {
  display: grid;
  /* A name that is too long keeps its beginning. */
  place-items: center safe center;
  min-width: 0;
  height: 26px;
  padding: 0 2px;
  overflow: hidden;
  border: 1px solid transparent;
  border-radius: var(--radius-2);
  background: var(--good-soft);
  color: var(--good);
  font: var(--type-xs);
  cursor: pointer;
}

.mark:hover {
  border-color: currentcolor;
}

.warn {
  border-color: var(--warn-line);
  background: var(--warn-soft);
  color: var(--warn);
}

.bad {
  border-color: var(--bad-line);
  background: var(--bad-soft);
  color: var(--bad);
  font-weight: 600;
}

.quiet {
  background: var(--quiet-soft);
  color: var(--quiet);
}

.selected {
  border-color: var(--accent);
  box-shadow: 0 0 0 1px var(--accent);
}

.failing {
  border: 1px dashed var(--bad);
  text-decoration: line-through;
}
</style>
