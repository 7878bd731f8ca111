<script setup lang="ts">
import { Unlink, X } from '@lucide/vue';
import { computed } from 'vue';
import { tracePort, type NetworkLayout, type PortLine } from '../../../agent/core/conf/diagram/network-layout.ts';
import { linkColor } from './link-color.ts';
import type { NodeState } from './parts.ts';
import type { Port } from './ports.ts';

/**
 * The line from each node to the bar of each link. It is thick while it is active, thin on standby, crossed out where it is down, and
 * gray where nothing says that it works. A dot marks the bar at which it ends.
 */
const { alarmed, layout, links, litLinks, partitions, ports } = defineProps<{
  layout: NetworkLayout;
  /** The numbers of the links, in the order of the bars. */
  links: readonly number[];
  ports: readonly Port[];
  /** By place. */
  partitions: readonly (NodeState['partition'] | null)[];
  litLinks: readonly number[];
  /** The places of the cards that have the label of an alarm on their lower edge. */
  alarmed: readonly number[];
}>();

const traced = computed(() =>
  ports.flatMap((port) => {
    const line = tracePort(layout, port.place, links.indexOf(port.link));
    return line === null ? [] : { ...port, ...line };
  }),
);
const isBroken = ({ state }: Port): boolean => state === 'down' || state === 'partial';
const pathOf = ({ barY, cardY, x }: PortLine): string => `M${x} ${cardY}V${barY}`;

/** All lines of a link with the same state are one element, because 32 nodes can have 256 of them. */
const groups = computed(() =>
  [...Map.groupBy(traced.value, ({ link, state }) => `${link} ${state}`)].map(([key, some]) => ({
    key,
    link: some[0]?.link ?? 0,
    state: some[0]?.state,
    lines: some.map((port) => (isBroken(port) ? '' : pathOf(port))).join(''),
    dots: some.map(({ barY, x }) => `M${x} ${barY}h0`).join(''),
  })),
);
const broken = computed(() => traced.value.filter(isBroken));
const isDim = (link: number): boolean => litLinks.length > 0 && !litLinks.includes(link);

/** A partition has a tinted area around its cards. The lines of all partitions but the first are cut. */
const areas = computed(() =>
  partitions.flatMap((own, place) => {
    const card = layout.places[place];
    if (!own || card === undefined) return [];
    const { height, width, x, y } = card;
    const isChip = height < 40;
    // Narrow cards stand close together.
    const margin = isChip ? 3 : width < 150 ? 4 : 8;
    const signY = tracePort(layout, place, 0)?.signY ?? y;
    // The label of the partition is at the top of a card, where a short line has no room for the sign.
    const coversLabel = !isChip && signY < y && layout.grid.stub < 28;
    // The cross on a faulty port says more, and the sign would hide it.
    const hidesPort = broken.value.some((port) => port.place === place);
    const isLowered = signY > y && alarmed.includes(place);
    return {
      isSmall: isLowered || layout.portSpacing < 8 || layout.grid.stub < 28,
      isSound: own.isSound,
      box: { x: x - margin, y: y - margin, width: width + 2 * margin, height: height + 2 * margin, rx: margin + 8 },
      cut:
        own.index === 0 || coversLabel || hidesPort
          ? null
          : { left: `${x + width / 2}px`, top: `${signY + (isLowered ? 6 : 0)}px` },
    };
  }),
);
</script>

<template>
  <svg class="layer" :class="{ dense: layout.portSpacing < 8 }" aria-hidden="true">
    <g v-for="isSound in [true, false]" :key="`${isSound}`" class="partition" :class="{ sound: isSound }">
      <rect v-for="({ box }, index) in areas.filter((area) => area.isSound === isSound)" :key="index" v-bind="box" />
    </g>
    <path
      v-for="{ key, link, lines, state } in groups"
      :key="key"
      class="line"
      :class="[state, { dim: isDim(link) }]"
      :style="linkColor(link)"
      :d="lines"
    />
    <path
      v-for="port in broken"
      :key="`${port.place} ${port.link}`"
      class="line"
      :class="port.state"
      data-testid="broken-link"
      :d="pathOf(port)"
    />
  </svg>
  <svg class="layer above" :class="{ dense: layout.portSpacing < 8 }" aria-hidden="true">
    <template v-for="{ key, link, dots, state } in groups" :key="key">
      <path class="dots" :class="state" :style="linkColor(link)" :d="dots" />
      <path v-if="state === 'missing'" class="dots hole" :d="dots" />
    </template>
  </svg>
  <template v-for="{ link, place, signY, state, x } in broken" :key="`${place} ${link}`">
    <X
      class="sign"
      :class="state"
      :style="{ left: `${x}px`, top: `${signY}px` }"
      :stroke-width="3"
      aria-hidden="true"
    />
  </template>
  <template v-for="({ cut, isSmall }, index) in areas" :key="index">
    <Unlink
      v-if="cut !== null"
      class="sign cut"
      :class="{ small: isSmall }"
      :style="cut"
      data-testid="partition-border"
      aria-hidden="true"
    />
  </template>
</template>

<style scoped>
/* In their own layer the lines are not painted again when a card changes. */
.layer {
  position: absolute;
  inset: 0;
  width: 100%;
  height: 100%;
  overflow: visible;
  fill: none;
  pointer-events: none;
  will-change: transform;
}

.above,
.sign {
  z-index: 1;
}

.line,
.dots {
  stroke: var(--link);
}

.line {
  stroke-width: 1.25;
}

.line.active {
  stroke-width: 2.5;
}

.dense > .active {
  stroke-width: 1.75;
}

.line.dim {
  stroke-opacity: 0.35;
}

.line.planned {
  stroke-dasharray: 6 4;
}

.line.idle,
.line.missing {
  stroke-width: 1;
  stroke-dasharray: 2 4;
}

.line.down,
.line.partial {
  stroke-width: 2;
  stroke-dasharray: 2 4;
}

.layer > .idle,
.layer > .missing {
  stroke: var(--line-control);
}

.layer > .down {
  stroke: var(--bad);
}

.layer > .partial {
  stroke: var(--warn);
}

.dots {
  stroke-width: 6;
  stroke-linecap: round;
}

.dense > .dots {
  stroke-width: 5;
}

.layer > .hole {
  stroke: var(--ground);
  stroke-width: 3;
}

.dense > .hole {
  stroke-width: 2.5;
}

.partition {
  fill: var(--bad);
  opacity: 0.14;
}

.partition.sound {
  fill: var(--text-faint);
}

.sign {
  position: absolute;
  width: 15px;
  height: 15px;
  padding: 2px;
  border-radius: 50%;
  background: var(--bad);
  color: var(--ground);
  translate: -50% -50%;
  pointer-events: none;
}

.sign.partial {
  background: var(--warn);
}

.cut {
  width: 44px;
  height: 22px;
  border: 1px solid var(--bad);
  border-radius: var(--radius-full);
  background: var(--bad-soft);
  color: var(--bad);
}

.cut.small {
  width: 26px;
  height: 16px;
  padding: 1px;
}
</style>
