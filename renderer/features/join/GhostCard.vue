<script setup lang="ts">
import { CircleAlert, CircleCheck, LoaderCircle, Plus } from '@lucide/vue';
import { computed, ref, watch } from 'vue';
import Name from '../../shared/ui/Name.vue';
import type { Ghost } from './ghosts.ts';

/** A host on its way into the cluster, in the place that it will have. `row` is for the list of nodes. */
const { ghost, shape } = defineProps<{ ghost: Ghost; shape: 'full' | 'compact' | 'mark' | 'row' }>();

const ICONS = {
  dragged: Plus,
  checking: LoaderCircle,
  ready: CircleCheck,
  refused: CircleAlert,
  joining: LoaderCircle,
  failed: CircleAlert,
} as const;
const title = computed(() => `${ghost.name}: ${ghost.label}${ghost.words === '' ? '' : `. ${ghost.words}`}`);

/** Each side of a join names its steps only when it begins, so the share of the finished ones can fall. */
const reached = ref(0);
watch(
  () => ghost.progress,
  (part) => (reached.value = part === null ? 0 : Math.max(reached.value, Math.min(part, 0.95))),
  { immediate: true },
);
</script>

<template>
  <button
    type="button"
    class="ghost-card"
    :class="[shape, ghost.state]"
    :title="title"
    :data-testid="`ghost-${ghost.name}`"
    :data-state="ghost.state"
  >
    <span class="head row-2">
      <component :is="ICONS[ghost.state]" class="sign icon-14" aria-hidden="true" />
      <Name v-if="shape !== 'mark'" class="name" :text="ghost.name" />
      <span v-if="shape === 'full' && ghost.name.length <= 10" class="address">{{ ghost.address }}</span>
    </span>
    <span v-if="shape === 'mark'" class="unseen">{{ title }}</span>
    <span v-else class="label small-text">{{ ghost.label }}</span>
    <span v-if="shape === 'full' || shape === 'row'" class="words">{{ ghost.words }}</span>
    <i v-if="ghost.progress !== null" class="progress" :style="{ transform: `scaleX(${reached})` }"></i>
  </button>
</template>

<style scoped>
.ghost-card {
  --tone: var(--accent);

  position: relative;
  display: flex;
  flex-direction: column;
  justify-content: center;
  gap: 3px;
  padding: 0 var(--gap-3);
  overflow: hidden;
  border: 1.5px dashed var(--tone);
  border-radius: var(--radius-3);
  background: var(--accent-soft);
  text-align: left;
  cursor: pointer;
}

.refused,
.failed {
  --tone: var(--bad);

  background: var(--bad-soft);
}

.dragged {
  pointer-events: none;
}

.head {
  min-width: 0;
}

.sign,
.label {
  color: var(--tone);
}

.checking .sign,
.joining .sign {
  animation: turn 0.9s linear infinite;
}

.name {
  flex: 1;
  font-weight: 600;
}

.label {
  font-weight: 500;
  white-space: nowrap;
}

.address,
.words {
  color: var(--text-muted);
  font: var(--type-xs);
}

.words {
  display: -webkit-box;
  overflow: hidden;
  overflow-wrap: anywhere;
  -webkit-box-orient: vertical;
  -webkit-line-clamp: 2;
}

.progress {
  position: absolute;
  inset: auto 0 0;
  height: 3px;
  background: var(--accent);
  transform-origin: left;
  transition: transform var(--calm) var(--ease);
}

.compact {
  gap: 0;
  padding: 0 10px;
}

.mark {
  align-items: center;
  padding: 0;
  border-radius: var(--radius-2);
}

.row {
  flex-direction: row;
  align-items: center;
  justify-content: flex-start;
  gap: var(--gap-4);
  width: 100%;
  height: 40px;
  border-radius: var(--radius-2);
}

.row .head {
  flex: none;
  max-width: 40%;
}

.row .words {
  font: var(--type-s);
  -webkit-line-clamp: 1;
}
</style>
