<script setup lang="ts">
import { computed, ref, shallowRef, watch } from 'vue';
import type { ClusterView, RemovedNode } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Banner from '../../shared/ui/Banner.vue';
import CopyButton from '../../shared/ui/CopyButton.vue';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';

/** Names the former nodes of Proxmox VE of which something is left, and offers to clean up. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const fleet = useFleet();
const drawer = useDrawer();
const looking = useCall();
const removed = shallowRef<readonly RemovedNode[]>([]);

const isBusy = computed(() =>
  fleet.operations.some(({ clusterId, state }) => clusterId === cluster.id && state === 'running'),
);
const look = (): Promise<boolean> =>
  looking.run(async () => void (removed.value = await backend.leftovers(cluster.id)));
/** A look reads from all nodes, so it is repeated only when its answer may differ. */
const occasion = computed(() =>
  [
    cluster.id,
    cluster.quorum.quorate,
    isBusy.value,
    ...cluster.members.map(({ name, state }) => name + state),
    ...fleet.hosts.flatMap(({ connection, id, leftCluster }) => (leftCluster ? [id + connection.kind] : [])),
  ].join(),
);
watch(occasion, () => cluster.quorum.quorate && !isBusy.value && void look(), { immediate: true });

const shown = shallowRef<RemovedNode | null>(null);
const ticked = ref<readonly string[]>([]);
const offered = computed(() => shown.value?.leftovers.filter(({ cleaning }) => cleaning !== null) ?? []);
const byHand = computed(() => shown.value?.leftovers.filter(({ cleaning }) => cleaning === null) ?? []);

async function open(name: string): Promise<void> {
  if (!(await look())) return;
  shown.value = removed.value.find((one) => one.name === name) ?? null;
  ticked.value = offered.value.flatMap(({ id, isCertain }) => (isCertain ? id : []));
}

const cleanUp = async (name: string): Promise<void> =>
  drawer.follow(await backend.cleanUp(cluster.id, name, [...ticked.value]));
</script>

<template>
  <Banner v-for="{ name } in removed" :key="name" tone="warn" data-testid="leftovers">
    <p>{{ name }} is no longer a member, but the cluster still has entries for it.</p>
    <p class="open">
      <GuardedButton size="s" :busy="looking.busy.value" :why="whyNotNow('clean-up', cluster.id)" @click="open(name)"
        >Clean up…</GuardedButton
      >
    </p>
  </Banner>
  <p v-if="looking.error.value !== null" class="muted small-text">
    Could not check for leftover entries from removed nodes. {{ looking.error.value }}
  </p>
  <ActionDialog
    v-if="shown !== null"
    :title="`Clean up after ${shown.name}`"
    :width="680"
    data-testid="leftovers-dialog"
    action="Clean up"
    action-test-id="clean-up"
    variant="danger"
    :disabled="ticked.length === 0 || isBusy"
    :act="() => cleanUp(shown?.name ?? '')"
    @close="shown = null"
  >
    <p class="muted">
      When Proxmox VE removes a node, it only deletes the entry in corosync.conf. This cleanup deletes no guest
      configuration or disk, and first backs up each file to /var/lib/pve-cluster/backup. Only items that definitely
      belong to {{ shown.name }} are preselected.
    </p>
    <label v-for="{ cleaning, command, goes, id, text } in offered" :key="id" class="choice">
      <input v-model="ticked" type="checkbox" :value="id" />
      <span class="fills">
        <span class="line">{{ text }}</span>
        <span class="line muted small-text">{{ cleaning }}</span>
        <code v-if="goes.length > 0" class="goes mono breaks">{{ goes.join('\n') }}</code>
        <code v-if="command !== null" class="line mono muted breaks">{{ command }}</code>
      </span>
    </label>
    <h3 v-if="byHand.length > 0">Manual cleanup</h3>
    <div v-for="{ command, id, text } in byHand" :key="id">
      <p class="breaks">{{ text }}</p>
      <p v-if="command !== null" class="row-1 small-text">
        <code class="mono muted breaks">{{ command }}</code>
        <CopyButton :text="command" label="Copy the command" />
      </p>
    </div>
  </ActionDialog>
</template>

<style scoped>
.open {
  margin-top: var(--gap-2);
}

.choice {
  display: flex;
  align-items: flex-start;
  gap: var(--gap-2);
}

.choice input {
  flex: none;
  margin-top: 3px;
}

.goes {
  display: block;
  margin: var(--gap-1) 0;
  padding-left: var(--gap-2);
  border-left: 2px solid var(--bad);
  white-space: pre-wrap;
}

.line {
  display: block;
}
</style>
