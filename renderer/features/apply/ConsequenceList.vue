<script setup lang="ts">
import { ArrowRight, CircleCheck, ShieldAlert, TriangleAlert } from '@lucide/vue';
import type { Consequence } from '../../../agent/core/conf/index.ts';

/** The consequences of a corosync.conf, as before → after. With a listener for `reveal`, a row leads to its line. */
const { rows, onReveal = null } = defineProps<{
  rows: readonly Consequence[];
  onReveal?: ((line: number) => void) | null;
}>();

const leadsTo = ({ line }: Consequence): number | null => (onReveal === null ? null : line);

function reveal(row: Consequence): void {
  if (row.line !== null) onReveal?.(row.line);
}
</script>

<template>
  <ul class="consequences" data-testid="consequences">
    <li v-for="row in rows" :key="row.topic" :data-testid="`consequence-${row.topic}`" :data-trend="row.trend">
      <component
        :is="leadsTo(row) === null ? 'div' : 'button'"
        class="consequence"
        :class="[row.trend, { fragile: row.isSinglePointOfFailure || row.isDegraded }]"
        :type="leadsTo(row) === null ? undefined : 'button'"
        :title="leadsTo(row) === null ? undefined : `Go to line ${row.line}`"
        @click="reveal(row)"
      >
        <span class="label">{{ row.title }}</span>
        <span class="values">
          <template v-if="row.before !== null && row.before !== row.after">
            <span class="before">{{ row.before }}</span>
            <ArrowRight :size="12" class="arrow" role="img" aria-label="becomes" />
          </template>
          <span class="after">
            <TriangleAlert v-if="row.trend === 'worse'" :size="13" role="img" aria-label="worse:" />
            <ShieldAlert
              v-else-if="row.isSinglePointOfFailure"
              :size="13"
              role="img"
              aria-label="single point of failure:"
            />
            <CircleCheck v-else-if="row.trend === 'better'" :size="13" role="img" aria-label="better:" />
            {{ row.after }}
          </span>
        </span>
        <span v-if="row.detail !== null" class="detail">{{ row.detail }}</span>
      </component>
    </li>
  </ul>
</template>

<style scoped>
.consequence {
  display: flex;
  flex-wrap: wrap;
  align-items: baseline;
  gap: 0 var(--gap-3);
  width: 100%;
  padding: 2px 0;
  border: 0;
  background: none;
  color: inherit;
  font: inherit;
  text-align: left;
}

button.consequence {
  cursor: pointer;
}

button.consequence:hover .label {
  color: var(--text);
  text-decoration: underline;
}

.label,
.before,
.arrow,
.detail {
  color: var(--text-muted);
}

.values {
  display: flex;
  flex-wrap: wrap;
  align-items: baseline;
  justify-content: flex-end;
  gap: 0 var(--gap-2);
  min-width: 0;
  margin-left: auto;
  overflow-wrap: anywhere;
}

.arrow {
  align-self: center;
}

.after {
  display: inline-flex;
  align-items: baseline;
  gap: var(--gap-1);
}

.after svg {
  align-self: center;
  flex: none;
}

.consequence:not(.same) .after {
  font-weight: 600;
}

.better .after {
  color: var(--good);
}

.worse .after,
.fragile .after {
  color: var(--warn);
}

.detail {
  flex-basis: 100%;
  font: var(--type-s);
  text-align: right;
}
</style>
