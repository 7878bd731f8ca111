<script setup lang="ts">
import { computed, onBeforeUnmount, onMounted, shallowRef, useTemplateRef } from 'vue';
import type { Box, Place, Size } from '../../agent/core/conf/diagram/network-layout.ts';
import { steady } from '../ui/steady.ts';
import AddressTable from './AddressTable.vue';
import { chooseCards } from './card-styles.ts';
import LinkBar from './LinkBar.vue';
import { useNodeFocus } from './node-focus.ts';
import NodeBox from './NodeBox.vue';
import { isActive, type LinkState, type NodeState } from './parts.ts';
import PortLines from './PortLines.vue';
import type { Port } from './ports.ts';

/**
 * The one diagram of a cluster: for its topology, a draft and an incident. The places of the nodes depend only on their names and
 * addresses, so no failure moves them. It becomes a table where the nodes do not fit.
 */
const {
  nodes,
  links,
  lit,
  markedLinks = [],
  summaryHeight,
  linkTestId = 'link',
  maxLines = 0,
  headroom = 0,
  isEditor = false,
  hasLinkSlot = false,
  wantsTable = false,
} = defineProps<{
  nodes: readonly NodeState[];
  links: readonly LinkState[];
  ports: readonly Port[];
  /** The room for the slot `center`, above the nodes. */
  summaryHeight: number;
  /** The keys of the highlighted parts. */
  lit: readonly string[];
  /** The numbers of the links that the open health check is about. */
  markedLinks?: readonly number[];
  /** The number of a link follows it in the test id of its bar. */
  linkTestId?: string;
  /** The lines that the slot `state` can fill on each card. */
  maxLines?: number;
  /** The diagram leaves this height free at the top, so that an alarm above the page can take it without moving a node. */
  headroom?: number;
  /** The summary is one line, and the slot `add-node` has a place. */
  isEditor?: boolean;
  /** The slot `add-link` has a place. */
  hasLinkSlot?: boolean;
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
  'add-node'?(shown: { isNarrow: boolean }): unknown;
  'add-link'?(): unknown;
  /** It draws over the diagram. `cards` has the card of each node, by its label. */
  default?(shown: { cards: ReadonlyMap<string, Place>; size: Size }): unknown;
}>();

const stage = useTemplateRef('stage');
const room = shallowRef({ width: 0, height: 0, top: 0 });
/** The greatest height of the stage, by the height of the window. */
const tallest = new Map<number, number>();
const observer = new ResizeObserver(([entry]) => {
  // A hidden pane has no size, and keeps its layout.
  if (entry === undefined || entry.contentRect.width === 0) return;
  const { height: actual, width } = entry.contentRect;
  const greatest = Math.max(actual, tallest.get(innerHeight) ?? 0);
  tallest.set(innerHeight, greatest);
  const height = Math.min(actual, greatest - headroom);
  room.value = { width, height, top: actual - height };
});
onMounted(() => stage.value !== null && observer.observe(stage.value));
onBeforeUnmount(() => observer.disconnect());

// The layout of a large cluster is slow, so its inputs keep their identity while the user types and while reports arrive.
const size = steady((): Size => ({ width: room.value.width, height: room.value.height }));
const contents = steady(() => nodes.map(({ label, addresses }) => ({ label, addresses })));
const linkNumbers = steady(() => links.map(({ link }) => link));
const litLinks = steady(() => links.flatMap(({ key, link }) => (lit.includes(key) ? link : [])));
const partitions = steady(() => nodes.map(({ partition }) => partition ?? null));
const alarmed = steady(() => nodes.flatMap(({ alarm }, place) => (alarm === undefined ? [] : place)));
const fitting = computed(() =>
  chooseCards(
    contents.value,
    linkNumbers.value,
    { stage: size.value, summaryHeight, hasNodeSlot: isEditor, hasLinkSlot },
    maxLines,
  ),
);
/** Null while the table is shown. */
const cards = computed(() => (wantsTable ? null : fitting.value));

