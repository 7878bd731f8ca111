<script setup lang="ts">
import { computed, useTemplateRef } from 'vue';
import type { Box, Place, Size } from '../../../agent/core/conf/diagram/network-layout.ts';
import { steady } from '../../shared/ui/steady.ts';
import AddressTable from './AddressTable.vue';
import { chooseCards, keepCards, type Cards } from './card-styles.ts';
import LinkBar from './LinkBar.vue';
import { useNodeFocus } from './node-focus.ts';
import NodeBox from './NodeBox.vue';
import { isActive, type DeviceState, type LinkState, type NodeState } from './parts.ts';
import PortLines from './PortLines.vue';
import { DEVICE_LINK, listDevicePorts, type Port } from './ports.ts';
import QDeviceBar from './QDeviceBar.vue';
import { useStageRoom } from './stage-room.ts';

/**
 * The one diagram of a cluster: for its topology, a draft and an incident. The cards keep their places as long as they fit
 * there, whatever fails or joins. It becomes a table where the nodes do not fit.
 */
const {
  nodes,
  links,
  ports,
  device = null,
  lit,
  markedLinks = [],
  summaryHeight,
  linkTestId = 'link',
  maxLines = 0,
  headroom = 0,
  footroom = 0,
  isEditor = false,
  hasLinkSlot = false,
  wantsTable = false,
} = defineProps<{
  nodes: readonly NodeState[];
  links: readonly LinkState[];
  ports: readonly Port[];
  device?: DeviceState | null;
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
  /** The same at the bottom, as far as it has room. */
  footroom?: number;
  /** The summary is one line, and the slot `add-node` has a place. */
  isEditor?: boolean;
  /** The slot `add-link` has a place. */
  hasLinkSlot?: boolean;
  wantsTable?: boolean;
}>();
const emit = defineEmits<{
  pick: [key: string, event: MouseEvent];
  press: [key: string, event: PointerEvent];
}>();
defineSlots<{
  center(shown: { isFlat: boolean }): unknown;
  state?(shown: { node: NodeState; lines: number }): unknown;
  corner?(shown: { node: NodeState }): unknown;
  /** It replaces the card of a host that is joining. `lines` is null for a chip. */
  joining?(shown: { node: NodeState; lines: number | null }): unknown;
  'add-node'?(): unknown;
  'add-link'?(): unknown;
  /** It draws over the diagram. `cards` has the card of each node, by its label. */
  default?(shown: { cards: ReadonlyMap<string, Place>; size: Size }): unknown;
}>();

const { size, view } = useStageRoom(useTemplateRef('stage'), headroom, (): number =>
  cards.value === null ? Infinity : cards.value.layout.bottom - cards.value.layout.grid.summaryTop,
);

// The layout of a large cluster is slow, so its inputs keep their identity while the user types and while reports arrive.
const contents = steady(() => nodes.map(({ label, addresses }) => ({ label, addresses })));
/** A host that is joining takes a card as it is. */
const sizing = steady(() =>
  nodes.map(({ label, addresses, status }) => ({ label: status === 'joining' ? '' : label, addresses })),
);
const hasArrivals = computed(() => nodes.some(({ status }) => status === 'joining'));
const linkNumbers = steady(() => links.map(({ link }) => link));
const litLinks = steady(() => links.flatMap(({ key, link }) => (lit.includes(key) ? link : [])));
const partitions = steady(() => nodes.map(({ partition }) => partition ?? null));
const alarmed = steady(() => nodes.flatMap(({ alarm }, place) => (alarm === undefined ? [] : place)));
const barNumbers = steady(() => [...linkNumbers.value, ...(device === null ? [] : [DEVICE_LINK])]);
const allPorts = steady(() => (device === null ? ports : [...ports, ...listDevicePorts(nodes, device)]));
interface Choice {
  readonly size: Size;
  readonly windowWidth: number;
  readonly shown: Cards | null;
  /** The last cards without arrivals, to which the diagram returns when a drag is cancelled. */
  readonly kept: Cards | null;
}
const chosen = computed<Choice>((last) => {
  const room = {
    stage: size.value,
    nodes: sizing.value.length,
    links: barNumbers.value.length,
    summaryHeight,
    footroom,
    hasNodeSlot: isEditor,
    hasLinkSlot,
    hasSparePlace: true,
  };
  const kept = last?.size === size.value ? last.kept : null;
  // A pane that opens beside the diagram moves no card to another row.
  const isNarrowed = last?.windowWidth === innerWidth && size.value.width < last.size.width;
  const former = isNarrowed ? (last.shown?.layout ?? null) : null;
  const shown =
    (kept && keepCards(kept, sizing.value, linkNumbers.value, room)) ??
    chooseCards(sizing.value, linkNumbers.value, room, maxLines, former);
  return { size: size.value, windowWidth: innerWidth, shown, kept: hasArrivals.value ? (kept ?? shown) : shown };
});
const fitting = computed(() => chosen.value.shown);
/** Null while the table is shown. */
const cards = computed(() => (wantsTable ? null : fitting.value));
/** The cards stay at their places in the window, unless a banner would hide a part of the diagram. */
const top = computed(() => {
  const { bottom = 0, grid } = cards.value?.layout ?? {};
  return Math.max(-(grid?.summaryTop ?? 0), Math.min(view.value.top, view.value.height - bottom));
});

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
const { tabStop, listeners } = useNodeFocus(() => nodes.filter(({ status }) => status !== 'joining'));
const members = computed(() => nodes.flatMap((node, place) => (node.status === 'joining' ? [] : { node, place })));

defineExpose({
  fitsCards: computed(() => fitting.value !== null),
  hasNodeSlot: computed(() => cards.value === null || cards.value.layout.nodeSlot !== null),
});
</script>

<template>
  <div ref="stage" class="stage stack-0">
    <div
      v-if="size.width > 0 && cards !== null"
      class="sheet"
      :class="{ scrolls: top + cards.layout.bottom > view.height }"
      :style="{ top: `${top}px` }"
    >
      <PortLines
        :layout="cards.layout"
        :links="barNumbers"
        :ports="allPorts"
        :partitions="partitions"
        :lit-links="litLinks"
        :alarmed="alarmed"
      />
      <div class="center" :style="{ top: `${cards.layout.grid.summaryTop}px`, height: `${summaryHeight}px` }">
        <slot name="center" :is-flat="isEditor" />
      </div>
      <ul class="places" aria-label="Nodes" :style="{ '--columns': cards.columns }" v-on="listeners">
        <NodeBox
          v-for="{ node, place } in members"
          :key="node.attributes['data-node'] ?? node.key"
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
        <slot name="add-node" />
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
      <QDeviceBar
        v-if="device !== null"
        class="bar"
        :style="barStyles.at(-1)"
        :device="device"
        :selected="lit.includes('qdevice')"
        @click="emit('pick', 'qdevice', $event)"
      />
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
        <QDeviceBar
          v-if="device !== null"
          :device="device"
          :selected="lit.includes('qdevice')"
          @click="emit('pick', 'qdevice', $event)"
        />
        <div v-if="isEditor || hasLinkSlot" class="additions">
          <slot v-if="isEditor" name="add-node" /><slot v-if="hasLinkSlot" name="add-link" />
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
