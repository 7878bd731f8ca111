<script setup lang="ts">
import { computed } from 'vue';
import { listed } from '../../../agent/core/conf/named-node.ts';
import type { ClusterMember, ClusterView, HostView } from '../../../electron/host/api.ts';
import { captureOf } from '../../shared/routing/address.ts';
import { route, type Screen } from '../../shared/routing/route.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Button from '../../shared/ui/Button.vue';

/**
 * The nodes of a cluster that the app has not asked, because they are not in its list of hosts. A host that waits for
 * its key or its password has not told its cluster yet, and is known by its name alone.
 */
const unaskedNodes = ({ members }: Pick<ClusterView, 'members'>, hosts: readonly HostView[]): ClusterMember[] =>
  members.filter(
    ({ hostId, name }) => hostId === null && !hosts.some(({ host, report }) => report === null && host.name === name),
  );

/** Says on every screen which nodes the app has not asked, and offers to add them. */
const fleet = useFleet();
const dialogs = useDialogs();

const OF_ALL_CLUSTERS: readonly Screen[] = ['overview', 'hosts', 'timeline'];
const MAX_STRIPS = 3;
const MAX_NAMES = 6;

const strips = computed(() => {
  // The nodes of a lab become hosts by themselves.
  const isOfLab = (hostId: string | null): boolean => fleet.host(hostId)?.lab === true;
  // The nodes of a capture are not this user's to connect to.
  return fleet.clusters
    .filter(({ id }) => captureOf(id) === null)
    .filter(({ id }) => OF_ALL_CLUSTERS.includes(route.value.screen) || id === fleet.cluster?.id)
    .filter(({ members }) => !members.some(({ hostId }) => isOfLab(hostId)))
    .map((cluster) => ({ cluster, names: unaskedNodes(cluster, fleet.hosts).map(({ name }) => name) }))
    .filter(({ names }) => names.length > 0)
    .slice(0, MAX_STRIPS);
});

const shown = (names: readonly string[]): string =>
  listed(
    names.length > MAX_NAMES ? [...names.slice(0, MAX_NAMES - 1), `${names.length - MAX_NAMES + 1} more nodes`] : names,
  );

const knownThroughOthers = (nodes: number): string =>
  `The information shown about ${nodes === 1 ? 'it' : 'them'} comes only from the other nodes.`;
</script>

<template>
  <div v-for="{ cluster, names } in strips" :key="cluster.id" class="unasked row-3" role="status" data-testid="unasked">
    <p class="fills breaks">
      <strong>Ringmaster is not connected to {{ shown(names) }} in {{ cluster.name }}.</strong>
      <span class="muted why">{{ knownThroughOthers(names.length) }}</span>
    </p>
    <Button
      size="s"
      :disabled="cluster.reportedBy === null"
      @click="dialogs.open({ kind: 'other-nodes', clusterId: cluster.id })"
    >
      Connect…
    </Button>
  </div>
</template>

<style scoped>
.unasked {
  flex: none;
  padding: var(--gap-2) var(--gap-6);
  border-bottom: 1px solid var(--accent-line);
  background: var(--accent-soft);
}

.why {
  margin-left: var(--gap-2);
}
</style>
