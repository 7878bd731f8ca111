<script setup lang="ts">
import { computed, onBeforeUnmount, onMounted, ref, shallowRef, useTemplateRef } from 'vue';
import type { ClusterMember, ClusterView } from '../../electron/host/api.ts';
import { EllipsisVertical, Unlink } from '@lucide/vue';
import WitnessMark from '../ring/WitnessMark.vue';
import LinkLegend from './LinkLegend.vue';
import NodeCard from '../ring/NodeCard.vue';
import RingCentre from './RingCentre.vue';
import RingLines from '../ring/RingLines.vue';
import { CARD, STRAIT, divide, layOut, type Place, type Size } from '../ring/geometry.ts';
import { partsOf } from './islands.ts';
import type { BrokenPair } from '../words/member-links.ts';
import type { NodeFacts } from '../ring/node-facts.ts';
import { linksOf } from '../addresses/choices.ts';
import { useFleet } from '../stores/fleet.ts';
import { witnessWords } from '../words/witness-words.ts';

const { cluster, nodes, broken, selected, dropping, failing } = defineProps<{
  cluster: ClusterView;
  nodes: readonly NodeFacts[];
  /** Pairs of nodes with a link that is down. */
  broken: readonly BrokenPair[];
  /** Node id of the chosen card. */
  selected: number | null;
  /** Nodes that the user lets fail in thought. */
  failing: readonly number[];
  /** A link that the user lets fail in thought. */
  failingLink: number | null;
  /** Name of the host that is being dragged over the ring; null while there is none. */
  dropping: string | null;
  /** A host is being dragged, over the ring or not. */
  welcome: boolean;
}>();
const emit = defineEmits<{
  select: [nodeId: number, event: MouseEvent];
  press: [event: PointerEvent, member: ClusterMember];
  /** The button for the menu of a node was pressed. */
  more: [event: MouseEvent];
}>();

defineSlots<{
  /** Draws over the ring. `cards` has the middle and the size of each card, by the name of its node. */
  default(shown: { cards: ReadonlyMap<string, Place & Size>; size: Size }): unknown;
}>();

const fleet = useFleet();
const stage = useTemplateRef<HTMLElement>('stage');
const size = shallowRef<Size>({ width: 0, height: 0 });
/** Cards animate to new places, but not to their first ones. */
const settled = ref(false);
const observer = new ResizeObserver(([entry]) => {
  if (entry !== undefined) size.value = { width: entry.contentRect.width, height: entry.contentRect.height };
});
onMounted(() => {
  if (stage.value !== null) observer.observe(stage.value);
  setTimeout(() => (settled.value = true), 300);
});
onBeforeUnmount(() => observer.disconnect());

const parts = computed(() => {
  // The ring closes without the nodes that fail in thought.
  const found = partsOf(cluster).map((part) => ({
    ...part,
    live: new Set([...part.live].filter((id) => !failing.includes(id))),
  }));
  const boxes = divide(
    found.map(({ nodeIds }) => nodeIds.length),
    size.value,
  );
  return found.map((part, index) => {
    const isFirst = index === 0;
    const count = part.nodeIds.length + (isFirst && dropping !== null ? 1 : 0);
    return { ...part, isFirst, layout: layOut(count, boxes[index] ?? { x: 0, y: 0, ...size.value }) };
  });
});
const isDivided = computed(() => parts.value.length > 1);
const newPlace = computed(() => {
  const layout = parts.value[0]?.layout;
  const place = layout?.places.at(-1);
  return dropping === null || layout === undefined || place === undefined ? null : { layout, place };
});

const cards = computed(() => {
  const found = new Map(
    parts.value.flatMap(({ nodeIds, layout }) =>
      nodeIds.map((id, index) => [id, { layout, place: layout.places[index] }] as const),
    ),
  );
  return cluster.members.flatMap((member, index) => {
    const at = found.get(member.nodeId);
    const node = nodes[index];
    if (at?.place === undefined || node === undefined) return [];
    const { density } = at.layout;
    return [{ member, node, density, place: at.place, style: styleOf(at.place, CARD[density]) }];
  });
});

const boxes = computed(
  () => new Map(cards.value.map(({ density, node, place }) => [node.name, { ...place, ...CARD[density] }])),
);

/** The nodes whose marks have no room for words. */
const wordless = computed(() => cards.value.filter(({ density }) => density === 'mark').map(({ node }) => node));
defineExpose({ stage, wordless });

const styleOf = ({ x, y }: Place, { width, height }: Size): Record<string, string> => ({
  transform: `translate(${Math.round(x - width / 2)}px, ${Math.round(y - height / 2)}px)`,
});

const toneOf = (quorate: boolean): 'well' | 'warn' | 'quiet' => {
  if (cluster.reportedBy === null || cluster.engineState.kind === 'down') return 'quiet';
  return quorate ? 'well' : 'warn';
};
const turning = computed(() => cluster.reportedBy !== null && cluster.engineState.kind === 'operational');
const resting = computed(() => nodes.flatMap(({ nodeId, tone }) => (tone === 'quiet' ? nodeId : [])));
const links = computed(() => linksOf(cluster));
</script>

