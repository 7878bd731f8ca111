<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import type { BrokenPair } from '../../shared/words/member-links.ts';
import { survivals } from './outcome.ts';

/** Says which failures the cluster tolerates. */
const { cluster, broken } = defineProps<{ cluster: ClusterView; broken: readonly BrokenPair[] }>();

const TONES = { yes: '', unknown: '', no: 'warn', 'quorum only': 'warn', 'down now': 'bad' };
const rows = computed(() => survivals(cluster, broken));
</script>

<template>
  <div v-if="rows.length > 0" class="small-text" data-testid="survives">
    <h3>Tolerates the failure of</h3>
    <dl>
      <div v-for="{ answer, note, text } in rows" :key="text" class="row">
        <dt>
          {{ text }}
          <span v-if="note" class="note muted breaks">{{ note }}</span>
        </dt>
        <dd :class="TONES[answer]">{{ answer }}</dd>
      </div>
    </dl>
  </div>
</template>

<style scoped>
h3 {
  color: var(--text-faint);
  font: var(--type-xs);
  font-weight: 600;
}

.row {
  display: flex;
  justify-content: space-between;
  gap: var(--gap-2);
  padding: var(--gap-1) 0;
}

.row + .row {
  border-top: 1px solid var(--line);
}

.note {
  display: block;
}

dd {
  flex: none;
}

.warn {
  color: var(--warn);
  font-weight: 600;
}

.bad {
  color: var(--bad);
  font-weight: 600;
}
</style>
