<script setup lang="ts">
import { Download } from '@lucide/vue';
import { listed } from '../../../agent/core/conf/named-node.ts';
import type { Drill, DrillOutcome } from '../../../agent/core/drill/drill.ts';
import { describeOutages, OUTCOME_WORDS } from '../../../agent/core/drill/rows.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import { saveFile } from '../../shared/ui/save-file.ts';
import DrillTimes from './DrillTimes.vue';

/** The state or the outcome of a drill, with its times. The slot has further buttons. */
const { clusterId, drill } = defineProps<{ clusterId: string; drill: Drill }>();

const TONES: Readonly<Record<DrillOutcome['kind'], 'bad' | 'done' | 'quiet'>> = {
  passed: 'done',
  failed: 'bad',
  stopped: 'quiet',
};
const TYPES = { html: 'text/html', json: 'application/json' } as const;

const toasts = useToasts();
const save = (format: keyof typeof TYPES): Promise<boolean> =>
  toasts.attempt('Could not save the report', async () => {
    const text = await backend.drillReport(clusterId, drill.id, format);
    saveFile(`drill-${drill.cluster}-${drill.id}.${format}`, new Blob([text], { type: TYPES[format] }));
  });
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
      <slot />
      <template v-if="drill.outcome !== null">
        <Button size="s" :icon="Download" data-testid="drill-report" @click="save('html')">Save report</Button>
        <Button size="s" variant="ghost" @click="save('json')">Save as JSON</Button>
      </template>
    </div>
  </div>
</template>
