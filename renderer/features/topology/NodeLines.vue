<script setup lang="ts">
import { Crown, Shield, TriangleAlert, Zap, ZapOff } from '@lucide/vue';
import { computed } from 'vue';
import type { NodeServices } from '../../../agent/core/health/topology/services.ts';
import { useHealth } from '../health/store.ts';
import DownWords from '../diagram/DownWords.vue';
import type { NodeFacts } from '../diagram/node-facts.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import { count } from '../../shared/words/time.ts';
import { fitChips, listChips } from './workload-chips.ts';

/** The lower part of a node's card: what it runs, and in the last line its problem, or else how it is fenced or its load. */
const { lines, node, services } = defineProps<{
  node: NodeFacts;
  services: NodeServices;
  lines: number;
  isFailed: boolean;
}>();

const fleet = useFleet();
const guests = useGuests();
const health = useHealth();
const chips = computed(() => {
  const all = health.workloads === null ? [] : listChips(node.name, services, guests.guests ?? [], health.workloads);
  // Nobody can report the guests of a node that is off on purpose, and that is no warning.
  return all.map((chip) => (node.isOff && chip.tone === 'warn' ? { ...chip, tone: 'quiet' as const } : chip));
});
const shown = computed(() => fitChips(chips.value, lines - 1));
const rest = computed(() => chips.value.slice(shown.value.length));
const percent = (part: number): string => `${Math.round(part * 100)} %`;
</script>

<template>
  <span v-if="lines > 1" class="chips">
    <span
      v-for="{ key, name, note, tone, title, vmid, isAlarm, isInHa, isUnknown } in shown"
      :key="key"
      class="workload"
      :class="[tone, { alarm: isAlarm, marked: health.marks.workloads.includes(key) }]"
      :title="isInHa ? `${title} (HA)` : title"
      :data-guest="vmid"
    >
      <Crown v-if="note === 'promoted'" class="icon-12" role="img" aria-label="promoted" />
      <Shield v-else-if="isInHa" class="icon-12 shield" role="img" aria-label="HA" />
      <TriangleAlert v-else-if="tone === 'bad' || tone === 'warn'" class="icon-12" aria-hidden="true" />
      <span class="truncate">{{ name }}</span>
      <span v-if="note !== null && note !== 'promoted'" class="note">{{ note }}</span>
      <span v-if="isUnknown" role="img" aria-label="not monitored">?</span>
    </span>
    <span v-if="rest.length > 0" class="rest" :title="rest.map(({ name }) => name).join(', ')">+{{ rest.length }}</span>
  </span>
  <span class="last row-1" :class="{ failed: isFailed }">
    <span v-if="node.tone !== 'good'" class="words truncate" :class="node.tone">
      <DownWords
        v-if="node.downSinceMs !== null"
        :since-ms="node.downSinceMs"
        :is-fenced="node.isFenced"
        :label="node.label"
      />
      <template v-else>{{ node.brief }}</template>
    </span>
    <span v-else-if="lines === 1 && chips.length > 0" class="truncate">{{
      count(chips.length, chips[0]?.vmid === undefined ? 'resource' : 'guest')
    }}</span>
    <template v-else-if="services.fencing !== null">
      <component :is="services.fencing.isMissing ? ZapOff : Zap" class="icon-12" role="img" aria-label="Fencing:" />
      <span class="truncate" :class="{ warn: services.fencing.isMissing }">{{ services.fencing.text }}</span>
    </template>
    <template v-else-if="node.cpu !== null && node.memory !== null">
      <span class="fills">CPU {{ percent(node.cpu) }}</span>
      <span v-if="lines > 1">Memory {{ percent(node.memory) }}</span>
    </template>
    <span v-else-if="!fleet.cluster?.facts.lacksVotes">{{ count(node.votes, 'vote') }}</span>
  </span>
</template>

<style scoped>
/* A node that fails in What if has no load and no watchdog. The line keeps its room. */
.failed {
  visibility: hidden;
}

.chips {
  display: flex;
  flex: 1;
  flex-wrap: wrap;
  align-content: start;
  gap: 3px;
  min-height: 0;
  margin-top: 5px;
  overflow: hidden;
}

.workload {
  display: flex;
  align-items: center;
  gap: 3px;
  max-width: calc(100% - 28px);
  height: 18px;
  padding: 0 5px;
  border-radius: var(--radius-1);
  background: var(--surface-active);
  color: var(--text);
  white-space: nowrap;
}

.workload[data-guest] {
  cursor: grab;
}

.workload.quiet {
  background: none;
  box-shadow: inset 0 0 0 1px var(--line-strong);
  color: var(--text-muted);
}

.workload.bad {
  background: var(--bad-soft);
}

.workload.warn {
  background: var(--warn-soft);
}

.workload.marked {
  box-shadow: inset 0 0 0 1px currentcolor;
  font-weight: 600;
}

.workload.alarm {
  background: var(--bad-fill);
  box-shadow: none;
  color: var(--on-fill);
  font-weight: 600;
}

.shield {
  fill: currentcolor;
}

.good .shield {
  color: var(--accent);
}

.bad {
  color: var(--bad);
}

.warn {
  color: var(--warn);
}

.note {
  font-style: italic;
}

.rest {
  line-height: 18px;
}

.last {
  flex: none;
  height: 16px;
  white-space: nowrap;
}
</style>
