<script setup lang="ts">
import { computed } from 'vue';
import type { EvidenceLine } from '../../../electron/host/api.ts';
import { visibleText } from '../../../agent/core/visible-text.ts';
import Name from '../../shared/ui/Name.vue';
import { clockTime, wholeTime } from '../../shared/words/time.ts';

/** A line of a node's log, as a row of a table. */
const { line } = defineProps<{ line: EvidenceLine; opens?: boolean }>();
const emit = defineEmits<{ open: [] }>();
/** A drag that selects text ends with a click too. */
const open = (): unknown => getSelection()?.isCollapsed !== false && emit('open');
const time = computed(() => `${clockTime(Date.parse(line.time))}${line.time.slice(19, 23)}`);
</script>

<template>
  <div class="line" :class="{ opens }" role="row" @click="opens && open()">
    <span class="muted" role="cell">
      <button
        v-if="opens"
        type="button"
        :title="`Open the log at ${wholeTime(Date.parse(line.time))}`"
        @click.stop="emit('open')"
      >
        {{ time }}
      </button>
      <time v-else :datetime="line.time">{{ time }}</time>
    </span>
    <span class="node" role="cell"><Name :text="line.node" /></span>
    <span class="text breaks" role="cell">
      <span class="muted">{{ visibleText(line.program) }}:</span> {{ visibleText(line.text) }}
      <span v-if="line.count !== undefined" class="muted">({{ line.count }} similar lines)</span>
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

.opens {
  padding-block: 3px;
  cursor: pointer;
}

button {
  padding: 0;
  border: 0;
  background: none;
  color: var(--accent);
  font: inherit;
  cursor: inherit;
}

.node {
  width: 80px;
}

.text {
  flex: 1 1 240px;
  min-width: 0;
}
</style>
