<script setup lang="ts">
import { computed } from 'vue';
import { ledgerOf } from '../../../agent/core/rolling/ledger.ts';
import { describeTrips, packageWords } from '../../../agent/core/rolling/result.ts';
import type { Run } from '../../../agent/core/rolling/run.ts';
import { stateWords } from '../../../agent/core/rolling/words.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import Banner from '../../shared/ui/Banner.vue';
import { count } from '../../shared/words/time.ts';
import MendGuest from './MendGuest.vue';
import MendLost from './MendLost.vue';
import RunNodes from './RunNodes.vue';

/** Tells how a run has ended, what it has done, and what is not as it was. */
const { cluster, run } = defineProps<{ cluster: ClusterView; run: Run }>();

/** More than these are folded, so that the result stays in sight. */
const OPEN_TRIPS = 6;

const ledger = computed(() => ledgerOf(run));
const trips = computed(() => describeTrips(ledger.value));
const updated = computed(() =>
  ledger.value.turns.flatMap(({ node, packages }) => (packages ? { node, packages } : [])),
);
const tone = computed(() => (run.notes.length > 0 ? 'warn' : run.outcome?.kind === 'done' ? 'done' : 'quiet'));
</script>

<template>
  <div class="stack-3">
    <RunNodes :cluster="cluster" :run="run" />
    <Banner :tone="tone" data-testid="run-end">
      <p>{{ stateWords(run) }}</p>
      <template v-if="run.notes.length > 0">
        <p class="heading"><strong>Differences from the state before the rolling update or reboot:</strong></p>
        <p v-for="note in run.notes" :key="note" class="line">{{ note }}</p>
      </template>
      <MendGuest v-for="{ home, vmid } in ledger.strays" :key="vmid" :cluster="cluster" :vmid="vmid" :home="home" />
      <MendLost :cluster="cluster" :run="run" />
    </Banner>
    <details v-for="{ node, packages } in updated" :key="node" class="small-text">
      <summary>{{ node }}: {{ count(packages.count, 'package') }} updated</summary>
      <p class="muted breaks">{{ packageWords(packages) }}</p>
    </details>
    <details v-if="trips.length > 0" class="small-text" :open="trips.length <= OPEN_TRIPS" data-testid="run-trips">
      <summary>Migrations and downtime</summary>
      <p v-for="trip in trips" :key="trip.key" class="line breaks">
        {{ trip.name }}: <span class="muted">{{ trip.words }}</span>
      </p>
    </details>
  </div>
</template>

<style scoped>
.heading {
  margin-top: var(--gap-2);
}

.line {
  margin-top: var(--gap-1);
}
</style>
