<script setup lang="ts">
import { Scale } from '@lucide/vue';
import { computed } from 'vue';
import type { RingLayout, Size } from './geometry.ts';
import Name from '../ui/Name.vue';
import { count } from '../words/time.ts';
import type { WitnessWords } from '../words/witness-words.ts';

/** The QDevice next to the ring: it votes, but is not a member. */
const { layout, size } = defineProps<{ words: WitnessWords | null; votes: number; layout: RingLayout; size: Size }>();

const CARD = { width: 148, height: 52 };
/** Distance of the card from the ring, and from the edge of the stage. */
const AWAY = 32;
const MARGIN = 24;

/** Between the first two nodes, in the corner that the ring leaves free. */
const place = computed(() => {
  const turn = Math.PI / Math.max(4, layout.places.length);
  const x = Math.sin(turn);
  const y = -Math.cos(turn);
  const reach = AWAY + (Math.abs(x) * CARD.width + Math.abs(y) * CARD.height) / 2;
  const right = size.width - MARGIN - CARD.width / 2;
  const bottom = size.height - MARGIN - CARD.height / 2;
  return {
    x: Math.min(layout.centre.x + (layout.radius.x + reach) * x, right),
    y: Math.min(Math.max(layout.centre.y + (layout.radius.y + reach) * y, MARGIN + CARD.height / 2), bottom),
    ring: { x: layout.centre.x + layout.radius.x * x, y: layout.centre.y + layout.radius.y * y },
  };
});
</script>

<template>
  <template v-if="words !== null">
    <svg class="tie" :class="words.tone" :viewBox="`0 0 ${size.width} ${size.height}`" aria-hidden="true">
      <line :x1="place.ring.x" :y1="place.ring.y" :x2="place.x" :y2="place.y" />
    </svg>
    <div
      class="witness"
      :class="words.tone"
      :style="{
        width: `${CARD.width}px`,
        height: `${CARD.height}px`,
        transform: `translate(${place.x - CARD.width / 2}px, ${place.y - CARD.height / 2}px)`,
      }"
      :title="words.sentence"
      data-testid="witness"
      :data-state="words.label"
    >
      <Scale class="icon" aria-hidden="true" />
      <span class="about">
        <Name class="name" :text="words.name" />
        <span class="state truncate muted small-text">{{
          words.tone === 'good' ? `QDevice, ${count(votes, 'vote')}` : words.label
        }}</span>
      </span>
    </div>
  </template>
</template>

<style scoped>
.tie {
  position: absolute;
  inset: 0;
  width: 100%;
  height: 100%;
  stroke: var(--line-strong);
  stroke-width: 1.5;
  stroke-dasharray: 2 6;
  stroke-linecap: round;
}

.tie.good {
  stroke: var(--accent);
}

.witness {
  position: absolute;
  top: 0;
  left: 0;
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  padding: 0 var(--gap-3);
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-full);
  background: var(--surface-raised);
}

.icon {
  width: 16px;
  height: 16px;
  flex: none;
  color: var(--accent);
}

.about {
  display: flex;
  flex-direction: column;
  min-width: 0;
}

.name {
  font-weight: 600;
}

.witness.warn,
.witness.quiet {
  border-style: dashed;
  background: var(--ground);
}

.warn .icon,
.warn .state {
  color: var(--warn);
}

.quiet .icon {
  color: var(--quiet);
}
</style>
