<script setup lang="ts">
import { X } from '@lucide/vue';
import { computed } from 'vue';
import { victimOf, type Drill } from '../../../agent/core/drill/drill.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import { momentWords } from '../../shared/words/time.ts';
import { closeDrill, isShown } from './drill-state.ts';
import DrillResult from './DrillResult.vue';

const { cluster, drill } = defineProps<{ cluster: ClusterView; drill: Drill }>();

const drawer = useDrawer();
const { busy, error, run } = useCall();
const home = computed(() =>
  cluster.members.find(({ name, state }) => name === victimOf(drill.request.fault) && state === 'member'),
);
const stop = () => run(() => backend.stopDrill(cluster.id));
const moveBack = () => run(async () => drawer.follow(await backend.moveBackAfterDrill(cluster.id, drill.id)));
</script>

<template>
  <section v-if="isShown(drill)" class="side-section stack-3" aria-labelledby="drill-title" data-testid="drill">
    <header class="row-2 spread">
      <div class="fills">
        <h2 id="drill-title" class="title-m breaks">Drill: {{ drill.plan.title }}</h2>
        <p class="muted small-text breaks">Started by {{ drill.author }} {{ momentWords(drill.startedMs) }}.</p>
      </div>
      <IconButton v-if="drill.outcome !== null" label="Close the result" :icon="X" @click="closeDrill(drill.id)" />
      <Button v-else size="s" variant="danger" :busy="busy" data-testid="drill-stop" @click="stop()">Stop</Button>
    </header>
    <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    <DrillResult :cluster-id="cluster.id" :drill="drill">
      <Button
        v-if="home !== undefined && drill.away.length > 0"
        size="s"
        variant="primary"
        :busy="busy"
        data-testid="drill-move-back"
        @click="moveBack()"
        >Move workloads back</Button
      >
    </DrillResult>
  </section>
</template>
