<script setup lang="ts">
import { Pause, Play, ScrollText } from '@lucide/vue';
import { computed, reactive, ref, shallowRef, watch } from 'vue';
import type { HostEvent } from '../../electron/host/api.ts';
import { goTo, route } from '../routing/route.ts';
import { useEventLog } from '../stores/event-log.ts';
import { useFleet } from '../stores/fleet.ts';
import { isView } from '../routing/timeline-views.ts';
import NextStep from '../ui/NextStep.vue';
import Button from '../ui/Button.vue';
import EmptyState from '../ui/EmptyState.vue';
import FilteredList from '../ui/FilteredList.vue';
import SelectInput from '../ui/SelectInput.vue';
import TextInput from '../ui/TextInput.vue';
import { count } from '../words/time.ts';
import EventLine from './EventLine.vue';

interface EventFilter {
  text: string;
  node: string;
  source: string;
  atLeast: HostEvent['severity'];
}
/** The option that filters nothing. */
const ALL = '';
const noFilter = (): EventFilter => ({ text: '', node: ALL, source: ALL, atLeast: 'info' });
const RANK: Readonly<Record<HostEvent['severity'], number>> = { info: 0, notice: 1, warning: 2, error: 3 };

function matches({ severity, hostName, source, message }: HostEvent): boolean {
  if (RANK[severity] < RANK[filter.atLeast]) return false;
  if (filter.node !== ALL && hostName !== filter.node) return false;
  if (filter.source !== ALL && source !== filter.source) return false;
  return `${hostName} ${source} ${message}`.toLowerCase().includes(filter.text.trim().toLowerCase());
}

const severities = [
  { value: 'info', text: 'All severities' },
  { value: 'notice', text: 'Notice and above' },
  { value: 'warning', text: 'Warning and above' },
  { value: 'error', text: 'Errors only' },
] as const;

const log = useEventLog();
const fleet = useFleet();
const filter = reactive(noFilter());
/** The address has what differs from no filter: `#/timeline/events?node=pve3&atLeast=warning`. */
watch(
  () => route.value.query,
  ({ text = '', node = ALL, source = ALL, atLeast }) => {
    const known = severities.find(({ value }) => value === atLeast)?.value ?? 'info';
    if (isView('events')) Object.assign(filter, { text, node, source, atLeast: known });
  },
  { immediate: true },
);
watch(filter, (fresh) => {
  const none = noFilter();
  const query = Object.fromEntries(
    Object.entries(fresh).filter(([name, value]) => value !== none[name as keyof EventFilter]),
  );
  goTo({ screen: 'timeline', rest: 'events', query }, true);
});
/** The events at the moment the user paused; null while the list is live. */
const held = shallowRef<readonly HostEvent[] | null>(null);
const limit = ref(300);

const shown = computed(() => (held.value ?? log.entries).filter(matches));
const arrived = computed(() => {
  if (held.value === null) return 0;
  const known = new Set(held.value.map(({ id }) => id));
  return log.entries.filter(({ id }) => !known.has(id)).length;
});
const nodes = computed(() => {
  // A node of the address may have no events yet.
  const names = new Set([
    ...log.entries.map(({ hostName }) => hostName),
    ...(filter.node === ALL ? [] : [filter.node]),
  ]);
  return [{ value: ALL, text: 'All nodes' }, ...[...names].sort().map((name) => ({ value: name, text: name }))];
});
const sources = [
  { value: ALL, text: 'All sources' },
  { value: 'engine', text: 'Engine' },
  { value: 'pmxcfs', text: 'pmxcfs' },
  { value: 'supervisor', text: 'Supervisor' },
  { value: 'cluster', text: 'Cluster' },
];
const filtered = computed(
  () => filter.text !== '' || filter.node !== ALL || filter.source !== ALL || filter.atLeast !== 'info',
);

function togglePause(): void {
  held.value = held.value === null ? log.entries : null;
}
</script>

<template>
  <FilteredList
    filter-label="Filter events"
    data-testid="events"
    :role="shown.length > 0 ? 'table' : undefined"
    aria-label="Events"
  >
    <template #filters>
      <TextInput v-model="filter.text" class="text" type="search" placeholder="Search" aria-label="Search" />
      <SelectInput v-model="filter.atLeast" :options="severities" aria-label="Severity" />
      <SelectInput v-model="filter.node" :options="nodes" aria-label="Node" />
      <SelectInput v-model="filter.source" :options="sources" aria-label="Source" />
      <Button v-if="filtered" variant="ghost" @click="Object.assign(filter, noFilter())">Clear</Button>
      <span class="amount muted fills">{{ count(log.entries.length, 'event') }}, newest first</span>
      <Button
        :icon="held === null ? Pause : Play"
        :aria-pressed="held !== null"
        data-testid="events-pause"
        @click="togglePause()"
      >
        {{ held === null ? 'Pause' : arrived === 0 ? 'Resume' : `Resume (${arrived} new)` }}
      </Button>
    </template>
    <EventLine
      v-for="(event, index) in shown.slice(0, limit)"
      :key="event.id"
      :event="event"
      :previous-ms="shown[index - 1]?.timeMs ?? null"
    />
    <EmptyState v-if="shown.length === 0 && filtered" :icon="ScrollText" title="No matching events">
      Change or clear the filter to see more.
      <template #action><Button @click="Object.assign(filter, noFilter())">Clear filter</Button></template>
    </EmptyState>
    <EmptyState v-else-if="shown.length === 0" :icon="ScrollText" title="No events yet">
      Events from the nodes appear here: membership changes, node failures and recoveries, and configuration changes.
      <template v-if="fleet.cluster === null" #action><NextStep /></template>
    </EmptyState>
    <template v-if="shown.length > limit" #older>
      <Button variant="ghost" @click="limit += 300">Show older events</Button>
    </template>
  </FilteredList>
</template>

<style scoped>
.amount {
  align-self: center;
  min-width: fit-content;
  text-align: right;
}

.text {
  flex: 1;
  min-width: 180px;
  max-width: 320px;
}
</style>
