<script setup lang="ts">
import { computed, onBeforeUnmount, onMounted, shallowRef, useTemplateRef } from 'vue';
import type { Box, Size } from '../../agent/core/conf/diagram/ring-layout.ts';
import { steady } from '../ui/steady.ts';
import AddressTable from './AddressTable.vue';
import { chooseCards } from './card-styles.ts';
import LinkLines from './LinkLines.vue';
import { useNodeFocus } from './node-focus.ts';
import NodeBox from './NodeBox.vue';
import { isActive, type LinkState, type NodeState } from './parts.ts';
import type { Segment } from './segments.ts';

/**
 * The one diagram of a cluster: for its topology, a draft, a plan and an incident. The places of the nodes depend only on their names
 * and addresses, so no failure moves them. It becomes a table where no ring fits.
 */
const {
  nodes,
  links,
  total,
  litLink,
  maxLines = 0,
  headroom = 0,
  wantsTable = false,
} = defineProps<{
  nodes: readonly NodeState[];
  links: readonly LinkState[];
  segments: readonly Segment[];
  /** The room for the slot in the center. */
  total: Size;
  /** The keys of the highlighted parts. */
  lit: readonly string[];
  litLink: string | null;
  /** The lines that the slot `state` can fill on each card. */
  maxLines?: number;
  /** The ring leaves this height free at the top, so that an alarm above the page can take it without moving a node. */
  headroom?: number;
  wantsTable?: boolean;
}>();
const emit = defineEmits<{
  pick: [key: string, event: MouseEvent];
  press: [key: string, event: PointerEvent];
  votes: [key: string, votes: number];
}>();
defineSlots<{
  center(shown: { isFlat: boolean }): unknown;
  state?(shown: { node: NodeState; lines: number }): unknown;
  corner?(shown: { node: NodeState }): unknown;
  /** It replaces the card of a host that is joining. `lines` is null for a chip. */
  joining?(shown: { node: NodeState; lines: number | null }): unknown;
  /** It draws over the ring. `cards` has the center and the size of each card, by the label of its node. */
  default?(shown: { cards: ReadonlyMap<string, Box>; size: Size }): unknown;
}>();

const stage = useTemplateRef('stage');
const room = shallowRef({ width: 0, height: 0, top: 0 });
/** The greatest height of the stage, by the height of the window. */
const tallest = new Map<number, number>();
/** The area of a partition needs room around the cards. */
const padding = maxLines > 0 ? 10 : 0;
const observer = new ResizeObserver(([entry]) => {
  // A hidden pane has no size, and keeps its layout.
  if (entry === undefined || entry.contentRect.width === 0) return;
  const { height: actual, width } = entry.contentRect;
  const greatest = Math.max(actual, tallest.get(innerHeight) ?? 0);
  tallest.set(innerHeight, greatest);
  const height = Math.min(actual, greatest - headroom);
  room.value = { width: width - 2 * padding, height: height - padding, top: actual - height };
});
onMounted(() => stage.value !== null && observer.observe(stage.value));
onBeforeUnmount(() => observer.disconnect());

// The layout of a large ring is slow, so its inputs keep their identity while the user types and while reports arrive.
const size = steady((): Size => ({ width: room.value.width, height: room.value.height }));
const contents = steady(() => nodes.map(({ label, addresses }) => ({ label, addresses })));
const linkNumbers = steady(() => links.map(({ link }) => link));
const totalSize = steady(() => total);
const partitions = steady(() => nodes.map(({ partition }) => partition ?? null));
const fitting = computed(() => chooseCards(contents.value, linkNumbers.value, size.value, totalSize.value, maxLines));
/** Null while the table is shown. */
const cards = computed(() => (wantsTable ? null : fitting.value));

