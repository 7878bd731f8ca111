<script setup lang="ts">
import { computed, onBeforeUnmount, useTemplateRef, watch } from 'vue';
import { reducedMotion } from '../design/environment.ts';
import {
  BETWEEN_LINES,
  around,
  chord,
  hops,
  pathOf,
  round,
  type Point,
  type RingLayout,
  type Size,
} from './geometry.ts';
import { linkNames, wholeBreaks, type BrokenPair } from '../words/member-links.ts';

const {
  layout,
  nodeIds,
  live,
  links,
  broken,
  size,
  tone,
  turning,
  failing,
  resting = [],
  still = false,
} = defineProps<{
  layout: RingLayout;
  /** In ring order. The layout has one more place for each host that is not a node yet. */
  nodeIds: readonly number[];
  /** Those that take part in the ring. */
  live: ReadonlySet<number>;
  /** The nodes that may be away on purpose. */
  resting?: readonly number[];
  /** The numbers of the links; each has a line of its own. */
  links: readonly number[];
  /** Pairs of nodes with a link that is down. */
  broken: readonly BrokenPair[];
  size: Size;
  tone: 'well' | 'warn' | 'quiet';
  /** The ring is operational: a dot for the token goes round it once, whenever its members have changed. */
  turning: boolean;
  /** The link whose failure is simulated in What if. */
  failing: number | null;
  /** Turns off all animations. */
  still?: boolean;
}>();

/** More lines than this move closer together, so that they stay clear of the cards. */
const MAX_SPREAD_LINES = 4;

const isLive = computed(() =>
  layout.places.map((_, index) => {
    const id = nodeIds[index];
    return id === undefined || live.has(id);
  }),
);
const ring = computed(() => hops(layout, isLive.value));
const drawn = computed(() => (links.length === 0 ? [0] : links));
const spacing = computed(
  () => BETWEEN_LINES * Math.min(1, (MAX_SPREAD_LINES - 1) / Math.max(1, drawn.value.length - 1)),
);
const between = (a: number | undefined, b: number | undefined): readonly number[] =>
  broken.find(({ nodes }) => nodes.includes(a ?? -1) && nodes.includes(b ?? -1))?.links ?? [];

/** For each link its path from node to node. */
const paths = computed(() =>
  drawn.value.map((_, index) =>
    ring.value.map((hop) => pathOf(hop.line((index - (drawn.value.length - 1) / 2) * spacing.value))),
  ),
);
const lines = computed(() =>
  ring.value.flatMap((hop, step) => {
    const down = between(nodeIds[hop.from], nodeIds[hop.to]);
    return drawn.value.map((link, index) => ({
      key: `${hop.from} ${link}`,
      broken: down.includes(link) || link === failing,
      second: index % 2 === 1,
      path: paths.value[index]?.[step] ?? '',
    }));
  }),
);
/** Wide and unseen, for the pointer. */
const touch = computed(() => ring.value.map((hop) => pathOf(hop.line(0))).join(' '));
const lost = computed(() =>
  layout.places.flatMap((_, index) =>
    isLive.value[index] === true || layout.density === 'mark' || layout.places.length === 1
      ? []
      : [{ path: pathOf(around(layout, index)), rests: resting.includes(nodeIds[index] ?? 0) }],
  ),
);

/** A line inside the ring for each pair with a link that is down, unless the link is down at a whole node. */
const cuts = computed(() => {
  const whole = wholeBreaks([...live], broken);
  const labels: Point[] = [];
  return broken.flatMap(({ nodes: [a, b], links: down }) => {
    const left = down.filter((link) => !whole.get(a)?.includes(link) && !whole.get(b)?.includes(link));
    const [from, to] = [a, b].map((node) => layout.places[nodeIds.indexOf(node)]);
    if (left.length === 0 || from === undefined || to === undefined) return [];
    const line = chord(layout, from, to, labels);
    if (line.label !== null) labels.push(line.label);
    return [{ key: `${a} ${b}`, words: `${linkNames(left)} down`, ...line }];
  });
});

/** One hop from node to node, in milliseconds; a whole round takes no longer than ROUND_MS. */
const HOP_MS = 1100;
const ROUND_MS = 9000;
/** Fading dots behind the token: milliseconds behind it, and size. */
const TAIL = [
  { behindMs: 0, size: 10, strength: 1 },
  { behindMs: 45, size: 7, strength: 0.45 },
  { behindMs: 90, size: 5, strength: 0.25 },
];

