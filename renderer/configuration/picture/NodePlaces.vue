<script setup lang="ts">
import { computed } from 'vue';
import type { Cards } from './card-styles.ts';
import type { LinkState, NodeState } from './diagram-state.ts';
import { useNodeFocus } from './node-focus.ts';
import NodeBox from './NodeBox.vue';

/** The nodes of a draft at their places on the ring. */
const { nodes, links, cards, litLink } = defineProps<{
  nodes: readonly NodeState[];
  links: readonly LinkState[];
  cards: Cards;
  /** The keys of the highlighted parts. */
  lit: readonly string[];
  litLink: string | null;
}>();
const emit = defineEmits<{ pick: [key: string]; votes: [key: string, votes: number] }>();

const { tabStop, listeners } = useNodeFocus(
  () => nodes,
  (key, votes) => emit('votes', key, votes),
);

/** A card with room for one address shows that of the highlighted link, or else of the active one. */
const shownLinks = computed(() => {
  if (cards.rows === 'all') return links;
  const link = links.find(({ key }) => key === litLink) ?? links.find(({ role }) => role.endsWith('active'));
  return link === undefined ? links.slice(0, 1) : [link];
});
const boxes = computed(() => {
  const { width, height } = cards.layout.card;
  return cards.layout.places.map(({ x, y }, place) => ({
    style: {
      width: `${width}px`,
      height: `${height}px`,
      left: `${Math.round(x - width / 2)}px`,
      top: `${Math.round(y - height / 2)}px`,
    },
    rows:
      cards.rows === 'none'
        ? null
        : shownLinks.value.map((state) => ({
            link: state.link,
            address: cards.addresses[links.indexOf(state)]?.[place] ?? '',
            isActive: state.role.endsWith('active'),
          })),
  }));
});
</script>

<template>
  <ul class="places" aria-label="Nodes" :style="{ '--columns': cards.columns }" v-on="listeners">
    <NodeBox
      v-for="(node, place) in nodes"
      :key="node.key"
      :style="boxes[place]?.style"
      :node="node"
      :name="cards.names[place] ?? node.label"
      :rows="boxes[place]?.rows ?? null"
      :more="links.length - shownLinks.length"
      :selected="lit.includes(node.key)"
      :is-tab-stop="node.key === tabStop"
      @pick="emit('pick', $event)"
    />
  </ul>
</template>

<style scoped>
.places > .node-box {
  position: absolute;
}
</style>
