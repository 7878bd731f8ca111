<script setup lang="ts">
import { computed, reactive } from 'vue';
import { lostIn, type Lost } from '../../../agent/core/rolling/ledger.ts';
import type { Run } from '../../../agent/core/rolling/run.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import MendResource from './MendResource.vue';

/** Has a button for each resource, daemon of Ceph and replica that a pause or a result names as missing. */
const { cluster, run } = defineProps<{ cluster: ClusterView; run: Run }>();

const lost = computed(() => lostIn(run));
const resources = computed(() => [...new Set(lost.value.flatMap(({ id, kind }) => (kind === 'resource' ? id : [])))]);
const repairable = computed(() => lost.value.filter(({ kind }) => kind === 'ceph' || kind === 'replica'));
const busy = reactive(new Set<string>());

async function repair({ id, key }: Lost): Promise<void> {
  const toasts = useToasts();
  busy.add(key);
  await toasts.attempt(`Could not start ${id}`, async () => {
    toasts.show('good', await backend.repairAfterRolling(cluster.id, key));
  });
  busy.delete(key);
}
</script>

<template>
  <MendResource v-if="resources.length > 0" class="mend" :cluster="cluster" :ids="resources" />
  <div v-if="repairable.length > 0" class="mend row-2 wraps">
    <GuardedButton
      v-for="one in repairable"
      :key="one.key"
      size="s"
      :busy="busy.has(one.key)"
      :why="whyNotNow('continue-rolling', cluster.id)"
      @click="repair(one)"
    >
      {{ one.kind === 'ceph' ? `Start ${one.id}` : `Rerun job ${one.id}` }}
    </GuardedButton>
  </div>
</template>

<style scoped>
.mend {
  margin-top: var(--gap-2);
}
</style>
