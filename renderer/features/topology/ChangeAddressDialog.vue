<script setup lang="ts">
import { computed, onMounted, reactive, ref, shallowRef, watch } from 'vue';
import { listNames } from '../../../agent/core/health/presenter/names.ts';
import type { AddressChangeRequest, AddressProcedure, NodeInterfaces } from '../../../electron/host/api.ts';
import DependentAnswers from '../apply/DependentAnswers.vue';
import WakeOffer from '../apply/WakeOffer.vue';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { usePlanAnswers } from '../operation/plan-answers.ts';
import ProcedureView from '../operation/ProcedureView.vue';
import type { AddressSubject } from '../../shared/stores/dialog-kinds.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Field from '../../shared/ui/Field.vue';
import Loading from '../../shared/ui/Loading.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import TextField from '../../shared/ui/TextField.vue';
import TextInput from '../../shared/ui/TextInput.vue';
import {
  findLostGateway,
  listLinkRows,
  listNetworks,
  moveToSubnet,
  proposeAddresses,
  toRequest,
} from '../addresses/address-form.ts';

/** Changes the address of one node or the subnet of all nodes, or gives free interfaces their addresses for a new link. */
const { clusterId, subject } = defineProps<{ clusterId: string; subject: AddressSubject }>();
const emit = defineEmits<{ close: [] }>();
const drawer = useDrawer();
const cluster = useFleet().clusters.find(({ id }) => id === clusterId);
const isNewLink = subject.kind === 'new-link';
const onlyNode = subject.kind === 'node' ? subject.nodeId : null;

const nodes = shallowRef<readonly NodeInterfaces[] | null>(null);
const networks = computed(() =>
  listNetworks(nodes.value ?? []).filter(
    ({ rows }) => onlyNode === null || rows.some(({ nodeId }) => nodeId === onlyNode),
  ),
);
const chosenSubnet = ref('');
const networkOptions = computed(() =>
  networks.value.map(({ link, subnet }) => ({
    value: subnet,
    text: link === null ? subnet : `${subnet} (link ${link})`,
  })),
);
const rows = computed(() => {
  if (isNewLink) return listLinkRows(nodes.value ?? []);
  const all = networks.value.find(({ subnet }) => subnet === chosenSubnet.value)?.rows ?? [];
  return all.filter(({ nodeId }) => onlyNode === null || nodeId === onlyNode);
});

/** A link needs an interface on every node, so the form is of no use while one node has none. */
const withoutNic = computed(() => rows.value.flatMap(({ name, nics }) => (isNewLink && nics.length === 0 ? name : [])));

const newSubnet = ref('');
const values = reactive({ addresses: new Map<number, string>(), nics: new Map<number, string>(), gateway: '' });
const lostGateway = computed(() => findLostGateway(rows.value, values.addresses));
const request = computed(() =>
  toRequest(rows.value, { ...values, gateway: lostGateway.value === null ? '' : values.gateway }),
);

watch([newSubnet, chosenSubnet], () => {
  if (onlyNode !== null) return;
  values.addresses = proposeAddresses(nodes.value ?? [], rows.value, newSubnet.value);
  values.gateway = (lostGateway.value && moveToSubnet(lostGateway.value, newSubnet.value)?.replace(/\/.*/, '')) ?? '';
});

const reading = useCall();
const read = (): Promise<boolean> =>
  reading.run(async () => {
    nodes.value = await backend.nodeInterfaces(clusterId);
    if (subject.kind === 'new-link') return;
    chosenSubnet.value = (networks.value.find(({ link }) => link === subject.link) ?? networks.value[0])?.subnet ?? '';
    if (subject.kind === 'node') values.addresses.set(subject.nodeId, subject.typed ?? '');
    else newSubnet.value = subject.typed ?? '';
  });
onMounted(read);

const planned = shallowRef<{ readonly request: AddressChangeRequest; readonly plan: AddressProcedure } | null>(null);
const isRefused = computed(() => planned.value?.plan.checks.some(({ state }) => state === 'fail') === true);
/** The description promises that workloads keep running, which then depends on what the administrator confirms. */
const hasConditions = computed(() => (planned.value?.plan.confirmations.length ?? 0) > 0);
const { answers, form, isComplete } = usePlanAnswers(() => planned.value?.plan);
const working = useCall();
const review = (wanted: AddressChangeRequest): Promise<boolean> =>
  working.run(
    async () => void (planned.value = { request: wanted, plan: await backend.planAddressChange(clusterId, wanted) }),
  );
const start = (wanted: AddressChangeRequest): Promise<boolean> =>
  working.run(async () => {
    drawer.follow(await backend.changeAddresses(clusterId, wanted, answers()));
    emit('close');
  });

const nodeName = cluster?.members.find(({ nodeId }) => nodeId === onlyNode)?.name;
const { action, description, title } = {
  node: {
    title: `Change the address of ${nodeName}`,
    action: 'Change address',
    description: 'The node keeps its old address until the new one works. Workloads keep running.',
  },
  subnet: {
    title: `Change a subnet of ${cluster?.name}`,
    action: 'Change addresses',
    description: 'The nodes keep their old addresses until the new ones work. Workloads keep running.',
  },
  'new-link': {
    title: `Add a link to ${cluster?.name}`,
    action: 'Add link',
    description:
      'A free interface of each node gets an address. If the link does not connect all nodes, the change is rolled back.',
  },
}[subject.kind];
</script>

