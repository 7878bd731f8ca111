<script setup lang="ts">
import { CircleAlert, CircleCheck, History, Info, RotateCw, TriangleAlert } from '@lucide/vue';
import { computed, ref } from 'vue';
import { verdictWords } from '../../agent/core/health/checkup/checkup.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import { captureOf } from '../routing/address.ts';
import { onAsked } from '../routing/route.ts';
import Button from '../ui/Button.vue';
import IconButton from '../ui/IconButton.vue';
import { clockTime } from '../words/time.ts';
import CheckupDialog from './CheckupDialog.vue';
import FindingList from './FindingList.vue';

/** The last check-up and its worst findings. The back end repeats it after each change of the cluster. */
const { cluster } = defineProps<{ cluster: ClusterView }>();

const MAX_SHOWN = 3;
const ICONS = { healthy: CircleCheck, incomplete: Info, warning: TriangleAlert, error: CircleAlert };
const isOpen = ref(false);
const checkup = computed(() => cluster.checkup.last);
onAsked(
  'check-up',
  () => (isOpen.value = true),
  () => checkup.value !== null,
);
/** The live view shows the other findings below, and the strip above the page has the first error. */
const added = computed(() =>
  (checkup.value?.news ?? []).filter(
    ({ message, severity }) => severity !== 'info' && !cluster.health.headline.includes(message),
  ),
);
const worst = computed(() =>
  added.value.slice(0, MAX_SHOWN).map((found) => ({ ...found, evidence: [], remedy: null })),
);
/** It counts only the findings of its own list. */
const summary = computed((): { verdict: keyof typeof ICONS; words: string } | null => {
  if (checkup.value === null) return null;
  const { verdict } = checkup.value;
  if (verdict === 'healthy' || verdict === 'incomplete') return { verdict, words: verdictWords(checkup.value) };
  if (added.value.length === 0) return { verdict: 'incomplete', words: 'No other findings' };
  const hasError = added.value.some(({ severity }) => severity === 'error');
  return { verdict: hasError ? 'error' : 'warning', words: verdictWords({ findings: added.value }) };
});
const pending = computed(() => {
  const { error, isRunning } = cluster.checkup;
  if (isRunning) return 'Checking the nodes…';
  return (
    error ?? (checkup.value === null ? 'No health check has run yet.' : 'The cluster has changed since this check.')
  );
});
/** The next snapshot tells of a failure. */
const again = (): void => void backend.checkUp(cluster.id).catch(() => undefined);
</script>

<template>
  <section class="stack-2 side-section" aria-labelledby="checkup-title" data-testid="checkup">
    <div class="row-1">
      <h2 id="checkup-title" class="fills">Health check</h2>
      <Button v-if="checkup !== null" size="s" variant="ghost" data-testid="checkup-open" @click="isOpen = true">
        Findings…
      </Button>
      <IconButton label="Check again" :icon="RotateCw" :disabled="cluster.checkup.isRunning" @click="again()" />
    </div>
    <p v-if="checkup === null || summary === null" class="muted breaks">{{ pending }}</p>
    <template v-else>
      <template v-if="cluster.checkup.isOld">
        <p class="row-2 muted" data-testid="checkup-old">
          <History class="icon-16 mark" aria-hidden="true" />
          <span class="fills">Outdated, from {{ clockTime(checkup.atMs) }}</span>
        </p>
        <p class="muted small-text breaks">{{ pending }}</p>
      </template>
      <template v-else>
        <p class="row-2" data-testid="checkup-verdict">
          <component :is="ICONS[summary.verdict]" class="icon-16 mark" :class="summary.verdict" aria-hidden="true" />
          <span class="fills">{{ summary.words }}</span>
          <span v-if="captureOf(cluster.id) === null" class="faint small-text">{{ clockTime(checkup.atMs) }}</span>
        </p>
        <p v-if="checkup.silent.length > 0" class="muted small-text">
          Only {{ checkup.examined.length }} of {{ cluster.members.length }} nodes could be checked.
        </p>
      </template>
      <FindingList :findings="worst" label="Most severe health check findings" :attributes="() => ({})" />
      <Button v-if="added.length > worst.length" size="s" variant="ghost" @click="isOpen = true">
        Show all {{ added.length }}
      </Button>
    </template>
    <CheckupDialog v-if="isOpen" :cluster="cluster" @close="isOpen = false" />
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
