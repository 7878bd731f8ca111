<script setup lang="ts">
import { computed, useTemplateRef } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { route } from '../../shared/routing/route.ts';
import { spanOf, SPANS } from '../../shared/routing/timeline-views.ts';
import IncidentList from './IncidentList.vue';
import NoAnswer from './NoAnswer.vue';
import { timeOfId, useLogAnswer } from './node-logs.ts';

const { cluster } = defineProps<{ cluster: ClusterView }>();

const spanMs = computed(() => SPANS[spanOf(route.value.query['since'])]);
/** The address of an incident still works when that has become older than the span. */
const earlierMs = computed(() => {
  const atMs = timeOfId(route.value.query['incident'] ?? '');
  return atMs !== null && atMs < Date.now() - spanMs.value ? Math.max(0, atMs - 60_000) : null;
});
const { answer, askNow, busy, error } = useLogAnswer({
  element: useTemplateRef<HTMLElement>('root'),
  clusterId: () => cluster.id,
  key: () => `${spanMs.value} ${earlierMs.value}`,
  ask: () => backend.incidents(cluster.id, earlierMs.value ?? Date.now() - spanMs.value),
});
</script>

<template>
  <div ref="root" class="full-height">
    <IncidentList :explanation="answer" :cluster="cluster" :error="error" :busy="busy">
      <NoAnswer :error="error" @retry="askNow()" />
    </IncidentList>
  </div>
</template>
