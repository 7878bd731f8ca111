<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { useHaState } from '../ha/ha-state.ts';
import { hasError } from '../ha/ha-words.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import Button from '../../shared/ui/Button.vue';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';

/** Offers to clear the errors that keep HA from starting these resources. Without an error a rule or a setting stops one, which HA's page shows. */
const { cluster, ids } = defineProps<{ cluster: ClusterView; ids: readonly string[] }>();

const { state } = useHaState(cluster.id);
const failed = computed(() =>
  ids.filter((id) => state.value?.resources.some((one) => one.id === id && hasError(one, cluster.capabilities))),
);

function clear(name: string): void {
  const ask = { kind: 'clear', about: { name, title: name } } as const;
  useDialogs().open({ kind: 'ha', clusterId: cluster.id, ask });
}
</script>

<template>
  <div class="row-2 wraps">
    <GuardedButton
      v-for="id in failed"
      :key="id"
      size="s"
      :why="whyNotNow('clear-ha-error', cluster.id)"
      @click="clear(id)"
      >Clear error for {{ id }}…</GuardedButton
    >
    <Button
      v-if="failed.length < ids.length"
      size="s"
      @click="goTo({ screen: 'guests', rest: 'ha', cluster: cluster.id })"
    >
      Show HA
    </Button>
  </div>
</template>
