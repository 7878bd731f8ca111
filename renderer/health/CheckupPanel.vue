<script setup lang="ts">
import { CircleAlert, CircleCheck, Info, RotateCw, TriangleAlert } from '@lucide/vue';
import { computed, ref, watch } from 'vue';
import { verdictWords } from '../../agent/health/checkup/checkup.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import { useFleet } from '../stores/fleet.ts';
import Button from '../ui/Button.vue';
import IconButton from '../ui/IconButton.vue';
import { clockTime } from '../words/time.ts';
import CheckupDialog from './CheckupDialog.vue';
import { reportingIn, stateOf, useCheckups } from './checkups.ts';
import FindingList from './FindingList.vue';

/** The verdict of the check-up, and its worst findings. It runs by itself for a cluster that is new here, and for each new member. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const fleet = useFleet();
const checkups = useCheckups();

const MAX_SHOWN = 3;
const ICONS = { healthy: CircleCheck, incomplete: Info, warning: TriangleAlert, error: CircleAlert };
const isOpen = ref(false);
const state = computed(() => checkups.of(cluster.id));
const checkup = computed(() => state.value?.checkup ?? null);
const isRunning = computed(() => state.value?.isRunning === true);
const isOutdated = computed(() => !isRunning.value && state.value?.about !== stateOf(cluster));
/** The live view shows the other findings below. */
const worst = computed(() =>
  (checkup.value?.news ?? [])
    .filter(({ severity }) => severity !== 'info')
    .slice(0, MAX_SHOWN)
    .map((found) => ({ ...found, evidence: [], remedy: null })),
);

/** In the middle of a change the nodes differ on purpose. */
const isDue = computed(
  () =>
    !isRunning.value &&
    reportingIn(cluster) > (state.value?.reporting ?? 0) &&
    cluster.facts.underWay.length === 0 &&
    !fleet.operations.some((one) => one.state === 'running'),
);
watch([isDue, () => cluster.id], ([due]) => due && void checkups.run(cluster), { immediate: true });
</script>

<template>
  <section class="stack-2 side-section" aria-labelledby="checkup-title" data-testid="checkup">
    <div class="row-1">
      <h2 id="checkup-title" class="fills">Check-up</h2>
      <Button v-if="checkup !== null" size="s" variant="ghost" data-testid="checkup-open" @click="isOpen = true">
        Findings…
      </Button>
      <IconButton label="Check again" :icon="RotateCw" :disabled="isRunning" @click="checkups.run(cluster)" />
    </div>
    <p v-if="isRunning" class="muted">Examining the nodes…</p>
    <p v-else-if="checkup === null" class="muted breaks">{{ state?.error ?? 'The nodes were not examined yet.' }}</p>
    <p v-else-if="isOutdated" class="muted">The cluster has changed since {{ clockTime(checkup.atMs) }}.</p>
    <template v-else>
      <p class="row-2" data-testid="checkup-verdict">
        <component :is="ICONS[checkup.verdict]" class="icon-16 mark" :class="checkup.verdict" aria-hidden="true" />
        <span class="fills">{{ verdictWords(checkup) }}</span>
        <span class="faint small-text">{{ clockTime(checkup.atMs) }}</span>
      </p>
      <p v-if="checkup.silent.length > 0" class="muted small-text">
        Only {{ checkup.examined.length }} of {{ cluster.members.length }} nodes could be examined.
      </p>
      <FindingList :findings="worst" label="The worst findings of the check-up" :attributes="() => ({})" />
    </template>
    <CheckupDialog
      v-if="isOpen && checkup !== null"
      :cluster="cluster"
      :checkup="checkup"
      :is-running="isRunning"
      @again="checkups.run(cluster)"
      @close="isOpen = false"
    />
  </section>
</template>

<style scoped>
.mark {
  flex: none;
  color: var(--quiet);
}

.healthy {
  color: var(--good);
}

.warning {
  color: var(--warn);
}

.error {
  color: var(--bad);
}
</style>
