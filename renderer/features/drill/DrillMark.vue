<script setup lang="ts">
import { computed } from 'vue';
import type { Place } from '../../../agent/core/conf/diagram/network-layout.ts';
import type { Drill } from '../../../agent/core/drill/drill.ts';

/** Marks the node of an open drill on the diagram, which shows the real state by itself. The panel says the same in words. */
const { cards, drill } = defineProps<{ cards: ReadonlyMap<string, Place>; drill: Drill }>();

const card = computed(() => cards.get(('node' in drill.request.fault && drill.request.fault.node) || ''));
const isFenced = computed(() => drill.measured.steps.some(({ id }) => id === 'fencing'));
</script>

<template>
  <span
    v-if="card !== undefined"
    class="mark"
    :style="{ transform: `translate(${card.x - 10}px, ${card.y - 12}px)` }"
    aria-hidden="true"
    data-testid="drill-mark"
    >{{ isFenced ? 'Drill: fenced' : 'Drill' }}</span
  >
</template>

<style scoped>
.mark {
  position: absolute;
  top: 0;
  left: 0;
  z-index: 1;
  padding: 2px var(--gap-2);
  border-radius: var(--radius-full);
  background: var(--accent-fill);
  color: var(--on-fill);
  font: var(--type-s);
  font-weight: 600;
  pointer-events: none;
}
</style>
