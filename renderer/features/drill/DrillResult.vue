<script setup lang="ts">
import { computed } from 'vue';
import { Download } from '@lucide/vue';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { victimOf, type Drill, type DrillOutcome } from '../../../agent/core/drill/drill.ts';
import { describeOutages, OUTCOME_WORDS } from '../../../agent/core/drill/rows.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import { saveFile } from '../../shared/ui/save-file.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import DrillTimes from './DrillTimes.vue';

/** The state or the outcome of a drill, with its times. */
const { cluster, drill } = defineProps<{ cluster: ClusterView; drill: Drill }>();

const TONES: Readonly<Record<DrillOutcome['kind'], 'bad' | 'done' | 'quiet'>> = {
  passed: 'done',
  failed: 'bad',
  stopped: 'quiet',
};
const TYPES = { html: 'text/html', json: 'application/json' } as const;

const toasts = useToasts();
const save = (format: keyof typeof TYPES): Promise<boolean> =>
  toasts.attempt('Could not save the report', async () => {
    const text = await backend.drillReport(cluster.id, drill.id, format);
    saveFile(`drill-${drill.cluster}-${drill.id}.${format}`, new Blob([text], { type: TYPES[format] }));
  });

/** Later drills may have moved the workloads of an older one again. */
const canMoveBack = computed(
  () =>
    drill.outcome !== null &&
    drill.id === cluster.drill?.last.id &&
    cluster.drill.last.away.length > 0 &&
    cluster.members.some(({ name, state }) => name === victimOf(drill.request.fault) && state === 'member'),
);
const drawer = useDrawer();
const moveBack = (): Promise<boolean> =>
  toasts.attempt('Could not move the workloads back', async () =>
    drawer.follow(await backend.moveBackAfterDrill(cluster.id, drill.id)),
  );
</script>

<template>
  <div class="stack-3">
    <Banner v-if="drill.outcome !== null" :tone="TONES[drill.outcome.kind]" data-testid="drill-outcome">
      <p class="breaks">
        <strong>{{ OUTCOME_WORDS[drill.outcome.kind] }}.</strong> {{ drill.outcome.reasons.join(' ') }}
      </p>
      <p v-if="drill.outcome.wayOut !== null" class="breaks">{{ drill.outcome.wayOut }}</p>
      <p v-if="drill.uncleaned.length > 0" class="breaks">
        {{ listed(drill.uncleaned) }} did not confirm the removal of the block. It ends by itself
        {{ drill.plan.blockS }} s after the start.
      </p>
    </Banner>
    <Banner v-else tone="accent" data-testid="drill-state">{{ drill.waitsFor }}</Banner>
    <DrillTimes :drill="drill" />
    <p v-if="drill.request.watch !== null" class="small-text breaks">{{ describeOutages(drill) }}</p>
    <div class="row-2 wraps">
      <GuardedButton
        v-if="canMoveBack"
        size="s"
        variant="primary"
        :why="whyNotNow('move-back', cluster.id)"
        data-testid="drill-move-back"
        @click="moveBack()"
        >Move workloads back</GuardedButton
      >
      <template v-if="drill.outcome !== null">
        <Button size="s" :icon="Download" data-testid="drill-report" @click="save('html')">Save report</Button>
        <Button size="s" variant="ghost" @click="save('json')">Save as JSON</Button>
      </template>
    </div>
  </div>
</template>
