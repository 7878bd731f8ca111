<script setup lang="ts">
import { useResizeObserver } from '@vueuse/core';
import { computed, ref, shallowRef, useTemplateRef, watchEffect } from 'vue';
import { useTheme } from '../../shared/stores/theme.ts';
import { minuteTime } from '../../shared/words/time.ts';
import type { Graph, Mark } from './graphs.ts';
import type { drawPlot } from './plot.ts';

/** One graph. Its heading tells the value under the pointer, or at the point that the arrow keys have chosen. */
const { graph, marks, pointMs, height, syncKey, inSight } = defineProps<{
  graph: Graph;
  marks: readonly Mark[];
  pointMs: number;
  height: number;
  syncKey: string;
  inSight: boolean;
}>();
const point = defineModel<number | null>('point', { required: true });

const theme = useTheme();
const element = useTemplateRef<HTMLElement>('element');
const width = ref(0);
useResizeObserver(element, ([entry]) => (width.value = Math.floor(entry?.contentRect.width ?? 0)));

const draw = shallowRef<typeof drawPlot | null>(null);
void import('./plot.ts').then((loaded) => (draw.value = loaded.drawPlot));
let plot: ReturnType<typeof drawPlot> | null = null;
const pointed = (at: number | null): void => void (point.value = at);

watchEffect(
  (onCleanup) => {
    if (!inSight || draw.value === null || element.value === null || width.value === 0) return;
    // The plot reads its colours once, so another theme needs a new plot.
    void theme.dark;
    plot = draw.value(element.value, { graph, marks, height, pointMs, syncKey, pointed, width: width.value });
    onCleanup(() => {
      plot?.destroy();
      plot = null;
    });
  },
  { flush: 'post' },
);

const last = computed(() => graph.timesMs.length - 1);
const words = computed(() => {
  const timeMs = graph.timesMs[point.value ?? -1];
  if (point.value === null || timeMs === undefined) return null;
  return `${minuteTime(timeMs - pointMs / 2)}: ${graph.wordsAt(point.value)}`;
});

function press(event: KeyboardEvent): void {
  const at = point.value ?? last.value + 1;
  const moves: Readonly<Record<string, number>> = {
    ArrowLeft: at - 1,
    ArrowRight: at + 1,
    PageDown: at - 12,
    PageUp: at + 12,
    Home: 0,
    End: last.value,
  };
  const next = moves[event.key];
  if (next === undefined) return;
  event.preventDefault();
  event.stopPropagation();
  const chosen = Math.max(0, Math.min(last.value, next));
  plot?.setCursor({ left: plot.valToPos(graph.timesMs[chosen] ?? 0, 'x'), top: 0 });
  point.value = chosen;
}

function leave(): void {
  plot?.setCursor({ left: -10, top: -10 });
  point.value = null;
}
</script>

<template>
  <div class="graph" :data-testid="`graph-${graph.id}`">
    <p class="row-2 spread small-text" aria-hidden="true">
      <span class="faint title">{{ graph.title }}</span>
      <span class="muted truncate">{{ words ?? graph.summary }}</span>
    </p>
    <div
      ref="element"
      class="plot"
      role="slider"
      tabindex="0"
      :aria-label="graph.description"
      aria-valuemin="0"
      :aria-valuemax="last"
      :aria-valuenow="point ?? last"
      :aria-valuetext="words ?? graph.wordsAt(last)"
      :style="{ height: `${height}px` }"
      @keydown="press"
      @blur="leave"
    ></div>
  </div>
</template>

<style scoped>
.graph {
  min-width: 0;
}

.title {
  flex: none;
}

.plot {
  overflow: hidden;
  border-radius: var(--radius-1);
}

.plot :deep(.u-cursor-x) {
  border-right: 1px solid var(--line-control);
}
</style>
