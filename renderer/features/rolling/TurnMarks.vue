<script setup lang="ts">
import { Check, Minus, TriangleAlert } from '@lucide/vue';
import { computed } from 'vue';
import type { Run } from '../../../agent/core/rolling/run.ts';
import { chooseMark, nodeWords } from '../../../agent/core/rolling/words.ts';
import type { Place, Size } from '../../../agent/core/conf/diagram/network-layout.ts';
import { arrowBetween } from './arrows.ts';
import type { Planning } from './planning.ts';

/** Draws a plan or a run over the diagram: the order of the nodes, and the moves of one turn. The panel says the same in words. */
const { cards, offline, planned, run, size } = defineProps<{
  cards: ReadonlyMap<string, Place>;
  size: Size;
  planned: Planning | null;
  run: Run | null;
  offline: readonly string[];
}>();

/** An arrow shows at most this many names. With more guests it names the first, and counts the rest. */
const NAMED = 2;

const turns = computed(() => {
  if (planned !== null || run === null)
    return (planned?.plan?.nodes ?? []).map(({ name }) => ({
      name,
      state: name === planned?.shown ? 'now' : 'waiting',
      words: '',
    }));
  return run.nodes.map((node) => ({
    name: node.name,
    state: chooseMark(run, node, offline),
    words: node.name === run.turn?.node ? nodeWords(run, node, offline) : '',
  }));
});
const marks = computed(() =>
  turns.value.flatMap((turn, index) => {
    const card = cards.get(turn.name);
    if (card === undefined) return [];
    const transform = `translate(${card.x - 10}px, ${card.y - 12}px)`;
    return [{ ...turn, number: index + 1, transform }];
  }),
);

const moves = computed(() => {
  if (planned === null) {
    const { guests = [], node = '', phase } = run?.turn ?? {};
    return { node, isBack: phase === 'home', all: guests.map(({ name, target }) => ({ id: name, to: target })) };
  }
  const {
    guests = [],
    name: node = '',
    services = [],
  } = planned.plan?.nodes.find(({ name }) => name === planned.shown) ?? {};
  return { node, isBack: false, all: [...guests.map(({ name, target }) => ({ id: name, to: target })), ...services] };
});
const arrows = computed(() => {
  const { all, isBack, node } = moves.value;
  const home = cards.get(node);
  return [...new Set(all.map(({ to }) => to))].flatMap((target) => {
    const away = cards.get(target ?? '');
    if (home === undefined || away === undefined) return [];
    // "VM 100 (web)" is too long for a label.
    const names = all.flatMap(({ id, to }) => (to === target ? (/\((.+)\)$/.exec(id)?.[1] ?? id) : []));
    const text = names.length > NAMED ? `${names[0]} and ${names.length - 1} more` : names.join(', ');
    return [{ target, text, ...(isBack ? arrowBetween(away, home) : arrowBetween(home, away)) }];
  });
});
</script>

<template>
  <div class="marks" aria-hidden="true" data-testid="turn-marks">
    <svg :width="size.width" :height="size.height">
      <marker id="turn-arrow" viewBox="0 0 10 10" refX="8" refY="5" markerWidth="6" markerHeight="6" orient="auto">
        <path d="M 0 0 L 10 5 L 0 10 z" class="head" />
      </marker>
      <path v-for="{ path, target } in arrows" :key="`${target}`" :d="path" class="way" marker-end="url(#turn-arrow)" />
    </svg>
    <span
      v-for="{ label, target, text } in arrows"
      :key="`${target}`"
      class="label truncate"
      :data-testid="`move-to-${target}`"
      :style="{ transform: `translate(${label.x}px, ${label.y}px) translate(-50%, -50%)` }"
    >
      {{ text }}
    </span>
    <span
      v-for="{ name, number, state, transform, words } in marks"
      :key="name"
      class="turn"
      :class="state"
      :data-testid="`turn-${name}`"
      :style="{ transform }"
    >
      <Check v-if="state === 'done'" class="icon-14" />
      <TriangleAlert v-else-if="state === 'lacking'" class="icon-14" />
      <Minus v-else-if="state === 'skipped'" class="icon-14" />
      <template v-else>{{ words === '' ? number : `${number} · ${words}` }}</template>
    </span>
  </div>
</template>

<style scoped>
.marks,
.label,
.turn {
  position: absolute;
  top: 0;
  left: 0;
  z-index: 1;
  pointer-events: none;
}

.way {
  fill: none;
  stroke: var(--text-muted);
  stroke-width: 1.5;
  stroke-dasharray: 5 4;
}

.head {
  fill: var(--text-muted);
}

.label,
.turn {
  border: 1px solid var(--line-control);
  border-radius: var(--radius-full);
  background: var(--surface-raised);
  font: var(--type-s);
}

.label {
  max-width: 180px;
  padding: 1px var(--gap-2);
}

.turn {
  display: grid;
  place-items: center;
  min-width: 24px;
  height: 24px;
  padding: 0 4px;
  font-weight: 600;
  white-space: nowrap;
}

.now,
.paused {
  padding: 0 7px;
}

.now {
  border-color: var(--accent-fill);
  background: var(--accent-fill);
  color: var(--on-fill);
}

.paused,
.lacking {
  border-color: var(--warn);
  color: var(--warn);
}

.done {
  border-color: var(--accent);
  color: var(--accent);
}
</style>