<template>
  <div
    ref="stage"
    class="stage"
    :class="{ welcome, over: dropping !== null, settled }"
    data-testid="ring"
    role="group"
    :aria-label="`The ring of ${cluster.name}: ${cluster.summary}`"
  >
    <template v-if="size.width > 0">
      <template v-for="part in parts" :key="part.nodeIds.join()">
        <div
          v-if="isDivided"
          class="island"
          :class="{ quorate: part.quorate }"
          :style="{
            transform: `translate(${part.layout.box.x}px, ${part.layout.box.y}px)`,
            width: `${part.layout.box.width}px`,
            height: `${part.layout.box.height}px`,
          }"
        ></div>
        <p
          v-if="part.between !== null"
          class="strait"
          data-testid="strait"
          :style="{
            transform: `translate(${part.layout.box.x - STRAIT}px, ${part.layout.centre.y}px) translateY(-50%)`,
            width: `${STRAIT}px`,
          }"
        >
          <span :title="part.between"><Unlink class="icon-16" role="img" aria-label="Cut off" /></span>
        </p>
        <RingLines
          :layout="part.layout"
          :node-ids="part.nodeIds"
          :live="part.live"
          :resting="resting"
          :links="links"
          :broken="broken"
          :size="size"
          :tone="toneOf(part.quorate)"
          :turning="turning"
          :failing="failingLink"
        />
        <div
          class="middle"
          :style="{
            transform: `translate(${part.layout.text.x}px, ${part.layout.text.y}px) translate(-50%, -50%)`,
          }"
        >
          <RingCentre :cluster="cluster" :part="isDivided ? part : null" :dropping="part.isFirst ? dropping : null" />
        </div>
      </template>
      <WitnessMark
        v-if="parts[0] !== undefined && !isDivided"
        :words="witnessWords(cluster, fleet.hosts)"
        :votes="cluster.quorum.witness?.votes ?? 0"
        :layout="parts[0].layout"
        :size="size"
      />
      <ul class="nodes">
        <li
          v-for="{ member, node, density, style } in cards"
          :key="node.nodeId"
          class="place"
          :style="style"
          :data-node="node.nodeId"
        >
          <NodeCard
            :node="node"
            :density="density"
            :selected="selected === node.nodeId"
            :failing="failing.includes(node.nodeId)"
            @select="emit('select', node.nodeId, $event)"
            @press="emit('press', $event, member)"
          />
          <button
            v-if="density !== 'mark'"
            type="button"
            class="more"
            :aria-label="`Actions for ${node.name}`"
            aria-haspopup="menu"
            @click="emit('more', $event)"
          >
            <EllipsisVertical class="icon-16" aria-hidden="true" />
          </button>
        </li>
        <li
          v-if="newPlace !== null"
          class="place new"
          :style="{
            ...styleOf(newPlace.place, CARD[newPlace.layout.density]),
            width: `${CARD[newPlace.layout.density].width}px`,
            height: `${CARD[newPlace.layout.density].height}px`,
          }"
        >
          <span class="truncate">{{ dropping }}</span>
        </li>
      </ul>
      <slot :cards="boxes" :size="size" />
      <LinkLegend class="legend" :cluster="cluster" :links="links" :broken="broken" />
    </template>
  </div>
</template>

<style scoped>
.stage {
  position: relative;
  width: 100%;
  height: 100%;
  min-height: 420px;
  overflow: hidden;
}

.stage::after {
  content: '';
  position: absolute;
  inset: var(--gap-3);
  border: 1.5px dashed transparent;
  border-radius: var(--radius-4);
  pointer-events: none;
}

.welcome::after {
  border-color: var(--accent-line);
}

.over::after {
  border-color: var(--accent);
  background: color-mix(in oklab, var(--accent) 6%, transparent);
}

.island,
.middle,
.strait,
.place {
  position: absolute;
  top: 0;
  left: 0;
}

.island {
  border: 1px solid var(--bad-line);
  border-radius: var(--radius-4);
  background: color-mix(in oklab, var(--bad-soft) 45%, var(--ground));
}

.island.quorate {
  border-color: var(--line-strong);
  background: var(--surface);
}

/* The broken line between two parts. */
.strait {
  display: grid;
  place-items: center;
  border: dashed var(--bad);
  border-width: 0;
  background: linear-gradient(90deg, var(--bad) 50%, transparent 50%) 0 50% / 8px 1.5px repeat-x;
  text-align: center;
}

.strait span {
  display: flex;
  padding: var(--gap-1);
  background: var(--ground);
  color: var(--bad);
  font: var(--type-s);
}

.middle {
  pointer-events: none;
}

.settled .place {
  transition: transform var(--calm) var(--ease);
}

/* Covers the address while the pointer is there. */
.more {
  position: absolute;
  top: 8px;
  right: 6px;
  display: grid;
  place-items: center;
  width: 24px;
  height: 24px;
  padding: 0;
  border: 0;
  border-radius: var(--radius-2);
  background: var(--surface-active);
  color: var(--text-muted);
  opacity: 0;
  cursor: pointer;
}

.place:hover .more,
.more:focus-visible {
  opacity: 1;
}

.new {
  display: grid;
  place-items: center;
  border: 1.5px dashed var(--accent);
  border-radius: var(--radius-3);
  background: var(--accent-soft);
  color: var(--accent);
  font-weight: 600;
  pointer-events: none;
}

@media (max-width: 760px) {
  .stage {
    height: 420px;
  }
}

.legend {
  position: absolute;
  bottom: var(--gap-3);
  left: var(--gap-4);
}
</style>
