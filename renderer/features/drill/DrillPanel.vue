<script setup lang="ts">
import type { Drill } from '../../../agent/core/drill/drill.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import { momentWords } from '../../shared/words/time.ts';
import DrillResult from './DrillResult.vue';

/** Shows a drill while it runs. Its result is in the bar below the page. */
const { cluster, drill } = defineProps<{ cluster: ClusterView; drill: Drill }>();

const { busy, error, run } = useCall();
const stop = () => run(() => backend.stopDrill(cluster.id));
</script>

<template>
  <section class="side-section stack-3" aria-labelledby="drill-title" data-testid="drill">
    <header class="row-2 spread">
      <div class="fills">
        <h2 id="drill-title" class="title-m breaks">Drill: {{ drill.plan.title }}</h2>
        <p class="muted small-text breaks">Started by {{ drill.author }} {{ momentWords(drill.startedMs) }}.</p>
      </div>
      <Button size="s" variant="danger" :busy="busy" data-testid="drill-stop" @click="stop()">Stop</Button>
    </header>
    <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    <DrillResult :cluster="cluster" :drill="drill" />
  </section>
</template>
