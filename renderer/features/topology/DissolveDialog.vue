<script setup lang="ts">
import { computed, ref } from 'vue';
import AskedDependents from '../apply/AskedDependents.vue';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Banner from '../../shared/ui/Banner.vue';
import TextField from '../../shared/ui/TextField.vue';

const { clusterId } = defineProps<{ clusterId: string }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const drawer = useDrawer();
const cluster = fleet.clusters.find(({ id }) => id === clusterId);
/** The dialog keeps the name and the nodes, because the cluster disappears while it is dissolved. */
const name = ref(cluster?.name ?? 'the cluster');
const nodes = (cluster?.members ?? []).map((member) => member.name).join(', ');
const typed = ref('');
const hasConsent = ref(false);
const confirmed = computed(() => hasConsent.value && typed.value.trim() === name.value);

/** The nodes whose firewall is on. */
const guarded = ref<readonly string[]>([]);
void useCall().run(async () => {
  if (cluster?.capabilities.firewall !== 'agent') return;
  const state = await backend.firewall(clusterId);
  guarded.value = state.nodes.filter((one) => one.state === 'on').map(({ node }) => node);
});

const dissolve = async (): Promise<void> => drawer.follow(await backend.dissolve(clusterId));
</script>

<template>
  <ActionDialog
    :title="`Dissolve ${name}?`"
    :width="560"
    data-testid="dissolve-dialog"
    :action="`Dissolve ${name}`"
    action-test-id="dissolve-confirm"
    variant="danger"
    :disabled="!confirmed"
    :act="dissolve"
    @close="emit('close')"
  >
    <p>
      Every node leaves the cluster and becomes a standalone host. Each one keeps its own guests and a full copy of
      /etc/pve.
    </p>
    <p data-testid="dissolve-nodes">Nodes: {{ nodes }}</p>
    <AskedDependents :cluster-id="clusterId" change="dissolve" @consent="hasConsent = true">
      <Banner tone="warn">
        The hosts keep their access to shared storage, and nothing will stop two of them from using the same disk.
        Revoke that access first.
      </Banner>
      <Banner v-if="guarded.length > 0" tone="warn" data-testid="dissolve-firewall">
        Dissolving the cluster disables its firewall: all ports on {{ guarded.join(', ') }} will be open. Set up another
        firewall on these hosts first.
      </Banner>
    </AskedDependents>
    <TextField
      v-model="typed"
      :label="`Type ${name} to confirm`"
      hint="Enter the cluster name to confirm that you want to dissolve the cluster."
      data-testid="dissolve-name"
      autofocus
    />
  </ActionDialog>
</template>
