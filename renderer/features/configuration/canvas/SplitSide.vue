<script setup lang="ts">
import Badge from '../../../shared/ui/Badge.vue';
import type { Tone } from '../../../shared/words/host-words.ts';
import { count } from '../../../shared/words/time.ts';
import type { NodeState } from '../../diagram/parts.ts';
import { useNodeFocus } from '../../diagram/node-focus.ts';
import NodeBox from '../../diagram/NodeBox.vue';
import type { PartitionVotes } from './what-if.ts';

/** One side of a network split, with its nodes and votes. */
const { nodes } = defineProps<{
  name: string;
  nodes: readonly NodeState[];
  /** The short name of each node, by its key. */
  names: ReadonlyMap<string, string>;
  status: { readonly tone: Tone; readonly text: string };
  votes: PartitionVotes;
  expectedVotes: number;
  hasDevice: boolean;
  /** The cluster is small. */
  hasLargeChips: boolean;
}>();
const reachesDevice = defineModel<boolean>({ required: true });
const emit = defineEmits<{ move: [key: string] }>();

const { tabStop, listeners } = useNodeFocus(() => nodes);
</script>

<template>
  <section class="side stack-0" :class="status.tone" :aria-label="`Side ${name}`" :data-testid="`split-side-${name}`">
    <header class="row-2 spread">
      <h3>Side {{ name }}</h3>
      <Badge v-if="nodes.length > 0" :tone="status.tone" dot>{{ status.text }}</Badge>
    </header>
    <ul class="nodes fills-down" :class="{ large: hasLargeChips }" v-on="listeners">
      <NodeBox
        v-for="node in nodes"
        :key="node.key"
        :node="node"
        :name="names.get(node.key) ?? node.label"
        :selected="false"
        :is-tab-stop="node.key === tabStop"
        @pick="emit('move', $event)"
      />
    </ul>
    <footer class="small-text">
      <p>
        <strong>{{ votes.votes }} of {{ count(expectedVotes, 'vote') }}</strong>
        <span v-if="votes.deviceVotes > 0" class="muted">, {{ votes.deviceVotes }} by QDevice</span>
      </p>
      <label v-if="hasDevice" class="row-1 muted"
        ><input v-model="reachesDevice" type="checkbox" /> Reaches the QDevice</label
      >
    </footer>
  </section>
</template>

<style scoped>
.side {
  min-width: 0;
  min-height: 0;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-4);
  background: var(--surface);
}

.side.good {
  border-color: var(--good);
}

.side.warn {
  border-color: var(--warn);
}

header,
footer {
  padding: var(--gap-2) var(--gap-3);
}

header {
  padding-bottom: 0;
}

label {
  height: 24px;
  margin-bottom: -4px;
}

input {
  margin: 0 2px 0 0;
  accent-color: var(--accent-fill);
}

.nodes {
  display: flex;
  flex-wrap: wrap;
  place-content: safe center;
  gap: var(--gap-1);
  padding: var(--gap-2) var(--gap-2) 2px;
  overflow-y: auto;
}

.node-box {
  max-width: 100%;
  height: 24px;
}

.side .nodes :deep(button) {
  padding: 0 5px;
}

.large {
  gap: var(--gap-2);
}

.large .node-box {
  height: 36px;
}

.side .nodes.large :deep(button) {
  padding: 0 var(--gap-4);
  font: var(--type-m);
  font-weight: 600;
}
</style>
