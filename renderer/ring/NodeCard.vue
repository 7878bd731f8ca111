<script setup lang="ts">
import { Eye } from '@lucide/vue';
import GuestMarks from '../guests/GuestMarks.vue';
import { useGuests } from '../stores/guests.ts';
import Name from '../ui/Name.vue';
import { count, latency } from '../words/time.ts';
import DownWords from './DownWords.vue';
import { CARD, type Density } from './geometry.ts';
import NodeMark from './NodeMark.vue';
import type { NodeFacts } from './node-facts.ts';

const { node, density } = defineProps<{
  node: NodeFacts;
  density: Density;
  selected: boolean;
  /** Its failure is simulated in What if. */
  failing: boolean;
  /** It shows a past state, of which only the words are known. */
  past?: boolean;
}>();
const guests = useGuests();
const emit = defineEmits<{ select: [event: MouseEvent]; press: [event: PointerEvent] }>();

/** A node that takes part shows its load, also with a problem. */
const isAway = (): boolean => node.state === 'absent' || node.trouble === 'engine' || node.downSinceMs !== null;
const percent = (part: number): string => `${Math.round(part * 100)} %`;
/** An address beside a long name would cut both. */
const hasRoom = (): boolean => node.shortName.length <= 10;
</script>

<template>
  <NodeMark
    v-if="density === 'mark'"
    :style="{ width: `${CARD.mark.width}px` }"
    :text="node.mark"
    :title="`${node.name}: ${node.words}`"
    :tone="node.tone"
    :selected="selected"
    :failing="failing"
    :data-testid="`node-${node.name}`"
    :data-state="node.state"
    @pointerdown="emit('press', $event)"
    @click="emit('select', $event)"
  />
  <button
    v-else
    type="button"
    class="node"
    :class="[density, node.tone, { selected, failing }]"
    :style="{ width: `${CARD[density].width}px`, height: `${CARD[density].height}px` }"
    :aria-pressed="selected"
    :data-testid="`node-${node.name}`"
    :data-state="node.state"
    :data-trouble="node.trouble ?? undefined"
    :title="past ? node.name : `${node.name} · ${node.address}${node.here ? ' · Viewed from this node' : ''}`"
    @pointerdown="emit('press', $event)"
    @click="emit('select', $event)"
  >
    <span class="line">
      <span class="dot" aria-hidden="true"></span>
      <Name class="name" :text="node.name" :shown="density === 'full' ? node.shortName : node.briefName" />
      <Eye
        v-if="node.here && density === 'full' && hasRoom()"
        class="icon faint icon-12"
        aria-label="Viewed from this node"
      />
      <span v-if="density === 'full'" class="address" :class="{ unseen: !hasRoom() }">{{ node.address }}</span>
      <span v-else-if="node.tone === 'good' && node.latencyUs !== null" class="address">{{
        latency(node.latencyUs)
      }}</span>
    </span>
    <span v-if="past || isAway()" class="words muted small-text">
      <DownWords v-if="node.downSinceMs !== null" :since-ms="node.downSinceMs" :label="node.label" />
      {{ node.downSinceMs === null ? node.brief : '' }}
      <template v-if="density === 'full' && node.downSinceMs !== null && (node.guests ?? 0) > 0">
        <br />{{ count(node.guests ?? 0, 'guest') }} on it.
      </template>
    </span>
    <template v-else-if="density === 'full'">
      <span v-if="node.cpu !== null && node.memory !== null" class="bars">
        <span>CPU</span>
        <span class="bar"><i :style="{ transform: `scaleX(${node.cpu})` }" :class="{ high: node.cpu > 0.9 }"></i></span>
        <span class="amount">{{ percent(node.cpu) }}</span>
        <span>Memory</span>
        <span class="bar"
          ><i :style="{ transform: `scaleX(${node.memory})` }" :class="{ high: node.memory > 0.9 }"></i
        ></span>
        <span class="amount">{{ percent(node.memory) }}</span>
      </span>
      <span v-if="node.tone !== 'good'" class="words truncate muted small-text" :title="node.words">{{
        node.brief
      }}</span>
      <span v-else class="line foot">
        <span>{{ node.guests === null ? count(node.votes, 'vote') : count(node.guests, 'guest') }}</span>
        <GuestMarks v-if="guests.on(node.name).length > 0" :guests="guests.on(node.name)" />
        <span v-if="node.latencyUs !== null">{{ latency(node.latencyUs) }}</span>
      </span>
    </template>
    <span v-else-if="node.tone !== 'good'" class="words truncate muted small-text" :title="node.words">{{
      node.brief
    }}</span>
    <span v-else class="line foot">
      <span v-if="node.cpu !== null">CPU {{ percent(node.cpu) }}</span>
      <span>{{ node.guests === null ? node.address : count(node.guests, 'guest') }}</span>
    </span>
    <span v-if="!past" class="unseen">{{ count(node.votes, 'vote') }}</span>
  </button>
</template>

<style scoped>
.node {
  display: flex;
  flex-direction: column;
  justify-content: center;
  gap: 5px;
  padding: 0 var(--gap-3);
  overflow: hidden;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-3);
  background: var(--surface-raised);
  box-shadow: var(--shadow-1);
  text-align: left;
  cursor: pointer;
}

.compact {
  gap: 2px;
  padding: 0 10px;
}

.node:hover {
  border-color: var(--line-control);
}

.line {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  min-width: 0;
}

.dot {
  width: 8px;
  height: 8px;
  flex: none;
  border-radius: 50%;
  background: var(--good);
}

.name {
  flex: 1;
  font-weight: 600;
}

.address {
  color: var(--text-muted);
  font: var(--type-xs);
}

.bars {
  display: grid;
  grid-template-columns: 46px 1fr 34px;
  align-items: center;
  gap: 2px var(--gap-2);
  color: var(--text-muted);
  font: var(--type-xs);
}

.bar {
  height: 4px;
  overflow: hidden;
  border-radius: 2px;
  background: var(--line);
}

.bar i {
  display: block;
  height: 100%;
  background: var(--accent);
  transform-origin: left;
}

.bar .high {
  background: var(--warn);
}

.amount {
  text-align: right;
  white-space: nowrap;
}

.foot {
  justify-content: space-between;
  gap: var(--gap-1);
  color: var(--text-muted);
  font: var(--type-xs);
  white-space: nowrap;
}

.quiet .dot {
  background: var(--quiet);
}

.warn {
  border-color: var(--warn-line);
}

.warn .dot {
  background: var(--warn);
}

.warn .words {
  color: var(--warn);
}

.bad {
  border-color: var(--bad-line);
  background: var(--bad-soft);
}

.bad .dot {
  background: var(--bad);
}

.bad .words {
  color: var(--bad);
}

.selected,
.selected:hover {
  border-color: var(--accent);
  box-shadow: 0 0 0 1px var(--accent);
}

.failing,
.failing:hover {
  border: 1.5px dashed var(--bad);
  background: var(--ground);
  box-shadow: none;
}

.failing .bar {
  opacity: 0.5;
}

.failing .name {
  text-decoration: line-through;
}
</style>