/** A card with room for one address shows that of the highlighted link, or else of the active one. */
const shownLinks = steady(() => {
  const all = links.map((state, index) => ({ link: state.link, index, isActive: isActive(state) }));
  if (contents.value.every(({ addresses }) => addresses.length === 0)) return [];
  if (cards.value?.rows !== 'one') return all;
  const one = all.find(({ link }) => litLinks.value.includes(link)) ?? all.find((state) => state.isActive);
  return one === undefined ? all.slice(0, 1) : [one];
});
const styleOf = ({ height, width, x, y }: Box) => ({
  left: `${x}px`,
  top: `${y}px`,
  width: `${width}px`,
  height: `${height}px`,
});
const barStyles = computed(() => cards.value?.layout.bars.map(styleOf) ?? []);
const boxes = computed(() => {
  if (cards.value === null) return [];
  const { addresses, layout, names, rows } = cards.value;
  return layout.places.map((box, place) => ({
    box,
    name: names[place] ?? '',
    style: styleOf(box),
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
  fitsCards: computed(() => fitting.value !== null),
});
</script>

<template>
  <div ref="stage" class="stage stack-0">
    <div
      v-if="size.width > 0 && cards !== null"
      class="sheet"
      :class="{ scrolls: cards.layout.bottom > size.height }"
      :style="{ top: `${room.top}px` }"
    >
      <PortLines
        :layout="cards.layout"
        :links="linkNumbers"
        :ports="ports"
        :partitions="partitions"
        :lit-links="litLinks"
        :alarmed="alarmed"
      />
      <div class="center" :style="{ top: `${cards.layout.summaryTop}px`, height: `${summaryHeight}px` }">
        <slot name="center" :is-flat="isEditor" />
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
      <div v-if="cards.layout.nodeSlot !== null" class="slot" :style="styleOf(cards.layout.nodeSlot)">
        <slot name="add-node" :is-narrow="cards.layout.nodeSlot.width < 100" />
      </div>
      <div role="group" aria-label="Links">
        <LinkBar
          v-for="(state, index) in links"
          :key="state.key"
          class="bar"
          :style="barStyles[index]"
          :state="state"
          :selected="lit.includes(state.key)"
          :is-marked="markedLinks.includes(state.link)"
          :data-testid="`${linkTestId}-${state.link}`"
          @click="emit('pick', state.key, $event)"
        />
      </div>
      <div v-if="cards.layout.linkSlot !== null" class="slot" :style="styleOf(cards.layout.linkSlot)">
        <slot name="add-link" />
      </div>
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
      <div class="legend" role="group" aria-label="Links">
        <LinkBar
          v-for="state in links"
          :key="state.key"
          :state="state"
          :selected="lit.includes(state.key)"
          :is-marked="markedLinks.includes(state.link)"
          :data-testid="`${linkTestId}-${state.link}`"
          @click="emit('pick', state.key, $event)"
        />
        <div v-if="isEditor" class="additions">
          <slot name="add-node" :is-narrow="false" /><slot v-if="hasLinkSlot" name="add-link" />
        </div>
      </div>
    </template>
  </div>
</template>

<style scoped>
/* A keystroke that changes no node then needs neither a layout nor a repaint of the stage. */
.stage {
  position: relative;
  contain: strict;
}

.sheet {
  position: absolute;
  inset: 0;
}

.scrolls {
  overflow: hidden auto;
}

.center {
  position: absolute;
  display: flex;
  align-items: center;
  justify-content: center;
  width: 100%;
}

.places > .node-box,
.joining,
.bar,
.slot {
  position: absolute;
}

.joining,
.slot {
  display: grid;
  grid-template: minmax(0, 1fr) / minmax(0, 1fr);
}

.legend {
  display: grid;
  flex: none;
  grid-auto-rows: 24px;
  grid-template-columns: minmax(0, 1fr);
  gap: var(--gap-1);
  max-height: 36%;
  padding: 2px var(--gap-5) var(--gap-1);
  overflow-y: auto;
}

.additions {
  display: grid;
  grid-auto-columns: 1fr;
  grid-auto-flow: column;
  gap: var(--gap-2);
}
</style>
