<script setup lang="ts">
import { computed, onBeforeUnmount, onMounted, ref, shallowRef, useTemplateRef } from 'vue';
import type { ClusterMember, ClusterView } from '../../electron/host/api.ts';
import { EllipsisVertical, Unlink } from '@lucide/vue';
import type { Gain } from '../join/gain.ts';
import GhostCard from '../join/GhostCard.vue';
import type { Ghost } from '../join/ghosts.ts';
import WitnessMark from '../ring/WitnessMark.vue';
import LinkLegend from './LinkLegend.vue';
import NodeCard from '../ring/NodeCard.vue';
import RingCentre from './RingCentre.vue';
import RingLines from '../ring/RingLines.vue';
import { CARD, STRAIT, divide, layOut, type RingPosition, type Size } from '../ring/geometry.ts';
import { partsOf } from './islands.ts';
import type { BrokenPair } from '../words/member-links.ts';
import type { NodeFacts } from '../ring/node-facts.ts';
import { linksOf } from '../addresses/choices.ts';
import { useFleet } from '../stores/fleet.ts';
import { witnessWords } from '../words/witness-words.ts';

const { cluster, nodes, broken, selected, ghosts, gain, failing } = defineProps<{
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
  /** The hosts that are on their way into the ring, and what the cluster would gain by them. */
  ghosts: readonly Ghost[];
  gain: Gain | null;
  /** No token goes round. It would jump back when another stage replaces this one. */
  still?: boolean;
}>();
const emit = defineEmits<{
  select: [nodeId: number, event: MouseEvent];
  press: [event: PointerEvent, member: ClusterMember];
  /** The button for the menu of a node was pressed. */
  more: [event: MouseEvent];
  ghost: [ghost: Ghost];
}>();

defineSlots<{
  /** Draws over the ring. `cards` has the middle and the size of each card, by the name of its node. */
  default(shown: { cards: ReadonlyMap<string, RingPosition & Size>; size: Size }): unknown;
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

const isJoining = (id: number): boolean => ghosts.some(({ nodeId }) => nodeId === id);
/** The ghosts that corosync.conf does not name yet. They take the last places of the first part. */
const unlisted = computed(() => ghosts.filter(({ nodeId }) => nodeId === null));

const parts = computed(() => {
  // The ring closes without the nodes that fail in thought.
  const found = partsOf(cluster).map((part) => ({
    ...part,
    live: new Set([...part.live, ...part.nodeIds.filter(isJoining)].filter((id) => !failing.includes(id))),
  }));
  const boxes = divide(
    found.map(({ nodeIds }) => nodeIds.length),
    size.value,
  );
  return found.map((part, index) => {
    const isFirst = index === 0;
    const count = part.nodeIds.length + (isFirst ? unlisted.value.length : 0);
    return { ...part, isFirst, layout: layOut(count, boxes[index] ?? { x: 0, y: 0, ...size.value }) };
  });
});
const isDivided = computed(() => parts.value.length > 1);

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

const ghostCards = computed(() => {
  const [first] = parts.value;
  return ghosts.flatMap((ghost) => {
    const card = cards.value.find(({ node }) => node.nodeId === ghost.nodeId);
    const density = card?.density ?? first?.layout.density;
    const place = card?.place ?? first?.layout.places[first.nodeIds.length + unlisted.value.indexOf(ghost)];
    if (density === undefined || place === undefined) return [];
    const { width, height } = CARD[density];
    return [
      { ghost, density, style: styleOf(place, CARD[density]), size: { width: `${width}px`, height: `${height}px` } },
    ];
  });
});
const mayJoin = computed(() => ghosts.every(({ state }) => state !== 'refused' && state !== 'failed'));

const boxes = computed(
  () => new Map(cards.value.map(({ density, node, place }) => [node.name, { ...place, ...CARD[density] }])),
);

/** The nodes whose marks have no room for words. */
const wordless = computed(() => cards.value.filter(({ density }) => density === 'mark').map(({ node }) => node));
defineExpose({ stage, wordless });

const styleOf = ({ x, y }: RingPosition, { width, height }: Size): Record<string, string> => ({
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
    :class="{ settled }"
    data-testid="ring"
    role="group"
    :aria-label="`Topology of ${cluster.name}: ${cluster.summary}`"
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
          :turning="turning && !still"
          :still="still === true"
          :failing="failingLink"
        />
        <div
          class="middle"
          :style="{
            transform: `translate(${part.layout.text.x}px, ${part.layout.text.y}px) translate(-50%, -50%)`,
          }"
        >
          <RingCentre
            :cluster="cluster"
            :part="isDivided ? part : null"
            :gain="part.isFirst && mayJoin ? gain : null"
            :ghosts="ghosts"
          />
        </div>
      </template>
      <WitnessMark
        v-if="parts[0] !== undefined && !isDivided"
        :words="witnessWords(cluster, fleet.allHosts)"
        :votes="cluster.quorum.witness?.votes ?? 0"
        :layout="parts[0].layout"
        :size="size"
      />
      <ul class="nodes">
        <li
          v-for="{ member, node, density, style } in cards.filter((one) => !isJoining(one.node.nodeId))"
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
        <li v-for="{ ghost, density, style, size: own } in ghostCards" :key="ghost.hostId" class="place" :style="style">
          <GhostCard :ghost="ghost" :shape="density" :style="own" @click="emit('ghost', ghost)" />
        </li>
      </ul>
      <slot :cards="boxes" :size="size" />
      <LinkLegend class="legend" :quiet="toneOf(true) === 'quiet'" :cluster="cluster" :links="links" />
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

/* It sits on the corner of the card, where it covers none of its words. */
.more {
  position: absolute;
  top: -12px;
  right: -12px;
  display: grid;
  place-items: center;
  width: 24px;
  height: 24px;
  padding: 0;
  border: 1px solid var(--line-control);
  border-radius: var(--radius-full);
  background: var(--surface-raised);
  color: var(--text-muted);
  opacity: 0;
  cursor: pointer;
}

.place:hover .more,
.more:focus-visible {
  opacity: 1;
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