const shown = computed(() => turning && ring.value.length > 1);
const beads = useTemplateRef<HTMLElement[]>('beads');
let animations: Animation[] = [];
const stop = (): void => {
  for (const animation of animations) animation.cancel();
  animations = [];
};
const way = computed(() =>
  shown.value
    ? round(ring.value).map(({ at, offset }) => ({
        transform: `translate(${at.x.toFixed(1)}px, ${at.y.toFixed(1)}px)`,
        offset,
      }))
    : [],
);

watch(
  // With the shallow ref `beads` itself as a source, Vue would run this after every snapshot.
  [() => beads.value?.length, () => JSON.stringify(way.value), reducedMotion],
  () => {
    stop();
    const duration = Math.min(ROUND_MS, ring.value.length * HOP_MS);
    if (reducedMotion.value || way.value.length === 0) return;
    // An endless animation would keep the browser drawing all day.
    animations = (beads.value ?? []).map((bead, index) =>
      bead.animate(
        way.value.map((frame) => ({ ...frame, opacity: TAIL[index]?.strength ?? 1 })),
        { duration, delay: TAIL[index]?.behindMs ?? 0 },
      ),
    );
  },
  { flush: 'post' },
);
onBeforeUnmount(stop);
</script>

<template>
  <svg
    class="lines"
    :class="[tone, { forming: !turning && !still && tone === 'well' }]"
    :viewBox="`0 0 ${size.width} ${size.height}`"
  >
    <path v-for="{ path, rests } in lost" :key="path" class="lost" :class="{ rests }" :d="path" />
    <path
      v-for="line in lines"
      :key="line.key"
      class="line"
      :class="{ broken: line.broken, second: line.second }"
      :data-testid="line.broken ? 'broken-link' : undefined"
      :d="line.path"
    />
    <g v-for="cut in cuts" :key="cut.key" data-testid="broken-link">
      <path class="line broken" :d="cut.path" />
      <text v-if="layout.density !== 'mark' && cut.label !== null" class="cut-name" :x="cut.label.x" :y="cut.label.y">
        {{ cut.words }}
      </text>
    </g>
    <path v-if="touch !== ''" class="touch" :d="touch" data-links />
  </svg>
  <template v-if="shown">
    <span
      v-for="{ behindMs, size: width } in TAIL"
      :key="behindMs"
      ref="beads"
      class="bead"
      :class="tone"
      :style="{
        width: `${width}px`,
        height: `${width}px`,
        margin: `${-width / 2}px`,
      }"
      aria-hidden="true"
    ></span>
  </template>
</template>

<style scoped>
.lines {
  position: absolute;
  inset: 0;
  width: 100%;
  height: 100%;
  pointer-events: none;
}

.lines,
.bead {
  --ring: var(--accent);
}

/* A line keeps the colour of its link also without quorum: amber means a link that is down. */
.bead.warn {
  --ring: var(--warn);
}

.quiet {
  --ring: var(--quiet);
}

.line {
  fill: none;
  stroke: color-mix(in oklab, var(--ring) 70%, var(--ground));
  stroke-width: 1.75;
  stroke-linecap: round;
}

.lines:not(.quiet) .second:not(.broken) {
  stroke: color-mix(in oklab, var(--good) 60%, var(--ground));
}

.line.broken {
  stroke: var(--warn);
  stroke-dasharray: 2 6;
}

.lost {
  fill: none;
  stroke: var(--bad);
  stroke-width: 1.5;
  stroke-dasharray: 2 6;
  stroke-linecap: round;
  opacity: 0.7;
}

.rests,
.quiet .lost {
  stroke: var(--quiet);
}

.touch {
  fill: none;
  stroke: transparent;
  stroke-width: 22;
  pointer-events: stroke;
}

.cut-name {
  fill: var(--warn);
  stroke: var(--ground);
  stroke-width: 6px;
  paint-order: stroke;
  font: var(--type-s);
  text-anchor: middle;
  dominant-baseline: middle;
}

.forming .line {
  animation: breathe 1.6s ease-in-out 6;
}

.bead {
  position: absolute;
  top: 0;
  left: 0;
  border-radius: 50%;
  background: var(--ring);
  opacity: 0;
  pointer-events: none;
}
</style>
