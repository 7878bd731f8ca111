<script setup lang="ts">
import { Trash2 } from '@lucide/vue';
import { computed, reactive, watch } from 'vue';
import AddressField from './AddressField.vue';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import { whyUnavailable } from '../../shared/words/procedure-words.ts';
import { commonNetworks, linksOf, newLink, requestFrom, rowsFor } from './choices.ts';
import { useLiveChange } from './live-change.ts';
import LivePlanView from './LivePlanView.vue';

/** Changes the addresses of a link, or adds or removes a link, while the cluster runs. */
const { clusterId, link } = defineProps<{ clusterId: string; link: number | null }>();
const emit = defineEmits<{ close: [] }>();

const dialogs = useDialogs();
const fleet = useFleet();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId) ?? null);
const name = computed(() => cluster.value?.name ?? 'the cluster');
const created = computed(() => (cluster.value === null ? null : newLink(cluster.value)));
const isOnlyLink = computed(() => cluster.value === null || linksOf(cluster.value).length < 2);
const rows = computed(() => (cluster.value === null ? [] : rowsFor(cluster.value, fleet.hosts, link)));
const networks = computed(() => commonNetworks(rows.value));

const chosen = reactive(new Map<number, string>());
const request = computed(() => requestFrom(link, created.value, rows.value, chosen));
const { planned, planning, starting, plan, start } = useLiveChange(clusterId, () => emit('close'));

const title = computed(() =>
  link === null ? `Add link ${created.value ?? ''} to ${name.value}` : `Addresses of ${name.value} on link ${link}`,
);
const about =
  link === null
    ? 'A redundant network between the nodes. If one link fails, the cluster fails over to another.'
    : 'The old addresses stay in use until all nodes can reach each other at the new ones.';
function chooseNetwork(network: string): void {
  for (const [nodeId, address] of networks.value.get(network) ?? []) chosen.set(nodeId, address);
}
const isChosen = (network: string): boolean =>
  [...(networks.value.get(network) ?? [])].every(([nodeId, address]) => chosen.get(nodeId) === address);

// With one network to move to there is nothing to choose.
watch(
  networks,
  (found) => {
    const [only, second] = [...found.keys()];
    if (chosen.size === 0 && only !== undefined && second === undefined) chooseNetwork(only);
  },
  { immediate: true },
);
</script>

<template>
  <Dialog
    :title="title"
    :description="planned === null ? about : ''"
    :width="640"
    data-testid="addresses-dialog"
    @close="emit('close')"
  >
    <div v-if="planned !== null" class="stack">
      <LivePlanView :plan="planned.plan" />
      <Banner v-if="starting.error.value !== null" tone="bad">{{ starting.error.value }}</Banner>
    </div>
    <div v-else class="stack">
      <div v-if="networks.size > 0" class="row-2 wraps">
        <span class="muted">{{ link === null ? 'Use network' : 'Move all nodes to' }}</span>
        <button
          v-for="network in networks.keys()"
          :key="network"
          type="button"
          class="network"
          :aria-pressed="isChosen(network)"
          :data-testid="`network-${network}`"
          @click="chooseNetwork(network)"
        >
          {{ network }}
        </button>
      </div>
      <table class="table full-table">
        <thead>
          <tr>
            <th scope="col">Node</th>
            <th v-if="link !== null" scope="col">Current</th>
            <th scope="col">{{ link === null ? 'Address' : 'New' }}</th>
          </tr>
        </thead>
        <tbody>
          <tr v-for="row in rows" :key="row.nodeId" :data-testid="`address-row-${row.nodeId}`">
            <th scope="row">{{ row.name }}</th>
            <td v-if="link !== null" class="now">{{ row.now ?? 'none' }}</td>
            <td>
              <AddressField
                :value="chosen.get(row.nodeId) ?? row.now ?? ''"
                :offers="row.offers"
                :label="`New address of ${row.name}`"
                placeholder="select an address"
                @set="(address) => chosen.set(row.nodeId, address)"
              />
              <span v-if="row.hint !== null" class="hint">{{ row.hint }}</span>
            </td>
          </tr>
        </tbody>
      </table>
      <Banner v-if="planning.error.value !== null" tone="bad" data-testid="addresses-refused">
        {{ planning.error.value }}
      </Banner>
    </div>
    <template #actions>
      <template v-if="planned !== null">
        <Button @click="planned = null">Back</Button>
        <Button
          variant="primary"
          :busy="starting.busy.value"
          data-testid="change-addresses"
          @click="start(planned.request)"
        >
          {{ planned.request.kind === 'remove-link' ? 'Remove link' : link === null ? 'Add link' : 'Change addresses' }}
        </Button>
      </template>
      <template v-else>
        <Button
          v-if="link !== null && !isOnlyLink"
          variant="ghost"
          :icon="Trash2"
          class="left"
          data-testid="remove-link"
          @click="plan({ kind: 'remove-link', link })"
        >
          Remove link {{ link }}…
        </Button>
        <Button
          v-if="link === null && cluster !== null && whyUnavailable(cluster, 'addressChange') === null"
          variant="ghost"
          class="left"
          data-testid="assign-nics"
          @click="dialogs.open({ kind: 'change-address', clusterId, subject: { kind: 'new-link' } })"
        >
          Use free interfaces…
        </Button>
        <Button @click="emit('close')">Cancel</Button>
        <Button
          variant="primary"
          :disabled="request === null"
          :busy="planning.busy.value"
          data-testid="review-addresses"
          @click="request !== null && plan(request)"
        >
          Review
        </Button>
      </template>
    </template>
  </Dialog>
</template>

<style scoped>
.network {
  height: 28px;
  padding: 0 10px;
  border: 1px solid var(--line-control);
  border-radius: var(--radius-full);
  background: none;
  color: var(--text);
  font: var(--type-code);
  cursor: pointer;
}

.network:hover {
  background: var(--surface-hover);
}

.network[aria-pressed='true'] {
  border-color: var(--accent);
  background: var(--accent-soft);
  color: var(--accent);
}

th,
td {
  padding: 5px var(--gap-4) 5px 0;
  text-align: left;
  vertical-align: baseline;
}

td:last-child,
th:last-child {
  width: 340px;
  padding-right: 0;
}

thead th {
  padding-bottom: 2px;
  color: var(--text-muted);
  font: var(--type-s);
  font-weight: 600;
}

.now {
  font: var(--type-code);
}

.hint {
  display: block;
  margin-top: 2px;
  color: var(--text-muted);
  font: var(--type-s);
}

.left {
  margin-right: auto;
}

td :deep(.select) {
  width: 100%;
}
</style>
