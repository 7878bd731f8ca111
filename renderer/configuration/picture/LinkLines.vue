<script setup lang="ts">
import { computed } from 'vue';
import { pathOf } from '../../ring/geometry.ts';
import type { BrokenPair } from '../../words/member-links.ts';
import type { LinkState } from './diagram-state.ts';
import { linkColor } from './link-color.ts';
import LinkNumber from './LinkNumber.vue';
import { placeLinkNumbers, traceLink, traceStubs, type DiagramLayout } from './ring-layout.ts';

/** One numbered line for each link: thick while it is active, thin on standby, and dotted where it is down. */
const { layout, links, broken, running } = defineProps<{
  layout: DiagramLayout;
  links: readonly LinkState[];
  /** The nodes are given by their places. */
  broken: readonly BrokenPair[];
  /** The places of the nodes that are not down. */
  running: readonly number[];
  /** The key of the highlighted link. */
  lit: string | null;
}>();
const emit = defineEmits<{ pick: [key: string] }>();

const loops = computed(() => layout.insets.map((_, index) => pathOf(traceLink(layout, index, 0, 1))));
const stubs = computed(() => traceStubs(layout).map(pathOf).join(' '));
const numbers = computed(() => placeLinkNumbers(layout));
const spacing = computed(() => (layout.insets[1]?.x ?? Infinity) - (layout.insets[0]?.x ?? 0));

/** A link with a fault on the running cluster is drawn from node to node. */
const segments = computed(() =>
  links.map(({ fault, link }, index) => {
    if (fault === null || fault === 'failed' || running.length < 2)
      return [{ path: loops.value[index] ?? '', isDown: fault !== null }];
    return running.map((from, step) => {
      const to = running[(step + 1) % running.length] ?? from;
      const pair = broken.find(({ nodes }) => nodes.includes(from) && nodes.includes(to));
      const path = pathOf(traceLink(layout, index, layout.places[from]?.turn ?? 0, layout.places[to]?.turn ?? 0));
      return { path, isDown: fault === 'down' || pair?.links.includes(link) === true };
    });
  }),
);
</script>

<template>
  <svg class="lines" aria-hidden="true">
    <path class="stubs" :d="stubs" />
    <g
      v-for="({ key, link, mark, role }, index) in links"
      :key="key"
      :class="[mark, { active: role.endsWith('active'), lit: key === lit, dim: lit !== null && key !== lit }]"
      :style="linkColor(link)"
    >
      <path v-if="mark !== null" class="halo" :d="loops[index]" />
      <path
        v-for="({ path, isDown }, step) in segments[index]"
        :key="step"
        class="line"
        :class="{ down: isDown }"
        :data-testid="isDown ? 'broken-link' : undefined"
        :d="path"
      />
    </g>
    <!-- The wide paths catch a click beside the lines. The narrow ones above them tell neighbors apart. -->
    <template v-for="width in links.length > 1 ? [16, spacing] : [16]" :key="width">
      <path
        v-for="({ key, link }, index) in links"
        :key="key"
        class="target"
        :stroke-width="width"
        :d="loops[index]"
        :data-link="link"
        @click="emit('pick', key)"
      />
    </template>
  </svg>
  <template v-for="({ key, link, role, fault }, index) in links" :key="key">
    <LinkNumber
      v-if="numbers[index]"
      class="number"
      :style="{ left: `${Math.round(numbers[index].x)}px`, top: `${Math.round(numbers[index].y)}px` }"
      :link="link"
      :is-active="role.endsWith('active')"
      :is-down="fault !== null"
      aria-hidden="true"
      @click="emit('pick', key)"
    />
  </template>
</template>

<style scoped>
/* In their own layer the lines are not painted again when a card changes. */
.lines {
  position: absolute;
  inset: 0;
  width: 100%;
  height: 100%;
  fill: none;
  pointer-events: none;
  will-change: transform;
}

.stubs {
  stroke: var(--line-strong);
}

.line {
  stroke: color-mix(in oklab, var(--link) 70%, var(--ground));
  stroke-width: 1.25;
  stroke-linecap: round;
}

.lit .line {
  stroke: var(--link);
  stroke-width: 2;
}

.active .line {
  stroke: var(--link);
  stroke-width: 3;
}

.dim .line {
  stroke-opacity: 0.35;
}

.lines .line.down {
  stroke: var(--warn);
  stroke-width: 2;
  stroke-dasharray: 1 6;
}

.removed .line {
  stroke: var(--bad);
  stroke-dasharray: 2 6;
}

.halo {
  stroke: var(--changed);
  stroke-width: 7;
  stroke-opacity: 0.25;
}

.added .halo {
  stroke: var(--good);
}

.removed .halo {
  stroke: var(--bad);
  stroke-opacity: 0.12;
}

.target {
  pointer-events: stroke;
  cursor: pointer;
}

.number {
  position: absolute;
  translate: -50% -50%;
  cursor: pointer;
}
</style>