<template>
  <Dialog
    :title="title"
    :description="isRefused || hasConditions || withoutNic.length > 0 ? '' : description"
    :width="640"
    data-testid="change-address-dialog"
    @close="emit('close')"
  >
    <div v-if="reading.error.value !== null" class="stack">
      <WakeOffer :cluster-id="clusterId" @returned="read()" />
      <Banner tone="bad">
        {{ reading.error.value }}
        <template #action><Button size="s" @click="read()">Check again</Button></template>
      </Banner>
    </div>
    <Loading v-else-if="nodes === null" text="Reading the network interfaces" />
    <Banner v-else-if="withoutNic.length > 0" tone="warn" data-testid="no-free-interface">
      {{ listNames(withoutNic) }} {{ withoutNic.length === 1 ? 'has' : 'have' }} no free interface. A free interface has
      no IPv4 address, and is in no bridge or bond. Add a NIC or a VLAN interface, and check again. If the nodes already
      have addresses on a second network, cancel and choose those under <em>Add link</em>.
      <template #action><Button size="s" :busy="reading.busy.value" @click="read()">Check again</Button></template>
    </Banner>
    <div v-else class="stack">
      <template v-if="planned !== null">
        <DependentAnswers v-if="!isRefused" :answers="planned.plan.uses" />
        <ProcedureView v-model:confirmed="form.confirmed" v-model:passwords="form.passwords" :plan="planned.plan" />
      </template>
      <template v-else>
        <div v-if="onlyNode === null || networks.length > 1" class="pair">
          <Field v-if="!isNewLink" v-slot="{ id }" label="Network">
            <SelectInput :id="id" v-model="chosenSubnet" :options="networkOptions" />
          </Field>
          <TextField
            v-if="onlyNode === null"
            v-model="newSubnet"
            label="New subnet"
            placeholder="10.10.10.0/24"
            mono
            data-testid="new-subnet"
          />
        </div>
        <table class="table full-table">
          <thead>
            <tr>
              <th scope="col">Node</th>
              <th scope="col">Interface</th>
              <th v-if="!isNewLink" scope="col">Current address</th>
              <th scope="col">New address</th>
            </tr>
          </thead>
          <tbody>
            <tr v-for="{ nodeId, name, current, nics } in rows" :key="nodeId">
              <th scope="row">{{ name }}</th>
              <template v-if="current !== null">
                <td class="code">{{ current.device }}</td>
                <td class="code">{{ current.address }}/{{ current.prefix }}</td>
              </template>
              <td v-else>
                <SelectInput
                  :model-value="values.nics.get(nodeId) ?? nics[0] ?? ''"
                  :options="nics.map((nic) => ({ value: nic, text: nic }))"
                  :aria-label="`Interface of ${name}`"
                  @update:model-value="values.nics.set(nodeId, $event)"
                />
              </td>
              <td class="typed">
                <TextInput
                  :model-value="values.addresses.get(nodeId) ?? ''"
                  :aria-label="`New address of ${name}`"
                  mono
                  @update:model-value="values.addresses.set(nodeId, $event)"
                />
              </td>
            </tr>
          </tbody>
        </table>
        <TextField
          v-if="lostGateway !== null"
          v-model="values.gateway"
          label="New gateway"
          :hint="`The current gateway, ${lostGateway.address}, is not in the new subnet.`"
          mono
          data-testid="new-gateway"
        />
      </template>
      <Banner v-if="working.error.value !== null" tone="bad" data-testid="address-refused">{{
        working.error.value
      }}</Banner>
    </div>
    <template #actions>
      <template v-if="planned !== null">
        <Button @click="planned = null">Back</Button>
        <Button
          variant="primary"
          :disabled="!isComplete"
          :busy="working.busy.value"
          data-testid="start-address-change"
          @click="start(planned.request)"
        >
          {{ action }}
        </Button>
      </template>
      <template v-else>
        <Button @click="emit('close')">Cancel</Button>
        <Button
          v-if="withoutNic.length === 0"
          variant="primary"
          :disabled="request === null"
          :busy="working.busy.value"
          data-testid="review-address-change"
          @click="request !== null && review(request)"
        >
          Review
        </Button>
      </template>
    </template>
  </Dialog>
</template>

<style scoped>
.pair {
  display: grid;
  grid-template-columns: 1fr 1fr;
  gap: var(--gap-4);
}

th,
td {
  padding: 5px var(--gap-4) 5px 0;
  text-align: left;
  vertical-align: baseline;
}

thead th {
  padding-bottom: 2px;
  color: var(--text-muted);
  font: var(--type-s);
  font-weight: 600;
}

.code {
  font: var(--type-code);
}

.typed {
  width: 200px;
  padding-right: 0;
}
</style>
