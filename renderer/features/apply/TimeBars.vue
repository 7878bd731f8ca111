<script setup lang="ts" generic="Row extends TimeRow">
import { computed } from 'vue';
import type { Span } from '../../../agent/core/conf/watchdogs/failure-timeline.ts';
import { listTicks, type TimeRow } from './time-axis.ts';

/** Rows on one time axis. The slot gives the values of a row in words. */
const { rows } = defineProps<{ rows: readonly Row[] }>();
defineSlots<{ default(shown: { row: Row }): unknown }>();

const ticks = computed(() =>
  listTicks(
    Math.max(
      ...rows.flatMap(({ atS, limitS, old, span }) => [atS ?? 0, limitS ?? 0, old?.latestS ?? 0, span?.latestS ?? 0]),
    ),
  ),
);
const percent = (seconds: number): string => `${((100 * seconds) / (ticks.value.at(-1) ?? 1)).toFixed(2)}%`;
const barOf = ({ earliestS, latestS }: Span) => ({ '--from': percent(earliestS), '--to': percent(latestS) });
</script>

<template>
  <div :style="{ '--interval': percent(ticks[1] ?? 1) }">
    <!-- The axis comes first, because a small window shows only the first rows. -->
    <div class="axis faint small-text" aria-hidden="true" data-testid="timeline-axis">
      <span v-for="tick in ticks" :key="tick" :style="{ left: percent(tick) }">{{ tick }} s</span>
    </div>
    <ol>
      <li v-for="row in rows" :key="row.id" :data-testid="`timeline-${row.id}`">
        <span class="row-2 spread">
          <span class="muted breaks">{{ row.title }}</span>
          <span class="values"><slot :row="row" /></span>
        </span>
        <span v-if="!row.isPlain" class="track" aria-hidden="true">
          <span v-if="row.old" class="bar old" :style="barOf(row.old)" />
          <span v-if="row.span" class="bar" :class="{ late: row.isLate }" :style="barOf(row.span)" />
          <span v-if="row.limitS" class="limit" :style="{ left: percent(row.limitS) }" data-testid="timeline-limit" />
          <span v-if="row.atS" class="measured" :style="{ left: percent(row.atS) }" />
        </span>
      </li>
    </ol>
  </div>
</template>

<style scoped>
li + li {
  margin-top: var(--gap-1);
}

.track {
  position: relative;
  display: block;
  height: 14px;
  border-right: 1px solid var(--line-strong);
  background: linear-gradient(90deg, var(--line-strong) 1px, transparent 0) 0 0 / var(--interval) 100%
    var(--surface-hover);
}

.bar {
  position: absolute;
  inset: 0 auto 0 min(var(--from), 100% - 5px);
  width: max(5px, var(--to) - var(--from));
  border-radius: 2px;
  background: var(--accent);
}

/* The old and the new range may overlap, so each gets a part of the height. */
.old {
  bottom: 8px;
  background: var(--line-control);
}

.old + .bar {
  top: 6px;
}

.late {
  background: var(--bad);
}

.limit {
  position: absolute;
  inset-block: -3px;
  border-left: 2px solid var(--text);
  translate: -1px;
}

.measured {
  position: absolute;
  top: 1px;
  width: 12px;
  height: 12px;
  border: 2px solid var(--surface);
  border-radius: var(--radius-full);
  background: var(--text);
  translate: -50%;
}

.axis {
  position: relative;
  height: 18px;
  margin-bottom: 2px;
  border-bottom: 1px solid var(--line);
  font-variant-numeric: tabular-nums;
  white-space: nowrap;
}

.axis span {
  position: absolute;
  translate: -50%;
}

.axis :first-child {
  translate: 0;
}

.axis :last-child {
  translate: -100%;
}

/* Seven labels overlap in a narrow panel. */
.axis :first-child:nth-last-child(7) ~ :nth-child(even) {
  opacity: 0;
}

.values {
  display: flex;
  align-items: center;
  gap: var(--gap-1);
  font-variant-numeric: tabular-nums;
  white-space: nowrap;
}
</style>
