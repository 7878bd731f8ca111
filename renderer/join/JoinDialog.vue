<script setup lang="ts">
import { LogIn, RefreshCw } from '@lucide/vue';
import { computed, ref, shallowRef } from 'vue';
import type { BackendApi } from '../../electron/host/api.ts';
import { useCall } from '../connection/call.ts';
import { backend } from '../connection/backend.ts';
import HostGuests from '../guests/HostGuests.vue';
import { useDrawer } from '../stores/drawer.ts';
import { useFleet } from '../stores/fleet.ts';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import Dialog from '../ui/Dialog.vue';
import Field from '../ui/Field.vue';
import Loading from '../ui/Loading.vue';
import Name from '../ui/Name.vue';
import TextField from '../ui/TextField.vue';
import TextInput from '../ui/TextInput.vue';
import { count } from '../words/time.ts';
import CheckList from '../health/CheckList.vue';

const { clusterId, hostIds } = defineProps<{ clusterId: string; hostIds: readonly string[] }>();
const emit = defineEmits<{ close: [] }>();

const fleet = useFleet();
const drawer = useDrawer();
const preflight = shallowRef<Awaited<ReturnType<BackendApi['preflightJoin']>> | null>(null);
const checking = useCall();
const joining = useCall();

const clusterName = computed(() => fleet.clusters.find(({ id }) => id === clusterId)?.name ?? 'the cluster');
/** Each host with its place in the cluster. A node is named after its machine. */
const newcomers = computed(() =>
  hostIds.map((id, index) => {
    const host = fleet.host(id);
    const place = preflight.value?.places[index];
    const unknown = preflight.value === null ? '…' : '–';
    return {
      id,
      name: host?.report?.hostname ?? host?.host.name ?? 'the host',
      nodeId: place === undefined ? unknown : String(place.nodeId),
      addresses: place?.addresses ?? [{ link: 0, address: unknown }],
    };
  }),
);
const isOne = computed(() => hostIds.length === 1);
const who = computed(() => (isOne.value ? (newcomers.value[0]?.name ?? '') : count(hostIds.length, 'host')));
/** The links that the members use. */
const links = computed(() => newcomers.value[0]?.addresses.map(({ link }) => link) ?? []);
const rule = computed(() => {
  if (isOne.value || preflight.value === null) return null;
  const { apart } = preflight.value;
  return apart === null
    ? 'They join together. If one of them does not come, none joins, and every host is what it was before.'
    : `They join one after the other, because ${apart}. If one fails, those before it stay.`;
});
const failed = computed(() => preflight.value?.checks.filter(({ state }) => state === 'fail').length ?? 0);
const warned = computed(() => preflight.value?.checks.filter(({ state }) => state === 'warn').length ?? 0);
const verdict = computed(() => {
  if (preflight.value === null) return '';
  if (failed.value > 0) return `Fix ${count(failed.value, 'problem')} first.`;
  if (warned.value > 0) return `Ready to join, with ${count(warned.value, 'warning')}.`;
  return 'Ready to join.';
});

/** It stays true while the checks run again, so that the list of guests does not flicker. */
const guestsStop = ref(false);
const withAgent = computed(() => hostIds.filter((id) => fleet.host(id)?.agent.kind === 'running'));

async function check(): Promise<void> {
  preflight.value = null;
  await checking.run(async () => {
    preflight.value = await backend.preflightJoin(clusterId, hostIds);
    guestsStop.value = preflight.value.checks.some(({ id, state }) => id.includes('guests') && state === 'fail');
  });
}

async function join(): Promise<void> {
  await joining.run(async () => {
    drawer.follow(await backend.join(clusterId, hostIds));
    emit('close');
  });
}

void check();
</script>

<template>
  <Dialog
    :title="`Join ${who} to ${clusterName}`"
    description="Both sides are checked first. Nothing changes until you confirm."
    :width="600"
    data-testid="join-dialog"
    @close="emit('close')"
  >
    <div class="stack">
      <template v-if="isOne">
        <div
          v-for="{ id: host, name, nodeId, addresses } in newcomers"
          :key="host"
          class="fields"
          :class="{ several: addresses.length > 1 }"
        >
          <TextField label="Name" :model-value="name" readonly />
          <TextField
            v-for="{ link, address } in addresses"
            :key="link"
            :label="`Address on link ${link}`"
            :model-value="address"
            mono
            readonly
          />
          <Field v-slot="{ id }" label="Node id" class="node-id">
            <TextInput :id="id" :model-value="nodeId" readonly />
          </Field>
        </div>
      </template>
      <div v-else class="frame">
        <table aria-label="Hosts that join">
          <thead>
            <tr>
              <th scope="col">Name</th>
              <th v-for="link in links" :key="link" scope="col">Address on link {{ link }}</th>
              <th scope="col" class="number">Node id</th>
            </tr>
          </thead>
          <tbody>
            <tr v-for="{ id, name, nodeId, addresses } in newcomers" :key="id">
              <th scope="row"><Name :text="name" /></th>
              <td v-for="{ link, address } in addresses" :key="link" class="mono">{{ address }}</td>
              <td class="number">{{ nodeId }}</td>
            </tr>
          </tbody>
        </table>
      </div>
      <p v-if="rule !== null" class="muted" data-testid="join-rule">{{ rule }}</p>
      <Loading v-if="checking.busy.value" :text="`Checking ${who} and ${clusterName}`" />
      <Banner v-if="checking.error.value !== null" tone="bad">
        The checks failed to run. {{ checking.error.value }}
      </Banner>
      <template v-if="preflight !== null">
        <p class="verdict" :class="{ bad: failed > 0 }" role="status">{{ verdict }}</p>
        <CheckList :checks="preflight.checks" />
      </template>
      <template v-if="guestsStop">
        <HostGuests v-for="id in withAgent" :key="id" :host-id="id" @changed="check()" />
      </template>
      <Banner v-if="joining.error.value !== null" tone="bad">{{ joining.error.value }}</Banner>
    </div>
    <template #actions>
      <Button variant="ghost" :icon="RefreshCw" :disabled="checking.busy.value" class="again" @click="check()">
        Check again
      </Button>
      <Button @click="emit('close')">Cancel</Button>
      <Button
        variant="primary"
        :icon="LogIn"
        :busy="joining.busy.value"
        :disabled="preflight === null || failed > 0"
        data-testid="join-confirm"
        @click="join()"
      >
        {{ isOne ? 'Join' : `Join ${hostIds.length} hosts` }}
      </Button>
    </template>
  </Dialog>
</template>

<style scoped>
.fields {
  display: grid;
  grid-template-columns: 1.4fr 1.4fr 0.7fr;
  gap: var(--gap-3);
}

/* Two columns: the name and the id, then the addresses. */
.several {
  grid-template-columns: 1fr 1fr;
}

.several > * {
  order: 1;
}

.several > :first-child,
.several > .node-id {
  order: 0;
}

.frame {
  max-height: 240px;
  overflow-y: auto;
  border: 1px solid var(--line);
  border-radius: var(--radius-3);
}

table {
  width: 100%;
  border-collapse: collapse;
}

th,
td {
  padding: 6px var(--gap-3);
  text-align: left;
}

thead th {
  position: sticky;
  top: 0;
  background: var(--surface-raised);
  color: var(--text-muted);
  font: var(--type-s);
}

tbody tr {
  border-top: 1px solid var(--line);
}

tbody th {
  font-weight: 600;
}

.number {
  text-align: right;
}

.verdict {
  font-weight: 600;
}

.verdict.bad {
  color: var(--bad);
}

.again {
  margin-right: auto;
}
</style>
