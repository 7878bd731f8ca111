<script setup lang="ts">
import { ClipboardList, SearchX } from '@lucide/vue';
import { computed, ref, watch } from 'vue';
import { goTo, route } from '../routing/route.ts';
import { useFleet } from '../stores/fleet.ts';
import { isView } from '../routing/timeline-views.ts';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import EmptyState from '../ui/EmptyState.vue';
import FilteredList from '../ui/FilteredList.vue';
import Loading from '../ui/Loading.vue';
import SelectInput from '../ui/SelectInput.vue';
import TextInput from '../ui/TextInput.vue';
import { isSameDay } from '../words/time.ts';
import TaskLine from './TaskLine.vue';
import { useTasks } from './tasks.ts';

/** The address has what is searched for: `#/timeline/log?text=pve3`. */
const text = ref('');
watch(
  () => route.value.query['text'] ?? '',
  (wanted) => {
    if (isView('log')) text.value = wanted;
  },
  { immediate: true },
);
watch(text, (wanted) => goTo({ screen: 'timeline', rest: 'log', query: wanted === '' ? {} : { text: wanted } }, true));

const fleet = useFleet();
const scope = ref<'cluster' | 'all'>('cluster');
const scopes = computed(() => [
  { value: 'cluster' as const, text: fleet.cluster?.name ?? '' },
  { value: 'all' as const, text: 'All clusters and hosts' },
]);
const { busy, error, hasOlder, missing, showOlder, tasks } = useTasks(
  () => text.value.trim(),
  () => (scope.value === 'all' ? null : (fleet.cluster?.id ?? null)),
);
</script>

<template>
  <FilteredList filter-label="User, node, address or task" data-testid="log">
    <template #filters>
      <TextInput
        v-model="text"
        class="text"
        type="search"
        placeholder="User, node, address or task"
        aria-label="User, node, address or task"
        data-testid="log-search"
      />
      <SelectInput
        v-if="fleet.cluster !== null"
        v-model="scope"
        class="scope"
        :options="scopes"
        aria-label="Task log scope"
        data-testid="log-scope"
      />
      <Button v-if="text !== ''" variant="ghost" @click="text = ''">Clear</Button>
    </template>
    <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    <Banner v-for="reason in missing" :key="reason" tone="quiet">{{ reason }}</Banner>
    <Loading v-if="tasks === null && error === null" text="Loading the task log" />
    <template v-else-if="tasks !== null && tasks.length > 0">
      <TaskLine
        v-for="(task, index) in tasks"
        :key="task.id"
        :task="task"
        :same-day="isSameDay(tasks[index - 1]?.startedMs ?? Date.now(), task.startedMs)"
      />
    </template>
    <EmptyState v-else-if="tasks !== null && text !== ''" :icon="SearchX" title="No matching tasks">
      Every search word must appear in the task, user, source address, node or result.
      <template #action><Button @click="text = ''">Clear</Button></template>
    </EmptyState>
    <EmptyState v-else-if="tasks !== null && missing.length === 0" :icon="ClipboardList" title="No tasks yet">
      Every change is listed here, including changes made on the command line.
    </EmptyState>
    <template v-if="hasOlder && tasks !== null && tasks.length > 0" #older>
      <Button variant="ghost" :busy="busy" @click="showOlder()">Show older</Button>
    </template>
  </FilteredList>
</template>

<style scoped>
.scope {
  max-width: 240px;
}

.text {
  flex: 1;
  min-width: 180px;
  max-width: 480px;
}
</style>
