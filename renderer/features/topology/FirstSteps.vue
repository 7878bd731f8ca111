<script setup lang="ts">
import { Check, FlaskConical, LoaderCircle, Rotate3d } from '@lucide/vue';
import { computed } from 'vue';
import type { HostView } from '../../../electron/host/api.ts';
import { startDemo } from '../demo/demo-menu.ts';
import TryDemo from '../demo/TryDemo.vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import Loading from '../../shared/ui/Loading.vue';
import NextStep from '../../shared/ui/NextStep.vue';
import { whyNotNow } from '../../shared/stores/guard.ts';
import Welcome from './Welcome.vue';

const fleet = useFleet();
/** A host that has not reported yet may belong to a cluster. */
const looking = computed(() =>
  fleet.hosts.some(
    ({ connection, agent }) =>
      connection.kind === 'connecting' ||
      (connection.kind === 'connected' && (agent.kind === 'unknown' || agent.kind === 'installing')),
  ),
);
const ready = computed(() => fleet.freeHosts.find((host) => whyNotNow('create-cluster', host.id) === null) ?? null);
/** A connected host that cannot take a cluster of ours. */
const foreign = computed(() => fleet.freeHosts.find((host) => host.connection.kind === 'connected') ?? null);

const labHosts = computed(() => fleet.hosts.filter(({ lab }) => lab));

const isUp = ({ agent }: HostView): boolean => agent.kind === 'running';

function startingWords(host: HostView): string {
  if (host.connection.kind !== 'connected') return 'Booting';
  if (host.clusterId !== null) return 'In the cluster';
  return isUp(host) ? 'Ready' : 'Installing the agent';
}
</script>

<template>
  <EmptyState v-if="fleet.lab?.demo?.failure" :icon="FlaskConical" title="The demo has failed" tone="bad">
    {{ fleet.lab.demo.failure }}
    <template #action><Button @click="startDemo()">Try again</Button></template>
  </EmptyState>
  <!-- It has no spinner: without a graphics card, drawing one would take processor time from the nodes. -->
  <EmptyState v-else-if="fleet.startingDemo !== null" :icon="FlaskConical" title="The demo is starting" role="status">
    The simulated nodes are forming their cluster. This takes a moment.
  </EmptyState>
  <EmptyState v-else-if="fleet.lab?.starting === true" :icon="FlaskConical" title="The lab is starting">
    The lab nodes are booting and forming a cluster on this computer. This takes a few seconds.
    <ul class="nodes">
      <li v-for="host in labHosts" :key="host.id">
        <component
          :is="isUp(host) ? Check : LoaderCircle"
          class="mark"
          :class="{ up: isUp(host) }"
          aria-hidden="true"
        />
        <span class="name">{{ host.host.name }}</span>
        <span>{{ startingWords(host) }}</span>
      </li>
    </ul>
  </EmptyState>
  <Welcome v-else-if="fleet.hosts.length === 0" />
  <Loading v-else-if="looking" text="Checking your hosts" />
  <EmptyState v-else :icon="Rotate3d" title="No cluster yet">
    <template v-if="ready !== null">
      None of your hosts is in a cluster. Add all the hosts that you need, and then build one from them.
    </template>
    <template v-else-if="foreign !== null">
      Cannot build a cluster on {{ foreign.host.name }}. {{ whyNotNow('create-cluster', foreign.id) }}
    </template>
    <template v-else>None of your hosts is connected yet. The panel on the right shows why.</template>
    <template #action><NextStep /><TryDemo /></template>
  </EmptyState>
</template>

<style scoped>
.nodes {
  margin: var(--gap-3) 0 0;
  padding: 0;
  list-style: none;
  text-align: left;
}

.nodes li {
  display: grid;
  grid-template-columns: 16px 72px 1fr;
  align-items: center;
  gap: var(--gap-3);
  padding: var(--gap-1) 0;
}

.nodes {
  width: 260px;
  margin-inline: auto;
}

.mark {
  width: 16px;
  height: 16px;
  animation: turn 0.9s linear infinite;
}

.mark.up {
  color: var(--accent);
  animation: none;
}

.name {
  color: var(--text);
  font-weight: 500;
}
</style>
