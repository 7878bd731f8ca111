<script setup lang="ts">
import { Activity, Download, Pause, Play, SearchX } from '@lucide/vue';
import { computed, ref, shallowRef } from 'vue';
import OperationCard from '../operation/OperationCard.vue';
import { setFilters, useFilter } from '../../shared/routing/timeline-views.ts';
import { useEventLog } from '../../shared/stores/event-log.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import FilteredList from '../../shared/ui/FilteredList.vue';
import Loading from '../../shared/ui/Loading.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import TextInput from '../../shared/ui/TextInput.vue';
import { dayOf, isSameDay } from '../../shared/words/time.ts';
import { exportCommands } from './commands.ts';
import { listEntries, showsTasks, type Entry } from './entries.ts';
import CommandList from './CommandList.vue';
import EventLine from './EventLine.vue';
import TaskLine from './TaskLine.vue';
import { useTasks } from './tasks.ts';

/** Shows the operations in progress, and below them the tasks and events. The filters are part of the address. */
const PAGE = 300;
const KINDS = [
  { value: '', text: 'All activity' },
  { value: 'tasks', text: 'Tasks' },
  { value: 'commands', text: 'Commands' },
  { value: 'events', text: 'Events' },
  { value: 'engine', text: 'Events: engine' },
  { value: 'pmxcfs', text: 'Events: pmxcfs' },
  { value: 'supervisor', text: 'Events: supervisor' },
  { value: 'cluster', text: 'Events: cluster' },
];
const COMMAND_KINDS = [
  { value: '', text: 'Changes' },
  { value: 'all', text: 'Changes and checks' },
];
const SEVERITIES = [
  { value: '', text: 'All severities' },
  { value: 'notice', text: 'Notice and above' },
  { value: 'warning', text: 'Warning and above' },
  { value: 'error', text: 'Errors only' },
];

const fleet = useFleet();
const log = useEventLog();
const text = useFilter('text');
const show = useFilter('show');
const node = useFilter('node');
const atLeast = useFilter('atLeast');
const scope = useFilter('scope');
const commands = useFilter('commands');
const filter = computed(() => ({ text: text.value, show: show.value, node: node.value, atLeast: atLeast.value }));
const isFiltered = computed(() => Object.values(filter.value).some((value) => value !== ''));
const clear = (): void => setFilters({ text: '', show: '', node: '', atLeast: '', commands: '' });

/** Null for all clusters and hosts. */
const clusterId = computed(() => (scope.value === 'all' ? null : (fleet.cluster?.id ?? null)));
const isInScope = (id: string | null): boolean => clusterId.value === null || id === null || id === clusterId.value;
const scopes = computed(() => [
  { value: '', text: fleet.cluster?.name ?? '' },
  { value: 'all', text: 'All clusters and hosts' },
]);
const { busy, error, hasOlder, missing, showOlder, tasks } = useTasks(
  () => text.value.trim(),
  () => clusterId.value,
);
const commandQuery = computed(() => ({
  text: text.value.trim(),
  changesOnly: commands.value !== 'all',
  ...(clusterId.value !== null && { clusterId: clusterId.value }),
}));
const hiddenHosts = computed(() => fleet.hosts.flatMap((host) => (isInScope(host.clusterId) ? [] : host.id)).join(' '));
const events = computed(() => {
  const hidden = new Set(hiddenHosts.value.split(' '));
  return log.entries.filter(({ hostId }) => !hidden.has(hostId));
});
const running = computed(() =>
  fleet.operations.filter((operation) => operation.state === 'running' && isInScope(operation.clusterId)),
);
const nodes = computed(() => {
  const names = [...events.value.map(({ hostName }) => hostName), ...(tasks.value ?? []).map((task) => task.node)];
  const listed = [...new Set([...names, node.value])].filter((name) => name !== '').sort();
  return [{ value: '', text: 'All nodes' }, ...listed.map((name) => ({ value: name, text: name }))];
});

