<script setup lang="ts">
import { computed } from 'vue';
import type { NetworkCell, NetworkTest } from '../../../electron/host/api.ts';
import { cellKey, cellLines, cellTones, type CellTone, knownLoss, worstFirst } from './cell-words.ts';
import Name from '../../shared/ui/Name.vue';

const { test, link } = defineProps<{ test: NetworkTest; link: number }>();
/** The key of the chosen cell. */
const chosen = defineModel<string | null>({ required: true });

/** With more hosts a cell only shows its colour. */
const MAX_WITH_WORDS = 12;

const isCompact = computed(() => test.hosts.length > MAX_WITH_WORDS);
const hosts = computed(() => (isCompact.value ? worstFirst(test) : test.hosts));
const rows = computed(() => {
  const tones = cellTones(test.findings);
  const cells = new Map(test.cells.map((cell) => [cellKey(cell), cell]));
  const toneOf = (cell: NetworkCell): CellTone =>
    tones.get(cellKey(cell)) ?? (knownLoss(cell) === null ? 'unknown' : 'good');
  return hosts.value.map((from) => ({
    from,
    cells: hosts.value.map((to) => {
      const key = cellKey({ from: from.id, to: to.id, link });
      const cell = cells.get(key);
      return { to, key, shown: cell === undefined ? null : { tone: toneOf(cell), lines: cellLines(cell) } };
    }),
  }));
});
</script>

<template>
  <table class="matrix" :class="{ compact: isCompact }" data-testid="network-matrix">
    <caption class="caption">
      Rows are senders, columns are receivers{{
        isCompact
          ? '. Select a cell for details.'
          : '. Cells show the median round trip, 99th percentile and packet loss. Select a cell for details.'
      }}
    </caption>
    <thead>
      <tr>
        <td></td>
        <th v-for="to in hosts" :key="to.id" scope="col" class="column">
          <Name class="name" :text="to.name" />
        </th>
      </tr>
    </thead>
    <tbody>
      <tr v-for="{ from, cells } in rows" :key="from.id">
        <th scope="row" class="row"><Name :text="from.name" /></th>
        <td v-for="{ to, key, shown } in cells" :key="to.id" class="place">
          <button
            v-if="shown !== null"
            type="button"
            class="cell"
            :class="shown.tone"
            :aria-pressed="chosen === key"
            :aria-label="`${from.name} to ${to.name}: ${shown.lines.join(', ')}`"
            :data-testid="`cell-${from.name}-${to.name}`"
            :data-tone="shown.tone"
            @click="chosen = key"
          >
            <template v-if="!isCompact">
              <span class="median">{{ shown.lines[0] }}</span>
              <span class="rest">{{ shown.lines[1] }}</span>
            </template>
          </button>
          <span v-else class="cell self"></span>
        </td>
      </tr>
    </tbody>
  </table>
</template>

<style scoped>
.matrix {
  border-collapse: separate;
  border-spacing: 2px;
}

.caption {
  padding-top: var(--gap-3);
  color: var(--text-faint);
  font: var(--type-s);
  text-align: left;
  caption-side: bottom;
}

.column,
.row {
  color: var(--text-muted);
  font: var(--type-s);
  font-weight: 500;
}

.column {
  height: 28px;
}

.name {
  display: block;
  max-width: 112px;
}

.row {
  max-width: 140px;
  padding-right: var(--gap-3);
  text-align: right;
}

.place {
  padding: 0;
}

.cell {
  display: flex;
  flex-direction: column;
  align-items: center;
  justify-content: center;
  width: 112px;
  height: 48px;
  padding: 0;
  border: 1px solid var(--line);
  border-radius: var(--radius-1);
  background: var(--surface);
  cursor: pointer;
  transition: background var(--quick) var(--ease);
}

.cell:hover {
  background: var(--surface-hover);
}

.self {
  border-color: transparent;
  background: var(--ground-sunken);
  cursor: default;
}

.self:hover {
  background: var(--ground-sunken);
}

.median {
  font-weight: 500;
}

.rest {
  color: var(--text-muted);
  font: var(--type-xs);
}

.warn {
  border-color: var(--warn-line);
  background: var(--warn-soft);
}

.bad {
  border-color: var(--bad-line);
  background: var(--bad-soft);
}

.bad .median {
  color: var(--bad);
}

.unknown {
  border-style: dashed;
  background: transparent;
}

.unknown .median {
  color: var(--text-faint);
}

.cell[aria-pressed='true'] {
  outline: 2px solid var(--accent);
  outline-offset: -1px;
}

.compact .cell {
  width: 20px;
  height: 20px;
}

.compact .good {
  border-color: var(--good-line);
  background: var(--good-soft);
}

.compact .warn {
  background: var(--warn-line);
}

.compact .bad {
  border-color: var(--bad-fill);
  background: var(--bad-fill);
}

.compact .column {
  height: 88px;
  vertical-align: bottom;
}

.compact .name {
  max-width: 20px;
  max-height: 84px;
  writing-mode: vertical-rl;
  transform: rotate(180deg);
}
</style>
