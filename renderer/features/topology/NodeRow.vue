<script setup lang="ts">
import Name from '../../shared/ui/Name.vue';
import RowMenuButton from '../../shared/ui/RowMenuButton.vue';
import type { Tone } from '../../shared/words/host-words.ts';
import { latency } from '../../shared/words/time.ts';
import DownWords from '../diagram/DownWords.vue';
import type { NodeFacts } from '../diagram/node-facts.ts';

/** One node of the list. `node` stays the same object while nothing changes, so that the row is left alone. */
defineProps<{ node: NodeFacts; selected: boolean; failing: boolean }>();
const emit = defineEmits<{ select: [event: MouseEvent]; more: [event: MouseEvent] }>();

const percent = (part: number | null): string => (part === null ? '–' : `${Math.round(part * 100)} %`);
const BADGE: Readonly<Record<Tone, string>> = {
  good: 'good',
  warn: 'warn',
  bad: 'bad',
  quiet: 'quiet',
  accent: 'quiet',
};
</script>

<template>
  <div
    class="row"
    role="row"
    :class="{ selected, failing }"
    :aria-selected="selected"
    :data-node="node.nodeId"
    :data-testid="`node-${node.name}`"
    :data-state="node.state"
    @click="emit('select', $event)"
  >
    <span role="cell" class="name stack-0">
      <button type="button" class="open"><Name :text="node.name" /></button>
      <span class="address truncate">{{ node.address }}</span>
    </span>
    <span role="cell"><span class="state" :class="BADGE[node.tone]">{{ node.label }}</span></span>
    <span role="cell" class="words truncate" :title="node.words">
      <DownWords v-if="node.downSinceMs !== null" :since-ms="node.downSinceMs" :is-fenced="node.isFenced" />
      {{ node.words === node.label ? '' : node.words }}
    </span>
    <span role="cell" class="number">{{ node.latencyUs === null ? '–' : latency(node.latencyUs) }}</span>
    <span role="cell" class="number">{{ percent(node.cpu) }}</span>
    <span role="cell" class="number">{{ percent(node.memory) }}</span>
    <span role="cell" class="number">{{ node.guests ?? '–' }}</span>
    <span role="cell">
      <RowMenuButton :label="`Actions for ${node.name}`" @click.stop="emit('more', $event)" />
    </span>
  </div>
</template>

<style scoped>
.row {
  display: grid;
  grid-template-columns: var(--columns);
  align-items: center;
  gap: 0 var(--gap-3);
  height: 40px;
  padding: 0 var(--gap-2);
  border-bottom: 1px solid var(--line);
  cursor: pointer;
  content-visibility: auto;
  contain-intrinsic-height: 40px;
}

.row:hover {
  background: var(--surface-hover);
}

.selected,
.selected:hover {
  background: var(--accent-soft);
}

.failing .name {
  text-decoration: line-through;
  text-decoration-color: var(--bad);
}

.row > span {
  min-width: 0;
}

.open {
  padding: 0;
  border: 0;
  background: none;
  font-weight: 600;
  line-height: 18px;
  text-align: left;
  cursor: pointer;
}

.address {
  color: var(--text-faint);
  font: var(--type-xs);
  line-height: 14px;
}

.state {
  padding: 1px var(--gap-2);
  border-radius: var(--radius-full);
  background: var(--good-soft);
  color: var(--good);
  font: var(--type-s);
  white-space: nowrap;
}

.state.warn {
  background: var(--warn-soft);
  color: var(--warn);
}

.state.bad {
  background: var(--bad-soft);
  color: var(--bad);
}

.state.quiet {
  background: var(--quiet-soft);
  color: var(--quiet);
}

.words {
  color: var(--text-muted);
}

@media (max-width: 1150px) {
  .row {
    grid-template-rows: 20px 16px;
    align-content: center;
    height: 44px;
    contain-intrinsic-height: 44px;
  }

  .row > span {
    grid-row: 1 / 3;
  }

  .row > :nth-child(2) {
    grid-row: 1;
  }

  .row > .words {
    grid-area: 2 / 2;
    font: var(--type-xs);
  }
}

.number {
  text-align: right;
}
</style>