/** A card with room for one address shows that of the highlighted link, or else of the active one. */
const shownLinks = steady(() => {
  const all = links.map((state, index) => ({ link: state.link, index, isActive: isActive(state) }));
  if (contents.value.every(({ addresses }) => addresses.length === 0)) return [];
  if (cards.value?.rows !== 'one') return all;
  const one = all[links.findIndex(({ key }) => key === litLink)] ?? all.find((state) => state.isActive);
  return one === undefined ? all.slice(0, 1) : [one];
});
const boxes = computed(() => {
  if (cards.value === null) return [];
  const { addresses, layout, names, rows } = cards.value;
  const { width, height } = layout.card;
  return layout.places.map(({ x, y }, place) => ({
    box: { x, y, width, height },
    name: names[place] ?? '',
    style: {
      width: `${width}px`,
      height: `${height}px`,
      left: `${Math.round(x - width / 2)}px`,
      top: `${Math.round(y - height / 2)}px`,
    },
    rows:
      rows === 'none'
        ? null
        : shownLinks.value.map(({ index, ...shown }) => ({ ...shown, address: addresses[index]?.[place] ?? '' })),
  }));
});
const cardsByLabel = computed(
  () => new Map(boxes.value.map(({ box }, place) => [contents.value[place]?.label ?? '', box])),
);
const { tabStop, listeners } = useNodeFocus(
  () => nodes.filter(({ status }) => status !== 'joining'),
  (key, votes) => emit('votes', key, votes),
);
const members = computed(() => nodes.flatMap((node, place) => (node.status === 'joining' ? [] : { node, place })));

defineExpose({
  width: computed(() => room.value.width),
  fitsRing: computed(() => fitting.value !== null),
  hasCards: computed(() => cards.value !== null && cards.value.rows !== 'none'),
});
</script>

<template>
  <div ref="stage" class="stage stack-0">
    <div v-if="size.width > 0 && cards !== null" class="ring" :style="{ top: `${room.top}px`, left: `${padding}px` }">
      <LinkLines
        v-if="nodes.length > 0"
        :layout="cards.layout"
        :links="links"
        :segments="segments"
        :partitions="partitions"
        :lit="litLink"
        @pick="(key, event) => emit('pick', key, event)"
      />
      <div class="center" :style="{ left: `${cards.layout.center.x}px`, top: `${cards.layout.center.y}px` }">
        <slot name="center" :is-flat="false" />
      </div>
      <ul class="places" aria-label="Nodes" :style="{ '--columns': cards.columns }" v-on="listeners">
        <NodeBox
          v-for="{ node, place } in members"
          :key="node.key"
          v-memo="[node, boxes[place], lit.includes(node.key), node.key === tabStop]"
          :style="boxes[place]?.style"
          :node="node"
          :name="boxes[place]?.name ?? node.label"
          :rows="boxes[place]?.rows ?? null"
          :more="links.length - shownLinks.length"
          :lines="cards.lines"
          :selected="lit.includes(node.key)"
          :is-tab-stop="node.key === tabStop"
          @pick="(key, event) => emit('pick', key, event)"
          @pointerdown="emit('press', node.key, $event)"
        >
          <slot name="state" :node="node" :lines="cards.lines" />
          <template #corner><slot name="corner" :node="node" /></template>
        </NodeBox>
        <template v-for="(node, place) in nodes" :key="node.key">
          <li v-if="node.status === 'joining'" class="joining" :style="boxes[place]?.style">
            <slot name="joining" :node="node" :lines="cards.rows === 'none' ? null : cards.lines" />
          </li>
        </template>
      </ul>
      <slot :cards="cardsByLabel" :size="size" />
    </div>
    <template v-else-if="size.width > 0">
      <slot name="center" :is-flat="true" />
      <AddressTable
        v-if="nodes.length > 0"
        :nodes="nodes"
        :contents="contents"
        :links="links"
        :lit="lit"
        :width="size.width"
        @pick="(key, event) => emit('pick', key, event)"
        @votes="(key, votes) => emit('votes', key, votes)"
      />
    </template>
  </div>
</template>

<style scoped>
/* A keystroke that changes no node then needs neither a layout nor a repaint of the stage. */
.stage {
  position: relative;
  contain: strict;
}

.ring {
  position: absolute;
  inset: 0;
}

.center {
  position: absolute;
  width: max-content;
  translate: -50% -50%;
}

.places > .node-box,
.joining {
  position: absolute;
}

.joining {
  display: grid;
  grid-template: minmax(0, 1fr) / minmax(0, 1fr);
}
</style>
