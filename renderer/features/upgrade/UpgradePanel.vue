<script setup lang="ts">
import { computed, ref, shallowRef } from 'vue';
import type { AgentUpgradePlan, ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Banner from '../../shared/ui/Banner.vue';
import Loading from '../../shared/ui/Loading.vue';
import DependentAnswers from '../apply/DependentAnswers.vue';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';

/** Names the nodes whose agent this app can upgrade, and offers the upgrade with its plan. Empty without such a node. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const fleet = useFleet();
const drawer = useDrawer();

const older = computed(() =>
  cluster.members.flatMap(({ name, hostId }) => {
    const agent = fleet.host(hostId)?.agent;
    return agent?.kind === 'running' && agent.upgrade !== undefined ? { name, gap: agent.gap } : [];
  }),
);
const isRunning = computed(() =>
  fleet.operations.some(
    ({ kind, state, clusterId }) => kind === 'upgrade-agents' && state === 'running' && clusterId === cluster.id,
  ),
);

const isAsking = ref(false);
const plan = shallowRef<AgentUpgradePlan | null>(null);
const { error, run } = useCall();

function ask(): void {
  isAsking.value = true;
  plan.value = null;
  void run(async () => {
    plan.value = await backend.planAgentUpgrade(cluster.id);
  });
}

const upgrade = async (): Promise<void> =>
  drawer.follow(await backend.upgradeAgents(cluster.id, plan.value?.needsConsent === true));
</script>

<template>
  <section v-if="older.length > 0" class="panel" aria-label="Upgrade" data-testid="upgrade">
    <h3 class="title-m">Upgrade</h3>
    <p>An agent upgrade is available for {{ older.map(({ name }) => name).join(', ') }}.</p>
    <p v-if="older.some(({ gap }) => gap !== undefined)" class="muted">
      Until then, this app changes nothing else in the cluster.
    </p>
    <GuardedButton
      size="s"
      :busy="isRunning"
      data-testid="upgrade-all"
      :why="isRunning ? null : whyNotNow('upgrade-agents', cluster.id)"
      @click="ask()"
      >Upgrade all nodes…</GuardedButton
    >
    <ActionDialog
      v-if="isAsking"
      :title="`Upgrade the nodes of ${cluster.name}?`"
      action="Upgrade all nodes"
      action-test-id="upgrade-confirm"
      :act="upgrade"
      :disabled="plan === null"
      @close="isAsking = false"
    >
      <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
      <Loading v-else-if="plan === null" text="Checking the cluster" />
      <template v-else>
        <p v-for="sentence in plan.sentences" :key="sentence">{{ sentence }}</p>
        <DependentAnswers v-if="plan.dependents.length > 0" :answers="plan.dependents" />
      </template>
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
