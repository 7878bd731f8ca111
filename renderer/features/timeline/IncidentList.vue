<script setup lang="ts">
import { CircleCheck, CircleQuestionMark, SearchX } from '@lucide/vue';
import { computed, nextTick, ref, useTemplateRef, watch } from 'vue';
import { matchesSearch } from '../../../agent/core/search-text.ts';
import type { ClusterView, Explanation, Incident } from '../../../electron/host/api.ts';
import { route } from '../../shared/routing/route.ts';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import FilteredList from '../../shared/ui/FilteredList.vue';
import { count, dayOf, isSameDay } from '../../shared/words/time.ts';
import IncidentItem from './IncidentItem.vue';
import LineGroup from './LineGroup.vue';
import LogFilters from './LogFilters.vue';
import PastRing from './PastRing.vue';
import ReadingNotes from './ReadingNotes.vue';
import { setFilters } from '../../shared/routing/timeline-views.ts';
import { incidentOf } from './node-logs.ts';

/** The incidents of a cluster or of saved logs, the newest first, and the ring of the chosen one. */
const { busy, cluster, explanation } = defineProps<{
  /** While it is null, the slot stands in its place. */
  explanation: Explanation | null;
  /** Null for saved logs. */
  cluster: ClusterView | null;
  error: string | null;
  busy: boolean;
}>();
defineSlots<{ default(): unknown }>();

const PAGE = 50;
const names = computed(() => (explanation?.nodes ?? cluster?.members ?? []).map(({ name }) => name));
const all = computed(() => explanation?.incidents.toReversed() ?? []);
const chosenId = computed(() => route.value.query['incident'] ?? '');
const chosen = computed(() => incidentOf(all.value, chosenId.value));

const matching = computed(() => {
  const { node = '', text = '' } = route.value.query;
  return all.value.filter(({ causes, nodes, summary }) => {
    const whole = `${summary} ${causes.join(' ')} ${nodes.join(' ')}`;
    return (node === '' || nodes.includes(node)) && matchesSearch(whole, text);
  });
});
const limit = ref(PAGE);
const shown = computed(() => {
  const page = matching.value.slice(0, limit.value);
  // The chosen one may be the thousandth.
  const isBeyond = chosen.value !== null && matching.value.indexOf(chosen.value) >= limit.value;
  return [...page, ...(isBeyond && chosen.value !== null ? [chosen.value] : [])];
});
const isNewDay = ({ begin }: Incident, index: number): boolean =>
  index === 0 || !isSameDay(Date.parse(begin), Date.parse(shown.value[index - 1]?.begin ?? begin));

const read = computed(() => explanation?.nodes.filter(({ lines }) => lines !== null) ?? []);
const notes = computed(() => [
  ...(explanation?.notes ?? []),
  ...(chosenId.value !== '' && chosen.value === null && !busy
    ? ['The incident in this link was not found in the available logs.']
    : []),
]);
const isWhole = computed(() => read.value.length === names.value.length);
const restsOn = computed(
  () =>
    `No node or link failures were found in ${count(
      read.value.reduce((sum, { lines }) => sum + (lines ?? 0), 0),
      'line',
    )} of ${count(read.value.length, 'node')}.`,
);

const root = useTemplateRef<HTMLElement>('root');
watch(
  () => chosen.value?.id,
  async () => {
    await nextTick();
    const list = root.value?.querySelector('[data-testid="incidents"]');
    // In a narrow window the ring scrolls into sight instead.
    if (list && list.scrollHeight > list.clientHeight)
      list.querySelector('.chosen')?.scrollIntoView({ block: 'nearest' });
  },
  { immediate: true },
);
const choose = (incident: Incident): void =>
  setFilters({ incident: incident === chosen.value ? '' : incident.id, ring: '' }, false);
</script>

<template>
  <div ref="root" class="split">
    <div class="fills">
      <FilteredList filter-label="Filter" data-testid="incidents" :aria-busy="busy">
        <template #filters><LogFilters :names="names" :with-span="cluster !== null" /></template>
        <slot v-if="explanation === null" />
        <div v-else class="answer" :class="{ busy }">
          <ReadingNotes :notes="notes" :error="error" />
          <template v-for="(incident, index) in shown" :key="incident.id">
            <h2 v-if="isNewDay(incident, index)" class="day-heading">{{ dayOf(Date.parse(incident.begin)) }}</h2>
            <IncidentItem
              :incident="incident"
              :chosen="incident === chosen"
              :cluster-id="cluster?.id ?? null"
              @choose="choose(incident)"
            />
          </template>
          <div v-if="shown.length === 0" class="nothing">
            <EmptyState v-if="all.length > 0" :icon="SearchX" title="No matching incidents">
              Change or clear the filter to see more.
              <template #action>
                <Button @click="setFilters({ text: '', node: '' })">Clear filter</Button>
              </template>
            </EmptyState>
            <EmptyState v-else-if="read.length === 0" :icon="CircleQuestionMark" title="No logs could be read">
              No information about this period is available until a node responds.
            </EmptyState>
            <template v-else-if="explanation.unusual.length > 0">
              <EmptyState :icon="CircleQuestionMark" title="No known incidents found">
                The logs contain unusual or high-severity messages, which may be harmless.
              </EmptyState>
              <LineGroup
                v-for="[day, lines] in Map.groupBy(explanation.unusual, ({ time }) => dayOf(Date.parse(time)))"
                :key="day"
                :title="`${day}: unrecognized unusual lines`"
                :lines="lines"
                :cluster-id="cluster?.id ?? null"
              />
            </template>
            <EmptyState
              v-else
              :icon="CircleCheck"
              :title="isWhole ? 'No incidents' : 'No incidents in the available logs'"
            >
              {{ restsOn }}
            </EmptyState>
          </div>
        </div>
        <template v-if="matching.length > limit" #older>
          <Button variant="ghost" @click="limit += PAGE">Show older</Button>
        </template>
      </FilteredList>
    </div>
    <PastRing v-if="chosen !== null" class="ring" :incident="chosen" :names="names" :cluster="cluster" />
  </div>
</template>

<style scoped>
.split {
  display: flex;
  height: 100%;
}

.ring {
  flex: none;
  width: min(556px, 48%);
  overflow-y: auto;
  border-left: 1px solid var(--line);
  background: var(--surface);
}

.answer {
  transition: opacity var(--quick) var(--ease);
}

.busy {
  opacity: 0.6;
}

.nothing {
  padding-top: var(--gap-12);
}

@media (max-width: 900px) {
  .split {
    flex-direction: column-reverse;
    height: auto;
  }

  .ring {
    width: auto;
    border-bottom: 1px solid var(--line);
    border-left: 0;
  }
}
</style>
