<script setup lang="ts">
import { computed, ref, shallowRef, useId, useTemplateRef, watch } from 'vue';
import { messageOf } from '../../../agent/core/result.ts';
import type { LinkHistory } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { asError } from '../../shared/connection/call.ts';
import { low, useInSight } from '../../shared/design/environment.ts';
import { clockTime } from '../../shared/words/time.ts';
import { finestSpanOf, fromFirstValue, graphsOf, SPANS, type Mark, type Span } from './graphs.ts';
import { useIncidentMarks } from './incident-marks.ts';
import TimeGraph from './TimeGraph.vue';

/** Round trip, loss, retransmits and load over time. Null stands for all nodes, or all links. It asks and draws only while it is in sight. */
const {
  clusterId,
  node = null,
  peer = null,
  link = null,
  span = 'day',
  wide = false,
  shows = 'links',
} = defineProps<{
  clusterId: string;
  node?: number | null;
  peer?: number | null;
  link?: number | null;
  /** The longest time that is shown. The graphs begin with the first value in it. */
  span?: Span;
  /** The graphs stand beside each other. */
  wide?: boolean;
  /** Only one node has a load. */
  shows?: 'links' | 'load' | 'both';
}>();

const ASK_EVERY_MS = 30_000;
/** An empty graph is asked for more often, because its first point is near. */
const ASK_EMPTY_MS = 10_000;

const inSight = useInSight(useTemplateRef<HTMLElement>('element'));
const syncKey = useId();
const history = shallowRef<LinkHistory | null>(null);
const failure = ref<string | null>(null);
const point = ref<number | null>(null);

const graphs = computed(() => (history.value === null ? [] : graphsOf(history.value, shows !== 'load')));
const isEmpty = computed(() => graphs.value.every(({ line }) => line.every((value) => value === null)));

const marks = useIncidentMarks(() => (inSight.value && !isEmpty.value ? clusterId : null));

async function read(): Promise<LinkHistory> {
  const over = async (one: Span): Promise<LinkHistory> => {
    const { load, ...links } = await backend.linkHistory(clusterId, { node, peer, link, ...SPANS[one] });
    return shows === 'links' || load === undefined ? links : { ...links, load };
  };
  const whole = await over(span);
  const finest = finestSpanOf(whole) ?? span;
  return fromFirstValue(finest === span ? whole : await over(finest));
}

const subject = computed(() => JSON.stringify([clusterId, node, peer, link, span, shows]));
watch(subject, () => (history.value = null));
watch([inSight, subject], (_now, _before, onCleanup) => {
  if (!inSight.value) return;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isOver = false;
  const ask = async (): Promise<void> => {
    const answer = await read().catch(asError);
    if (isOver) return;
    failure.value = answer instanceof Error ? messageOf(answer) : null;
    if (!(answer instanceof Error)) history.value = answer;
    timer = setTimeout(ask, isEmpty.value ? ASK_EMPTY_MS : ASK_EVERY_MS);
  };
  void ask();
  onCleanup(() => {
    isOver = true;
    clearTimeout(timer);
  });
});

/** The marks that touch the points from `first` to `last`. */
function marksIn(first: number, last: number): Mark[] {
  if (history.value === null) return [];
  const { endMs, pointMs, series } = history.value;
  const timeOf = (at: number): number => endMs - (series.loss.length - at) * pointMs;
  return (marks.value ?? []).filter((mark) => mark.endMs >= timeOf(first) && mark.beginMs < timeOf(last + 1));
}
const shownMarks = computed(() => marksIn(0, (history.value?.series.loss.length ?? 0) - 1));
/** A point is about a pixel wide, so the pointer finds a mark from its neighbours too. */
const pointedMark = computed(() => (point.value === null ? undefined : marksIn(point.value - 2, point.value + 2)[0]));

const note = computed(() => {
  if (failure.value !== null || history.value === null) return failure.value ?? '';
  const { isFromPeers, isOfApp, load, silent } = history.value;
  const notes = [
    isEmpty.value && 'No data for this time range.',
    isFromPeers &&
      `This node is not responding. Showing ${shows === 'links' ? 'the links' : 'its links'} as measured by the other nodes.`,
    silent.length > 0 &&
      `No data from ${silent.length > 3 ? `${silent.slice(0, 3).join(', ')}, …` : silent.join(', ')} (not responding).`,
    isOfApp && 'Data is recorded only while the app is open.',
    !isOfApp && load?.isOfApp === true && 'Load is recorded only while the app is open.',
    shows !== 'links' && load === undefined && !isEmpty.value && 'No load data is available.',
    marks.value === null && 'Incidents are not marked: the logs could not be read.',
  ];
  return notes.filter((one) => one !== false).join(' ');
});

const incidentsWords = (amount: number): string => (amount === 1 ? '1 incident' : `${amount} incidents`);
</script>

<template>
  <div ref="element" class="stack-1 graphs" data-testid="link-graphs">
    <div v-if="history !== null && !isEmpty" :class="[wide ? 'beside' : 'stack-2', { five: graphs.length === 5 }]">
      <TimeGraph
        v-for="graph in graphs"
        :key="graph.id"
        v-model:point="point"
        :graph="graph"
        :marks="shownMarks"
        :point-ms="history.pointMs"
        :height="wide && !low && graphs.length < 5 ? 154 : 108"
        :sync-key="syncKey"
        :in-sight="inSight"
      />
    </div>
    <p v-if="shownMarks.length > 0 && !isEmpty" class="small-text muted" aria-live="polite" data-testid="graph-marks">
      <span class="swatch"></span>
      {{ pointedMark ? `${clockTime(pointedMark.beginMs)}: ${pointedMark.text}` : incidentsWords(shownMarks.length) }}
    </p>
    <p v-if="note !== ''" class="small-text faint">{{ note }}</p>
  </div>
</template>

<style scoped>
.graphs {
  min-height: 16px;
}

.beside {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(220px, 1fr));
  gap: var(--gap-2) var(--gap-6);
}

/* The two graphs of the load stand above the three of the links. */
@media (min-width: 1000px) {
  .beside.five {
    grid-template-columns: repeat(6, 1fr);
  }

  .five > * {
    grid-column: span 2;
  }

  .five > :nth-child(-n + 2) {
    grid-column: span 3;
  }
}

/* At the right edge a value would seem to belong to the next graph. */
.beside :deep(.spread) {
  justify-content: flex-start;
}

.swatch {
  display: inline-block;
  width: 12px;
  height: 4px;
  margin-right: 2px;
  background: var(--warn);
  vertical-align: middle;
}
</style>
