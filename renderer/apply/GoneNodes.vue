<script setup lang="ts">
import { computed, ref, shallowRef, watch } from 'vue';
import type { ClusterMember, ClusterView, RemovalPlan } from '../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import { useCall } from '../connection/call.ts';
import { useFleet } from '../stores/fleet.ts';
import RemovalVotes from './RemovalVotes.vue';
import Banner from '../ui/Banner.vue';
import { nameList } from '../words/health-words.ts';

/** The absent nodes of a cluster without quorum: the user says which ones never come back, and sees the votes without them. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
/** Ids of the nodes that can be removed together; empty while they cannot. */
const removable = defineModel<readonly number[]>({ required: true });

const fleet = useFleet();
const absent = computed(() => cluster.members.filter(({ state }) => state === 'absent'));
const runs = ({ hostId }: ClusterMember): boolean =>
  hostId !== null && fleet.host(hostId)?.connection.kind === 'connected';
const chosen = ref(absent.value.filter((member) => !runs(member)).map(({ nodeId }) => nodeId));
const names = computed(() => nameList(absent.value.filter(({ nodeId }) => chosen.value.includes(nodeId))));
/** The nodes that stay would still have no quorum. */
const isTooFew = computed(() => {
  const votes = (members: readonly ClusterMember[]): number => members.reduce((sum, one) => sum + one.votes, 0);
  const rest = cluster.members.filter(({ nodeId }) => !chosen.value.includes(nodeId));
  return votes(rest.filter(({ state }) => state === 'member')) * 2 <= votes(rest);
});
const plan = shallowRef<RemovalPlan | null>(null);
const planning = useCall();
/** The dialog itself says what happens when these nodes still run. */
const warnings = computed(() => plan.value?.warnings.slice(0, plan.value.mayGoOnElsewhere === true ? -1 : undefined));

// A node that has come back is no longer among them.
watch(absent, (now) => {
  const left = chosen.value.filter((id) => now.some(({ nodeId }) => nodeId === id));
  if (left.length < chosen.value.length) chosen.value = left;
});
watch(
  chosen,
  async (ids) => {
    removable.value = [];
    if (ids.length === 0) {
      plan.value = null;
      return;
    }
    await planning.run(async () => {
      const planned = await backend.planRemoval(cluster.id, ids);
      if (chosen.value !== ids) return;
      plan.value = planned;
      removable.value = ids;
    });
    if (planning.error.value !== null && chosen.value === ids) plan.value = null;
  },
  { immediate: true },
);
</script>

<template>
  <div class="stack-3">
    <div class="nodes" role="group" aria-label="Nodes that never come back">
      <label v-for="member in absent" :key="member.nodeId" class="node">
        <input v-model="chosen" type="checkbox" :value="member.nodeId" :data-testid="`gone-${member.name}`" />
        {{ member.name }}
      </label>
    </div>
    <Banner v-for="member in absent.filter(runs)" :key="member.nodeId" tone="warn">
      {{ member.name }} is switched on: this app reaches it. Do not remove it; repair the network between the nodes.
    </Banner>
    <Banner v-if="planning.error.value !== null" tone="warn" data-testid="gone-refused">
      <template v-if="isTooFew">
        Without {{ names }} the cluster still has no quorum. Tick every node that never comes back.
      </template>
      <template v-else>{{ planning.error.value }}</template>
    </Banner>
    <template v-else-if="plan !== null">
      <RemovalVotes :plan="plan" :names="names" />
      <ul class="muted warnings">
        <li v-for="warning in warnings" :key="warning">{{ warning }}</li>
      </ul>
    </template>
  </div>
</template>

<style scoped>
.nodes {
  display: flex;
  flex-wrap: wrap;
  gap: var(--gap-2) var(--gap-4);
}

.node {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  cursor: pointer;
}

.node input {
  margin: 0;
}

.warnings {
  display: flex;
  flex-direction: column;
  gap: var(--gap-1);
  padding-left: var(--gap-4);
  list-style: disc;
}
</style>
