<script setup lang="ts">
import { computed } from 'vue';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import { whyQDevice } from '../../shared/words/qdevice-words.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import { useNotices } from '../../shared/stores/shown-notices.ts';

/** Offered when a join has made the number of nodes even. */
const { clusterId, operationId } = defineProps<{
  clusterId: string;
  operationId: string;
  /** Only the button, for a place of one line. */
  brief?: boolean;
}>();
const fleet = useFleet();
const notices = useNotices();
const dialogs = useDialogs();
const why = computed(() => {
  const cluster = fleet.clusters.find(({ id }) => id === clusterId);
  if (
    cluster === undefined ||
    !notices.isCurrent(operationId) ||
    whyNotNow('add-qdevice', clusterId) !== null ||
    fleet.operation(operationId)?.state !== 'done'
  )
    return null;
  return whyQDevice(cluster);
});
</script>

<template>
  <Button
    v-if="why !== null && brief"
    size="s"
    :title="why"
    data-testid="qdevice-offer"
    @click="dialogs.open({ kind: 'add-qdevice', clusterId })"
  >
    Add a QDevice…
  </Button>
  <Banner v-else-if="why !== null" tone="accent" class="offer" data-testid="qdevice-offer">
    {{ why }}
    <template #action>
      <Button size="s" @click="dialogs.open({ kind: 'add-qdevice', clusterId })">Add a QDevice…</Button>
    </template>
  </Banner>
</template>

<style scoped>
.offer {
  align-items: center;
  margin-top: var(--gap-4);
}
</style>
