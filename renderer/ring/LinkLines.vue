<script setup lang="ts">
import { Unlink, X } from '@lucide/vue';
import { computed } from 'vue';
import {
  findVisiblePoint,
  pathOf,
  placeLinkNumbers,
  traceChord,
  traceLink,
  traceStubs,
  type DiagramLayout,
  type Point,
} from '../../agent/core/conf/diagram/ring-layout.ts';
import { linkColor } from './link-color.ts';
import LinkNumber from './LinkNumber.vue';
import { isActive, type LinkState, type NodeState } from './parts.ts';
import type { Segment } from './segments.ts';

/**
 * One numbered line for each link. A path is thick while it is active, thin on standby, crossed out where it is down, and gray where
 * nothing says that it works.
 */
const { layout, links, partitions, segments } = defineProps<{
  layout: DiagramLayout;
  links: readonly LinkState[];
  segments: readonly Segment[];
  /** By place. */
  partitions: readonly (NodeState['partition'] | null)[];
  /** The key of the highlighted link. */
  lit: string | null;
}>();
const emit = defineEmits<{ pick: [key: string, event: MouseEvent] }>();

/** With more broken paths than this, the dots alone mark them. */
const MAX_CROSSES = 24;

const loops = computed(() => layout.insets.map((_, index) => pathOf(traceLink(layout, index, 0, 1))));
const stubs = computed(() => traceStubs(layout).map(pathOf).join(' '));
const numbers = computed(() => placeLinkNumbers(layout));
const spacing = computed(() => (layout.insets[1]?.x ?? Infinity) - (layout.insets[0]?.x ?? 0));
const turnOf = (place: number): number => layout.places[place]?.turn ?? 0;
const placeAt = (point: Point | undefined) => ({
  left: `${Math.round(point?.x ?? 0)}px`,
  top: `${Math.round(point?.y ?? 0)}px`,
});

/** All paths of a link with the same state are one element, except those that are down. */
const drawn = computed(() =>
  links.map(({ link }, index) => {
    const own = segments.filter((segment) => segment.link === link);
    const trace = ({ from, isChord, to }: Segment): Point[] =>
      (isChord ? traceChord : traceLink)(layout, index, turnOf(from), turnOf(to));
    const working = Map.groupBy(
      own.filter(({ state }) => state !== 'down'),
      ({ state }) => state,
    );
    return {
      lines: [...working].map(([state, some]) => ({
        state,
        path:
          some.length === own.length && some.length === layout.places.length
            ? loops.value[index]
            : some.map((segment) => pathOf(trace(segment))).join(' '),
      })),
      cuts: own
        .filter(({ state }) => state === 'down')
        .map((segment) => {
          const line = trace(segment);
          const cross = findVisiblePoint(layout, line, (index + 2) / (links.length + 3));
          return { ends: `${segment.from} ${segment.to}`, path: pathOf(line), style: placeAt(cross) };
        }),
    };
  }),
);
const crosses = computed(() => {
  const all = drawn.value.flatMap(({ cuts }) => cuts);
  return all.length > MAX_CROSSES ? [] : all;
});

/** A partition has a tinted area around its cards, and between those that are neighbors. */
const areas = computed(() => {
  const { card, hasLinesInside, insets, places } = layout;
  const middle = Math.floor((insets.length - 1) / 2);
  const margin = hasLinesInside ? 3 : 10;
  return partitions.flatMap((own, place) => {
    const at = places[place];
    if (!own || at === undefined) return [];
    const next = (place + 1) % places.length;
    const line = traceLink(layout, middle, at.turn, turnOf(next));
    const other = partitions[next];
    const size = { width: card.width + 2 * margin, height: card.height + 2 * margin };
    return {
      isSound: own.isSound,
      box: { ...size, x: at.x - size.width / 2, y: at.y - size.height / 2, rx: margin + 8 },
      band: other?.index === own.index ? pathOf(line) : null,
      border: other && other.index !== own.index ? placeAt(findVisiblePoint(layout, line)) : null,
    };
  });
});
</script>

<template>
  <svg class="lines" aria-hidden="true">
    <g v-for="isSound in [true, false]" :key="`${isSound}`" class="partition" :class="{ sound: isSound }">
      <template v-for="({ band, box }, index) in areas.filter((area) => area.isSound === isSound)" :key="index">
        <rect v-bind="box" />
        <path v-if="band !== null" :d="band" :stroke-width="20 + 7 * Math.min(3, links.length)" />
      </template>
    </g>
    <path class="stubs" :d="stubs" />
    <g
      v-for="({ key, link, mark }, index) in links"
      :key="key"
      :class="[mark, { lit: key === lit, dim: lit !== null && key !== lit }]"
      :style="linkColor(link)"
    >
      <path v-if="mark !== null" class="halo" :d="loops[index]" />
      <path v-for="{ path, state } in drawn[index]?.lines" :key="state" class="line" :class="state" :d="path" />
      <path
        v-for="{ ends, path } in drawn[index]?.cuts"
        :key="ends"
        class="line down"
        data-testid="broken-link"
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
        @click="emit('pick', key, $event)"
      />
    </template>
  </svg>
  <template v-for="(state, index) in links" :key="state.key">
    <LinkNumber
      v-if="numbers[index]"
      class="number"
      :style="placeAt(numbers[index])"
      :link="state.link"
      :is-active="isActive(state)"
      :is-down="state.fault !== null"
      :data-link="state.link"
      aria-hidden="true"
      @click="emit('pick', state.key, $event)"
    />
  </template>
  <template v-for="({ style }, index) in crosses" :key="index">
    <X class="cross" :style="style" :stroke-width="3" aria-hidden="true" />
  </template>
  <template v-for="({ border }, index) in areas" :key="index">
    <Unlink
      v-if="border !== null"
      class="cross border"
      :style="border"
      data-testid="partition-border"
      aria-hidden="true"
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
  overflow: visible;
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

.lit > .line {
  stroke: var(--link);
  stroke-width: 2;
}

.lines .line.active {
  stroke: var(--link);
  stroke-width: 3;
}

.dim > .line {
  stroke-opacity: 0.35;
}

.lines .line.down {
  stroke: var(--link);
  stroke-width: 2;
  stroke-dasharray: 1 6;
}

.lines .line.idle {
  stroke: var(--line-strong);
  stroke-width: 1;
  stroke-dasharray: 3 5;
}

.line.planned {
  stroke-dasharray: 7 5;
}

.partition {
  color: var(--bad);
  opacity: 0.13;
}

.partition.sound {
  color: var(--text-faint);
}

.partition > rect {
  fill: currentcolor;
}

/* Use ">": Vue scopes only the last part of a selector, so ".partition path" would also match inside another component's .partition. */
.partition > path {
  stroke: currentcolor;
}

.cross {
  position: absolute;
  width: 16px;
  height: 16px;
  padding: 2px;
  border-radius: 50%;
  background: var(--warn);
  color: var(--ground);
  translate: -50% -50%;
  pointer-events: none;
}

.border {
  width: 26px;
  height: 26px;
  padding: 5px;
  background: var(--ground);
  color: var(--bad);
}

.lines .removed > .line {
  stroke: var(--bad);
  stroke-dasharray: 2 6;
}

.halo {
  stroke: var(--changed);
  stroke-width: 7;
  stroke-opacity: 0.25;
}

.added > .halo {
  stroke: var(--good);
}

.removed > .halo {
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
