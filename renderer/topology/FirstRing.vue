<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../electron/host/api.ts';
import { nodeFacts } from '../ring/node-facts.ts';
import RingStage from './RingStage.vue';

/** The ring of a demo that is starting. Its nodes answer no call yet, so nothing on it can be used. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const nodes = computed(() => nodeFacts(cluster, [], () => null));
</script>

<template>
  <div data-testid="first-ring">
    <RingStage
      inert
      still
      :cluster="cluster"
      :nodes="nodes"
      :broken="[]"
      :selected="null"
      :failing="[]"
      :failing-link="null"
      :ghosts="[]"
      :gain="null"
    />
  </div>
</template>