/** The time of the newest entry when the user paused; null while the list is live. */
const pausedAtMs = shallowRef<number | null>(null);
const limit = ref(PAGE);
const all = computed(() => listEntries(tasks.value ?? [], events.value, filter.value, hasOlder.value));
const shown = computed(() => all.value.filter(({ timeMs }) => timeMs <= (pausedAtMs.value ?? Infinity)));
const arrived = computed(() => all.value.length - shown.value.length);
const hasMore = computed(() => shown.value.length > limit.value || (hasOlder.value && showsTasks(filter.value)));
const beginsDay = ({ timeMs }: Entry, index: number): boolean =>
  !isSameDay(timeMs, shown.value[index - 1]?.timeMs ?? Date.now());

function showMore(): void {
  if (shown.value.length <= limit.value) showOlder();
  limit.value += PAGE;
}
</script>

<template>
  <FilteredList filter-label="Filter the activity" data-testid="activity">
    <template #filters>
      <TextInput
        v-model="text"
        class="text"
        type="search"
        placeholder="User, node, address or text"
        aria-label="Search the activity"
        data-testid="activity-search"
      />
      <SelectInput v-model="show" :options="KINDS" aria-label="Type" />
      <SelectInput
        v-if="show === 'commands'"
        v-model="commands"
        :options="COMMAND_KINDS"
        aria-label="Kind of command"
      />
      <template v-else>
        <SelectInput v-model="atLeast" :options="SEVERITIES" aria-label="Severity" />
        <SelectInput v-model="node" :options="nodes" aria-label="Node" />
      </template>
      <SelectInput v-if="fleet.cluster !== null" v-model="scope" :options="scopes" aria-label="Scope" />
      <Button v-if="isFiltered" variant="ghost" @click="clear()">Clear</Button>
      <Button
        v-if="show === 'commands'"
        class="pause"
        :icon="Download"
        data-testid="export-commands"
        @click="exportCommands(commandQuery)"
      >
        Export
      </Button>
      <Button
        v-else
        class="pause"
        :icon="pausedAtMs === null ? Pause : Play"
        :aria-pressed="pausedAtMs !== null"
        @click="pausedAtMs = pausedAtMs === null ? (all[0]?.timeMs ?? 0) : null"
      >
        {{ pausedAtMs === null ? 'Pause' : arrived === 0 ? 'Resume' : `Resume (${arrived} new)` }}
      </Button>
    </template>

    <section v-if="running.length > 0 && !isFiltered" class="running" aria-label="In progress">
      <OperationCard v-for="operation in running" :key="operation.id" :operation="operation" />
    </section>
    <template v-if="showsTasks(filter)">
      <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
      <Banner v-for="reason in missing" :key="reason" tone="quiet">{{ reason }}</Banner>
    </template>
    <CommandList v-if="show === 'commands'" :query="commandQuery" />
    <template v-for="(entry, index) in shown.slice(0, limit)" :key="entry.key">
      <h2 v-if="beginsDay(entry, index)" class="day-heading">{{ dayOf(entry.timeMs) }}</h2>
      <TaskLine v-if="entry.kind === 'task'" :task="entry.task" />
      <EventLine v-else :event="entry.event" />
    </template>
    <template v-if="shown.length === 0 && show !== 'commands'">
      <Loading v-if="tasks === null && error === null" text="Loading the activity" />
      <EmptyState v-else-if="isFiltered" :icon="SearchX" title="No matching activity">
        Change or clear the filters to see more.
        <template #action><Button @click="clear()">Clear filters</Button></template>
      </EmptyState>
      <EmptyState v-else-if="missing.length + running.length === 0" :icon="Activity" title="No activity yet">
        Changes and their authors appear here, with the events that the nodes report.
      </EmptyState>
    </template>
    <template v-if="hasMore" #older>
      <Button variant="ghost" :busy="busy" @click="showMore()">Show older</Button>
    </template>
  </FilteredList>
</template>

<style scoped>
.text {
  flex: 1;
  min-width: 180px;
  max-width: 320px;
}

.pause {
  margin-left: auto;
}

.running {
  margin: var(--gap-2) 0 var(--gap-3);
  overflow: hidden;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-3);
  background: var(--surface-raised);
}
</style>
