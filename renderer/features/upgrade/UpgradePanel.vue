<script setup lang="ts">
import { computed, ref } from 'vue';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import AskedDependents from '../apply/AskedDependents.vue';
import { backend } from '../../shared/connection/backend.ts';
import MayStop from '../may-stop/MayStop.vue';
import { factsOf } from '../may-stop/facts-of.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Button from '../../shared/ui/Button.vue';

/** The nodes with an older agent, what waits for their upgrade, and the button for it. Nothing when there are none. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const fleet = useFleet();
const drawer = useDrawer();

const older = computed(() =>
  cluster.members.flatMap(({ name, nodeId, hostId }) => {
    const host = fleet.host(hostId);
    return host?.agent.kind === 'running' && host.agent.upgrade !== undefined
      ? [{ name, nodeId, report: host.report }]
      : [];
  }),
);
/** The first release has no log of tasks and removes one node at a time. It does not report `trouble` either. */
const hasFirstRelease = computed(() =>
  older.value.some(({ report }) => report !== null && report.trouble === undefined),
);
const isRunning = computed(() =>
  fleet.operations.some(
    ({ kind, state, clusterId }) => kind === 'upgrade-agents' && state === 'running' && clusterId === cluster.id,
  ),
);

/** The upgrade would end at this node, because its engine may not restart now. */
const obstacle = computed(() => {
  const known = { cluster, guests: null, operations: [], details: null };
  return older.value.find(({ nodeId }) => mayStop(factsOf(known, nodeId, 'pause')).answer === 'no');
});

const isAsking = ref(false);
const upgrade = async (): Promise<void> => drawer.follow(await backend.upgradeAgents(cluster.id));
</script>

<template>
  <section v-if="older.length > 0" class="panel" aria-label="Upgrade" data-testid="upgrade">
    <h3 class="title-m">Upgrade</h3>
    <p>An agent upgrade is available for {{ older.map(({ name }) => name).join(', ') }}.</p>
    <p v-if="hasFirstRelease" class="muted">
      Until these nodes are upgraded, their tasks are missing from the task log, and nodes can only be removed one at a
      time.
    </p>
    <template v-if="obstacle !== undefined && !isRunning">
      <p>
        The upgrade would stop at {{ obstacle.name }}, because its cluster engine cannot be restarted safely right now.
      </p>
      <MayStop :key="obstacle.nodeId" :cluster-id="cluster.id" :node-id="obstacle.nodeId" kind="pause" />
    </template>
    <Button size="s" :busy="isRunning" data-testid="upgrade-all" @click="isAsking = true">Upgrade all nodes…</Button>
    <ActionDialog
      v-if="isAsking"
      :title="`Upgrade the nodes of ${cluster.name}?`"
      action="Upgrade all nodes"
      action-test-id="upgrade-confirm"
      :act="upgrade"
      @close="isAsking = false"
    >
      <p>
        The agent is upgraded on one node at a time. Each node leaves the cluster for a few seconds. Its guests keep
        running, and /etc/pve stays writable on the other nodes.
      </p>
      <AskedDependents :cluster-id="cluster.id" change="upgrade" />
    </ActionDialog>
  </section>
</template>

<style scoped>
.panel {
  display: flex;
  flex-direction: column;
  align-items: flex-start;
  gap: var(--gap-2);
  padding: var(--gap-4);
  border-bottom: 1px solid var(--line);
}

.panel p {
  margin: 0;
}
</style>
