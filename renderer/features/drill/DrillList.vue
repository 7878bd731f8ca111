<script setup lang="ts">
import { FlaskConical } from '@lucide/vue';
import { shallowRef, watch } from 'vue';
import type { Drill } from '../../../agent/core/drill/drill.ts';
import { OUTCOME_WORDS } from '../../../agent/core/drill/rows.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import Badge from '../../shared/ui/Badge.vue';
import Banner from '../../shared/ui/Banner.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import { shortDate } from '../../shared/words/time.ts';
import DrillResult from './DrillResult.vue';

/** All drills of a cluster, the newest first. */
const { cluster } = defineProps<{ cluster: ClusterView }>();

const TONES = { passed: 'good', failed: 'bad', stopped: 'quiet' } as const;

const drills = shallowRef<readonly Drill[] | null>(null);
const { error, runLatest } = useCall();
watch(
  () => [cluster.id, cluster.drill?.last.id, cluster.drill?.last.waitsFor].join(),
  () => runLatest(async () => void (drills.value = cluster.drill ? await backend.drills(cluster.id) : [])),
  { immediate: true },
);
</script>

<template>
  <div class="drills" data-testid="drills">
    <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    <EmptyState v-else-if="drills?.length === 0" :icon="FlaskConical" title="No drills">
      A failure drill tests the failover for real. Its report stays here.
    </EmptyState>
    <details v-for="(drill, index) in drills" :key="drill.id" :open="index === 0">
      <summary>
        <span class="muted">{{ shortDate(drill.startedMs) }}</span>
        <strong>{{ drill.plan.title }}</strong>
        <Badge :tone="drill.outcome === null ? 'accent' : TONES[drill.outcome.kind]">{{
          drill.outcome === null ? 'Running' : OUTCOME_WORDS[drill.outcome.kind]
        }}</Badge>
      </summary>
      <DrillResult class="result" :cluster="cluster" :drill="drill" />
    </details>
  </div>
</template>

<style scoped>
.drills {
  height: 100%;
  padding: var(--gap-2) var(--gap-6);
  overflow-y: auto;
}

details + details {
  border-top: 1px solid var(--line);
}

summary {
  padding: var(--gap-3) 0;
  cursor: pointer;
}

summary > * {
  margin-left: var(--gap-2);
}

.result {
  max-width: 640px;
  padding-bottom: var(--gap-4);
}
</style>
