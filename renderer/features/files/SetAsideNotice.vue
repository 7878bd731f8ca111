<script setup lang="ts">
import { computed, onDeactivated, ref, shallowRef, watch } from 'vue';
import type { ClusterView, SetAsideChanges } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { onReviewSetAside } from '../../shared/routing/set-aside-link.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import SetAsideDialog from './SetAsideDialog.vue';

/** Tells of the changes that a merge has discarded, and opens their dialog. */
const { cluster, hostId, readOnly } = defineProps<{ cluster: ClusterView; hostId: string; readOnly: string | null }>();

const notices = computed(() =>
  cluster.findings.flatMap(({ message, remedy }) =>
    remedy?.action?.kind === 'review-set-aside' ? { id: remedy.action.id, message } : [],
  ),
);

/** Null until they are read. Dismissed merges are among them. */
const merges = shallowRef<readonly SetAsideChanges[] | null>(null);
const loading = useCall();
const load = (): Promise<void> =>
  loading.runLatest(async () => {
    merges.value = await backend.setAsideChanges(cluster.id);
  });
watch(() => JSON.stringify(notices.value), load, { immediate: true });

/** The merge in the dialog. '' stands for the newest one, and null closes the dialog. */
const shownId = ref<string | null>(null);
function open(id = ''): void {
  shownId.value = id;
  void load();
}
onReviewSetAside(open);
// The Files page is kept alive, so its dialog would cover the editor that gets a set-aside corosync.conf.
onDeactivated(() => (shownId.value = null));

defineExpose({ open, hasAny: computed(() => (merges.value?.length ?? 0) > 0) });
</script>

<template>
  <div v-if="notices.length > 0" class="notices stack-2">
    <Banner v-for="{ id, message } in notices" :key="id" tone="warn" data-testid="set-aside-notice">
      {{ message }}
      <template #action><Button size="s" @click="open(id)">Review files…</Button></template>
    </Banner>
  </div>
  <SetAsideDialog
    v-if="shownId !== null"
    v-model:id="shownId"
    :cluster-id="cluster.id"
    :host-id="hostId"
    :merges="merges"
    :failure="loading.error.value"
    :read-only="readOnly"
    @changed="load()"
    @close="shownId = null"
  />
</template>

<style scoped>
.notices {
  flex: none;
  max-height: 30%;
  padding: var(--gap-3) var(--gap-4);
  overflow-y: auto;
}
</style>
