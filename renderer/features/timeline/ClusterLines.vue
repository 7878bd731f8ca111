<script setup lang="ts">
import { SearchX } from '@lucide/vue';
import { computed, ref, useTemplateRef, watch } from 'vue';
import type { ClusterView, EvidenceLine } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { route } from '../../shared/routing/route.ts';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import FilteredList from '../../shared/ui/FilteredList.vue';
import { dayOf, isSameDay, moment } from '../../shared/words/time.ts';
import LogFilters from './LogFilters.vue';
import LogLine from './LogLine.vue';
import NoAnswer from './NoAnswer.vue';
import { useLogAnswer } from './node-logs.ts';
import ReadingNotes from './ReadingNotes.vue';
import { setFilters, spanOf, SPANS } from '../../shared/routing/timeline-views.ts';

/** The raw lines of all nodes. The back end searches them, and the page holds only those that it shows. */
const { cluster } = defineProps<{ cluster: ClusterView }>();

const PAGE = 300;
const MOST = 1_500;

function timeIn(name: string): number | null {
  const timeMs = Date.parse(route.value.query[name] ?? '');
  return timeMs >= 0 && timeMs < 1e14 ? timeMs : null;
}
const fromMs = computed(() => timeIn('from'));
const untilMs = computed(() => timeIn('until'));
const filters = computed(() => JSON.stringify(route.value.query));
const most = ref(PAGE);
watch(filters, () => (most.value = PAGE));

const root = useTemplateRef<HTMLElement>('root');
const { answer, askNow, busy, error } = useLogAnswer({
  element: root,
  clusterId: () => cluster.id,
  key: () => `${filters.value} ${most.value}`,
  isLive: () => most.value === PAGE && (untilMs.value ?? Infinity) > Date.now(),
  ask: async () => {
    const { node = '', since, text = '' } = route.value.query;
    const sinceMs = fromMs.value ?? Date.now() - SPANS[spanOf(since)];
    const query = { sinceMs, untilMs: untilMs.value, nodes: node === '' ? [] : [node], text, most: most.value };
    const { lines, more, notes } = await backend.logLines(cluster.id, query);
    return { lines: lines.toReversed(), more, notes };
  },
});
const lines = computed(() => answer.value?.lines ?? []);
const isNewDay = ({ time }: EvidenceLine, index: number): boolean =>
  index === 0 || !isSameDay(Date.parse(time), Date.parse(lines.value[index - 1]?.time ?? time));
const period = computed(() => {
  if (untilMs.value === null && fromMs.value === null) return null;
  const until = moment(untilMs.value ?? Date.now());
  return fromMs.value === null ? `Up to ${until}` : `${moment(fromMs.value)} to ${until}`;
});

/** A long list begins anew at its oldest line. A flood within one millisecond must not hold it there. */
function showOlder(): void {
  if (most.value < MOST) return void (most.value += PAGE);
  const oldestMs = Date.parse(lines.value.at(-1)?.time ?? '');
  setFilters({ until: new Date(Math.min(oldestMs + 1, (untilMs.value ?? Infinity) - 1)).toISOString() }, false);
  root.value?.querySelector('[data-testid="log-lines"]')?.scrollTo({ top: 0 });
}
</script>

<template>
  <div ref="root" class="full-height">
    <FilteredList filter-label="Filter" data-testid="log-lines" :aria-busy="busy">
      <template #filters>
        <LogFilters :names="cluster.members.map(({ name }) => name)" :with-span="fromMs === null" />
        <span v-if="period !== null" class="row-2 muted">
          {{ period }}
          <Button variant="ghost" @click="setFilters({ from: '', until: '' }, false)">Show latest</Button>
        </span>
      </template>
      <NoAnswer v-if="answer === null" :error="error" @retry="askNow()" />
      <template v-else>
        <ReadingNotes :notes="answer.notes" :error="error" />
        <div v-if="lines.length > 0" role="table" aria-label="Log lines">
          <template v-for="(line, index) in lines" :key="index">
            <div v-if="isNewDay(line, index)" class="day-heading" role="row">
              <span role="cell">{{ dayOf(Date.parse(line.time)) }}</span>
            </div>
            <LogLine :line="line" />
          </template>
        </div>
        <div v-else class="nothing">
          <EmptyState :icon="SearchX" title="No matching lines">
            Every search word must appear in the line.
          </EmptyState>
        </div>
      </template>
      <template v-if="answer?.more" #older>
        <Button variant="ghost" :busy="busy" @click="showOlder()">Show older</Button>
      </template>
    </FilteredList>
  </div>
</template>

<style scoped>
.nothing {
  padding-top: var(--gap-12);
}
</style>
