<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../electron/host/api.ts';
import { nodeFacts } from '../ring/node-facts.ts';
import { listLiveLinks } from './live-parts.ts';
import LiveDiagram from './LiveDiagram.vue';

/** The ring of a demo that is starting. Its nodes answer no call yet, so nothing on it can be used. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const nodes = computed(() => nodeFacts(cluster, [], () => null));
</script>

<template>
  <div data-testid="first-ring">
    <LiveDiagram
      inert
      :cluster="cluster"
      :nodes="nodes"
      :links="listLiveLinks(cluster, [], [], null)"
      :broken="[]"
      :selected="null"
      :selected-link="null"
      :failure="null"
      :ghosts="[]"
      :gain="null"
    />
  </div>
</template>
