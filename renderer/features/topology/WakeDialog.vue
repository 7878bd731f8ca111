<script setup lang="ts">
import { computed, shallowRef } from 'vue';
import type { WakePlan } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Banner from '../../shared/ui/Banner.vue';
import Loading from '../../shared/ui/Loading.vue';

const { clusterId, nodeId } = defineProps<{ clusterId: string; nodeId: number }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const drawer = useDrawer();
const name = computed(
  () =>
    fleet.clusters.find(({ id }) => id === clusterId)?.members.find((node) => node.nodeId === nodeId)?.name ??
    `node ${nodeId}`,
);
const plan = shallowRef<WakePlan | null>(null);
const planning = useCall();
void planning.run(async () => {
  plan.value = await backend.planWake(clusterId, nodeId);
});

const wake = async (): Promise<void> => drawer.follow(await backend.wakeNode(clusterId, nodeId));
</script>

<template>
  <ActionDialog
    :title="`Wake ${name}?`"
    :width="520"
    data-testid="wake-dialog"
    :action="plan?.kind === 'missing' ? `Wait for ${name}` : 'Wake'"
    action-test-id="wake-confirm"
    :disabled="plan === null"
    :act="wake"
    @close="emit('close')"
  >
    <Banner v-if="planning.error.value !== null" tone="bad">{{ planning.error.value }}</Banner>
    <Loading v-else-if="plan === null" text="Checking the online nodes" />
    <template v-else-if="plan.kind === 'ready'">
      <p>{{ plan.from }} sends a Wake-on-LAN packet. The app then waits up to 10 minutes for {{ name }} to rejoin.</p>
      <p class="mono breaks">{{ plan.command }}</p>
    </template>
    <template v-else>
      <p>{{ plan.reason }}</p>
      <p>You can also power {{ name }} on by hand or through its BMC. The app waits up to 10 minutes for it.</p>
    </template>
  </ActionDialog>
</template>
