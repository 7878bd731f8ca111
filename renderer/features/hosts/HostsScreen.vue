<script setup lang="ts">
import { Import, Plus, Rotate3d, SearchX, Server } from '@lucide/vue';
import { computed, ref } from 'vue';
import type { HostView } from '../../../electron/host/api.ts';
import TryDemo from '../demo/TryDemo.vue';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { needsUser, useFleet } from '../../shared/stores/fleet.ts';
import { canBuild, startDesign } from '../../shared/ui/build-entry.ts';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import TextInput from '../../shared/ui/TextInput.vue';
import { count } from '../../shared/words/time.ts';
import HostCard from './HostCard.vue';

const fleet = useFleet();
const dialogs = useDialogs();

/** Fewer hosts fit the window and need no search. */
const SEARCH_FROM = 8;
const search = ref('');

/** Lower numbers come first: hosts that wait for the user, then hosts with a fault. */
const rank = (host: HostView): number => (needsUser(host) ? 0 : isFaulty(host) ? 1 : 2);
const isFaulty = ({ connection, report }: HostView): boolean =>
  connection.kind === 'unreachable' || report?.services.some(({ state }) => state === 'failed') === true;
const textOf = ({ host, clusterId }: HostView): string =>
  [host.name, host.address, fleet.clusters.find(({ id }) => id === clusterId)?.name ?? ''].join(' ').toLowerCase();

/** A host keeps its former rank while it connects. Otherwise its card would jump down and up again between two of its prompts. */
const ranks = computed<ReadonlyMap<string, number>>(
  (former) =>
    new Map(
      fleet.hosts.map((host) => [
        host.id,
        host.connection.kind === 'connecting' && !needsUser(host) ? (former?.get(host.id) ?? 0) : rank(host),
      ]),
    ),
);

/** Hosts keep their places while somebody types in the list or aims at a button there. A new host then comes first. */
const hasFocus = ref(false);
const hasPointer = ref(false);
const order = computed<readonly string[]>((former) => {
  const isInUse = former !== undefined && (hasFocus.value || hasPointer.value);
  const places = isInUse ? new Map(former.map((id, place) => [id, place])) : ranks.value;
  return [...ranks.value.keys()].sort((a, b) => (places.get(a) ?? -1) - (places.get(b) ?? -1));
});
const hosts = computed(() => {
  const byId = new Map(fleet.hosts.map((host) => [host.id, host]));
  const wanted = search.value.trim().toLowerCase();
  return order.value.flatMap((id) => byId.get(id) ?? []).filter((host) => textOf(host).includes(wanted));
});
const subtitle = computed(() => {
  if (fleet.hosts.length === 0) return '';
  const connected = fleet.hosts.filter(({ connection }) => connection.kind === 'connected').length;
  const waiting = fleet.waiting.length;
  const words = `${connected} of ${count(fleet.hosts.length, 'host')} connected`;
  return waiting === 0 ? words : `${words}, ${waiting} waiting for input`;
});
</script>

<template>
  <ScreenFrame title="Hosts" :subtitle="subtitle">
    <template v-if="fleet.hosts.length > 0" #actions>
      <TryDemo />
      <Button v-if="canBuild()" :icon="Rotate3d" @click="startDesign()">Build a cluster</Button>
      <Button :icon="Import" data-testid="import-hosts" @click="dialogs.open({ kind: 'import-hosts' })">Import…</Button>
      <Button variant="primary" :icon="Plus" data-testid="add-host" @click="dialogs.open({ kind: 'add-host' })">
        Add a host
      </Button>
    </template>
    <EmptyState v-if="fleet.hosts.length === 0" :icon="Server" title="Add your first host">
      A host is a Linux server that Ringmaster connects to over SSH. You verify its host key first, and nothing is
      installed without your approval.
      <template #action>
        <Button variant="primary" :icon="Plus" data-testid="add-host" @click="dialogs.open({ kind: 'add-host' })">
          Add a host
        </Button>
        <Button :icon="Import" @click="dialogs.open({ kind: 'import-hosts' })">Import from ~/.ssh/config…</Button>
      </template>
    </EmptyState>
    <template v-else>
      <div v-if="fleet.hosts.length >= SEARCH_FROM" class="search">
        <TextInput v-model="search" type="search" placeholder="Name, address, cluster…" aria-label="Search hosts" />
      </div>
      <ul
        v-if="hosts.length > 0"
        class="hosts"
        @focusin="hasFocus = true"
        @focusout="hasFocus = false"
        @pointerenter="hasPointer = true"
        @pointerleave="hasPointer = false"
      >
        <HostCard v-for="host in hosts" :key="host.id" :host="host" />
      </ul>
      <EmptyState v-else :icon="SearchX" title="No matching hosts">
        No name, address or cluster contains “{{ search }}”.
        <template #action><Button @click="search = ''">Clear search</Button></template>
      </EmptyState>
    </template>
  </ScreenFrame>
</template>

<style scoped>
.search {
  max-width: 340px;
  padding: var(--gap-4) 0 0 var(--gap-6);
  box-sizing: content-box;
}

.hosts {
  display: flex;
  flex-direction: column;
  gap: var(--gap-2);
  max-width: 1280px;
  padding: var(--gap-4) var(--gap-6) var(--gap-8);
}
</style>
