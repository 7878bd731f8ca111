<script setup lang="ts">
import type { Side } from '../../../agent/core/conf/index.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import { count } from '../../shared/words/time.ts';
import type { Overtaken } from './edit-state.ts';

/** Says that the cluster's file has changed during the edit, names the conflicts, and offers the ways on. */
const { overtaken, version } = defineProps<{ overtaken: Overtaken; version: number | null }>();
const emit = defineEmits<{ merge: [winner: Side | null]; discard: [] }>();

const MOST_SHOWN = 4;
const shown = (lines: readonly string[]): string => lines.map((line) => line.trim()).join(' ') || 'not set';
</script>

<template>
  <Banner tone="warn" data-testid="conf-overtaken">
    <div class="stack-2">
      <p>
        The cluster’s file changed while you were editing it{{ version === null ? '' : ` (now version ${version})` }}.
        <template v-if="overtaken.conflicts.length > 0">
          Your edit conflicts with that change in {{ count(overtaken.conflicts.length, 'place') }}.
        </template>
        You can apply again after you merge or discard your edit.
      </p>
      <table v-if="overtaken.conflicts.length > 0" data-testid="conf-conflicts">
        <thead>
          <tr>
            <th scope="col">Where</th>
            <th scope="col">Your edit</th>
            <th scope="col">The cluster</th>
          </tr>
        </thead>
        <tbody>
          <tr v-for="({ line, ours, section, theirs }, at) in overtaken.conflicts.slice(0, MOST_SHOWN)" :key="at">
            <td>{{ section || `Line ${line}` }}</td>
            <td class="value">{{ shown(ours) }}</td>
            <td class="value">{{ shown(theirs) }}</td>
          </tr>
        </tbody>
      </table>
      <p v-if="overtaken.conflicts.length > MOST_SHOWN" class="muted">The Compare tab shows all conflicts.</p>
      <p v-if="overtaken.conflicts.length > 0 && overtaken.winners.length === 0">
        The two versions cannot be merged. Copy what you need, then discard your edit and make it again.
      </p>
      <div class="row-2 wraps">
        <Button v-if="overtaken.conflicts.length === 0" size="s" data-testid="conf-merge" @click="emit('merge', null)">
          Merge into my edit
        </Button>
        <Button
          v-for="side in overtaken.winners"
          :key="side"
          size="s"
          :data-testid="`conf-merge-${side}`"
          @click="emit('merge', side)"
        >
          {{ side === 'ours' ? 'Merge with my values' : 'Merge with the cluster’s values' }}
        </Button>
        <Button size="s" variant="ghost" @click="emit('discard')">Discard my edit</Button>
      </div>
    </div>
  </Banner>
</template>

<style scoped>
table {
  align-self: flex-start;
  border-collapse: collapse;
}

th,
td {
  padding: 1px var(--gap-6) 1px 0;
  text-align: left;
  vertical-align: baseline;
}

th {
  color: var(--text-muted);
  font: var(--type-s);
}

.value {
  font: var(--type-code);
}
</style>
