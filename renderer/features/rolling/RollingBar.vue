<script setup lang="ts">
import { computed } from 'vue';
import { stateWords } from '../../../agent/core/rolling/words.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { goTo, route } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Button from '../../shared/ui/Button.vue';

/** Tells of an open rolling update or reboot on every screen but the one that has its panel. */
const { cluster } = defineProps<{ cluster: ClusterView }>();

const fleet = useFleet();
const view = computed(() => (cluster.rolling?.run.outcome === null ? cluster.rolling : null));
const hasPanel = computed(() => route.value.screen === 'topology' && fleet.cluster?.id === cluster.id);
const done = computed(() => view.value?.run.nodes.filter(({ state }) => state !== 'waiting').length);
</script>

<template>
  <div v-if="cluster.rollingFault !== undefined" class="bar waits row-2" role="alert" data-testid="rolling-fault">
    <p class="fills breaks">
      <strong>The rolling update status of cluster {{ cluster.name }} is unknown.</strong> {{ cluster.rollingFault }}
    </p>
  </div>
  <div
    v-else-if="view !== null && !hasPanel"
    class="bar row-2"
    :class="{ waits: view.run.pause !== null || view.trouble !== null }"
    data-testid="rolling-bar"
  >
    <p class="fills truncate">
      <strong
        >Rolling {{ view.run.kind }} of {{ cluster.name }}: {{ done }} of {{ view.run.nodes.length }} done.</strong
      >
      {{ view.trouble ?? stateWords(view.run) }}
    </p>
    <Button size="s" @click="goTo({ screen: 'topology', rest: '', cluster: cluster.id })">Show progress</Button>
  </div>
</template>

<style scoped>
.bar {
  flex: none;
  min-height: 44px;
  padding: var(--gap-2) var(--gap-6);
  border-bottom: 1px solid var(--accent-line);
  background: var(--accent-soft);
}

.waits {
  border-color: var(--warn-line);
  background: var(--warn-soft);
}
</style>
