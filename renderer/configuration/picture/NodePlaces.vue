<script setup lang="ts">
import { computed, ref, useTemplateRef } from 'vue';
import type { Diagnostic } from '../../../agent/conf/index.ts';
import { CARD, type RingLayout } from '../../ring/geometry.ts';
import { keepSame, type NodeFacts } from '../../ring/node-facts.ts';
import { namesOnCards } from '../../ring/short-names.ts';
import NodeCard from '../../ring/NodeCard.vue';
import { count } from '../../words/time.ts';
import ChangeTag from './ChangeTag.vue';
import { problemOf, type DraftNode } from './draft-ring.ts';

/** The cards of a draft's nodes. Tab reaches one of them, and the arrow keys lead round the ring. */
const { nodes, layout, problems, lit, failed, inRing } = defineProps<{
  nodes: readonly DraftNode[];
  layout: RingLayout;
  problems: readonly Diagnostic[];
  /** The keys of the parts that stand out, and of those that fail in thought. */
  lit: readonly string[];
  failed: readonly string[];
  /** The ids of the nodes that are known to run. */
  inRing: readonly number[];
}>();
const emit = defineEmits<{ pick: [key: string]; votes: [node: DraftNode, votes: number] }>();

const facts = computed<readonly NodeFacts[]>((former = []) => {
  const namesOf = namesOnCards(nodes.map(({ label }) => label));
  const fresh = nodes.map((node, place): NodeFacts => {
    const problem = problemOf(node, problems);
    const runs = node.mark !== 'removed' && inRing.includes(node.nodeId ?? -1);
    const address = node.addresses[0]?.address ?? 'no address';
    return {
      ...namesOf(node.label),
      // The draft may give one id to two nodes.
      nodeId: place,
      address,
      votes: node.votes,
      state: 'member',
      tone: problem === null ? (runs ? 'good' : 'quiet') : problem.severity === 'error' ? 'bad' : 'warn',
      label: '',
      words: problem?.message ?? `${count(node.votes, 'vote')}, ${address}`,
      brief: address,
      downSinceMs: null,
      trouble: null,
      links: null,
      latencyUs: null,
      cpu: null,
      memory: null,
      guests: null,
      here: false,
    };
  });
  return keepSame(former, fresh);
});

const isSmall = computed(() => layout.density === 'mark');
const places = computed(() => {
  const { width, height } = CARD[layout.density];
  return layout.places.map(({ x, y }) => `translate(${Math.round(x - width / 2)}px, ${Math.round(y - height / 2)}px)`);
});

/** One vote each is the rule, so a mark has room for the exceptions. */
function votesWords({ votes, votesBefore }: DraftNode): string | null {
  if (isSmall.value) return votes === 1 ? null : String(votes);
  return `${votesBefore === null ? '' : `${votesBefore} → `}${count(votes, 'vote')}`;
}

const list = useTemplateRef('list');
const focused = ref(0);
const STEPS: Readonly<Record<string, number>> = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 };
const VOTES: Readonly<Record<string, number>> = { '+': 1, '=': 1, '-': -1 };

function press(event: KeyboardEvent, node: DraftNode, place: number): void {
  const { key, altKey, ctrlKey, metaKey } = event;
  if (altKey || ctrlKey || metaKey) return;
  const step = key === 'Home' ? -place : key === 'End' ? -place - 1 : STEPS[key];
  const more = VOTES[key];
  if (step !== undefined)
    list.value?.children[(place + step + nodes.length) % nodes.length]?.querySelector('button')?.focus();
  else if (more !== undefined) emit('votes', node, Math.max(0, node.votes + more));
  else return;
  event.preventDefault();
}
</script>

<template>
  <ul ref="list" aria-label="Nodes">
    <li
      v-for="(node, place) in nodes"
      :key="node.key"
      class="place"
      :class="{ small: isSmall }"
      :style="{ transform: places[place] }"
      :data-part="node.key"
      :data-testid="`draft-node-${node.label}`"
      @keydown="press($event, node, place)"
      @focusin="focused = place"
      @click="emit('pick', node.key)"
    >
      <NodeCard
        v-if="facts[place] !== undefined"
        :node="facts[place]"
        :density="layout.density"
        :selected="lit.includes(node.key)"
        :failing="node.mark === 'removed' || failed.includes(node.key)"
        :tabindex="place === Math.min(focused, nodes.length - 1) ? 0 : -1"
      />
      <!-- On a card the old and the new votes take the room of the tag, and say more. -->
      <ChangeTag
        v-if="node.mark !== null && (isSmall || node.votesBefore === null)"
        class="tag"
        :mark="node.mark"
        :brief="isSmall"
      />
      <span
        v-if="node.mark !== 'removed' && votesWords(node) !== null"
        class="votes"
        :class="{ changed: node.votesBefore !== null }"
        aria-hidden="true"
        >{{ votesWords(node) }}</span
      >
    </li>
  </ul>
</template>

<style scoped>
.place {
  position: absolute;
  top: 0;
  left: 0;
}

.tag {
  position: absolute;
  top: -9px;
  left: 8px;
}

.small .tag {
  top: -6px;
  left: -5px;
}

.votes {
  position: absolute;
  top: -10px;
  right: 8px;
  padding: 0 6px;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-full);
  background: var(--surface);
  color: var(--text-muted);
  font: var(--type-xs);
  white-space: nowrap;
  cursor: pointer;
}

.small .votes {
  top: -7px;
  right: -6px;
  padding: 0 4px;
  line-height: 14px;
}

.votes.changed {
  border-color: var(--changed);
  color: var(--changed);
  font-weight: 600;
}
</style>
