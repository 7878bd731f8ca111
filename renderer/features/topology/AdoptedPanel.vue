<script setup lang="ts">
import { Check, Minus } from '@lucide/vue';
import { computed } from 'vue';
import type { AdoptedCluster, ClusterView } from '../../../electron/host/api.ts';
import Leftovers from './Leftovers.vue';

/** Lists the operations that the app supports on a cluster without our agent, and what removed nodes have left behind. */
const { cluster, adopted } = defineProps<{ cluster: ClusterView; adopted: AdoptedCluster }>();
const quiet = computed(() => cluster.reportedBy === null);
const hasLeftovers = computed(() => cluster.capabilities.procedures.leftovers.unavailable === undefined);
const procedures = computed(() =>
  Object.entries(cluster.capabilities.procedures)
    .map(([id, procedure]) => ({ id, ...procedure }))
    .filter(({ unavailable }) => unavailable?.isNeedless !== true)
    .sort((a, b) => Number(a.unavailable !== undefined) - Number(b.unavailable !== undefined)),
);
</script>

<template>
  <section class="stack-3 side-section" aria-labelledby="adopted-title" data-testid="adopted">
    <h2 id="adopted-title">Managed over SSH</h2>
    <Leftovers v-if="hasLeftovers && !quiet" :key="cluster.id" :cluster="cluster" />
    <details data-testid="procedures">
      <summary>Supported operations</summary>
      <p v-if="adopted.readOnly !== undefined" class="words">{{ adopted.readOnly }}</p>
      <ul v-else class="words">
        <li v-for="{ id, title, unavailable } in procedures" :key="id" :data-testid="`procedure-${id}`">
          <Check v-if="unavailable === undefined" class="icon good" aria-label="Available:" />
          <Minus v-else class="icon" aria-label="Unavailable:" />
          <div>
            {{ title }}
            <p v-if="unavailable !== undefined && !cluster.simulated" class="muted">{{ unavailable.reason }}</p>
            <code v-if="unavailable?.command !== undefined" class="mono breaks">{{ unavailable.command }}</code>
          </div>
        </li>
      </ul>
    </details>
  </section>
</template>

<style scoped>
.words {
  display: flex;
  flex-direction: column;
  gap: var(--gap-2);
  margin-top: var(--gap-2);
}

.words {
  font: var(--type-s);
}

.words li {
  display: flex;
  gap: var(--gap-2);
}

.icon {
  width: 14px;
  height: 14px;
  flex: none;
  margin-top: 2px;
}

.good {
  color: var(--accent);
}

summary {
  cursor: pointer;
  color: var(--text-muted);
}
</style>
