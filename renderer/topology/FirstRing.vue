<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../electron/host/api.ts';
import { nodeFacts } from '../ring/node-facts.ts';
import Loading from '../ui/Loading.vue';
import RingStage from './RingStage.vue';

/** The ring of a demo that is starting. Its nodes answer no call yet, so nothing on it can be used. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const nodes = computed(() => nodeFacts(cluster, [], () => null));
</script>

<template>
  <div class="first" data-testid="first-ring">
    <RingStage
      inert
      :cluster="cluster"
      :nodes="nodes"
      :broken="[]"
      :selected="null"
      :failing="[]"
      :failing-link="null"
      :ghosts="[]"
      :gain="null"
    />
    <Loading class="day" text="The nodes run through their past day" />
  </div>
</template>

<style scoped>
.first {
  position: relative;
}

.first > .day {
  position: absolute;
  top: 0;
  left: var(--gap-6);
  height: auto;
}
</style>
