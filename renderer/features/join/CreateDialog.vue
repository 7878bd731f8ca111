<script setup lang="ts">
import { computed, reactive, ref, shallowRef, watch } from 'vue';
import { listStableAddresses } from '../../../agent/core/conf/stable-addresses.ts';
import { BUNDLED } from '../../../agent/core/conf/engines.ts';
import type { EngineKind, ProcedurePlan } from '../../../electron/host/api.ts';
import { useCall } from '../../shared/connection/call.ts';
import { backend } from '../../shared/connection/backend.ts';
import NetworkCheck from './NetworkCheck.vue';
import { usePlanAnswers } from '../operation/plan-answers.ts';
import ProcedureView from '../operation/ProcedureView.vue';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Field from '../../shared/ui/Field.vue';
import Loading from '../../shared/ui/Loading.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import TextField from '../../shared/ui/TextField.vue';

const { hostId } = defineProps<{ hostId: string }>();
const emit = defineEmits<{ close: [] }>();

const fleet = useFleet();
const drawer = useDrawer();
const founder = computed(() => fleet.host(hostId));
const hostName = computed(() => founder.value?.host.name ?? 'this host');
/** Proxmox VE creates the cluster with its own pvecm, and always on Corosync. */
const usesOwnTool = computed(() => (founder.value?.foreign ?? null) !== null);
const form = reactive<{ clusterName: string; engine: EngineKind; link0: string; link1: string }>({
  clusterName: '',
  engine: BUNDLED,
  link0: '',
  link1: '',
});
const tried = ref(false);
const creating = useCall();

const problem = computed(() => clusterNameProblem(form.clusterName));
const addresses = computed(() =>
  listStableAddresses(founder.value?.report?.addresses ?? [])
    .filter(({ address }) => !address.startsWith('127.') && address !== '::1' && !address.startsWith('fe80:'))
    .map(({ address, interface: device }) => ({ value: address, text: `${address} (${device})` })),
);
const onLink0 = computed(() => [{ value: '', text: 'Automatic (resolve the host name)' }, ...addresses.value]);
/** A second link needs an address of its own: the first one cannot be automatic then. */
const onLink1 = computed(() => [
  { value: '', text: 'None' },
  ...addresses.value.filter(({ value }) => value !== form.link0),
]);
watch(
  () => form.link0,
  (address) => {
    if (address === '' || address === form.link1) form.link1 = '';
  },
);
const links = computed(() =>
  [form.link0, form.link1].flatMap((address, link) => (address === '' ? [] : [{ link, address, priority: null }])),
);
const engines: readonly { value: EngineKind; text: string }[] = [
  { value: BUNDLED, text: 'Bundled engine (included with the agent)' },
  { value: 'corosync', text: 'Corosync (installed if missing)' },
];

function clusterNameProblem(typed: string): string | null {
  const name = typed.trim();
  if (name === '') return 'Enter a name.';
  if (name.length > 15) return 'The name must not be longer than 15 characters.';
  if (!/^[A-Za-z0-9-]+$/.test(name)) return 'Only letters, digits and dashes are allowed.';
  if (name.startsWith('-') || name.endsWith('-')) return 'The name must start and end with a letter or a digit.';
  // Packets of two clusters with one name could not be told apart, nor could their pages.
  if (fleet.clusters.some((cluster) => cluster.name === name)) return `A cluster named ${name} already exists.`;
  return null;
}

const request = computed(() => ({
  clusterName: form.clusterName.trim(),
  engine: usesOwnTool.value ? ('corosync' as const) : form.engine,
  links: links.value,
  linkMode: null,
  nodeId: null,
  votes: 1,
}));
const plan = shallowRef<ProcedurePlan | null>(null);
const planning = useCall();
const { form: planForm, isComplete } = usePlanAnswers(() => plan.value);
watch(request, (asked) => {
  if (!usesOwnTool.value) return;
  if (problem.value !== null) plan.value = null;
  else
    void planning.runLatest(async () => {
      const planned = await backend.planCreation(hostId, asked);
      if (request.value === asked) plan.value = planned;
    });
});

async function create(): Promise<void> {
  tried.value = true;
  if (problem.value !== null || !isComplete.value) return;
  await creating.run(async () => {
    drawer.follow(await backend.createCluster(hostId, request.value));
    emit('close');
  });
}
</script>

<template>
  <Dialog
    :title="`Create a cluster on ${hostName}`"
    :description="`${hostName} becomes the first node. Other hosts can join later.`"
    :width="520"
    data-testid="create-dialog"
    @close="emit('close')"
  >
    <form id="create-cluster" class="stack" novalidate @submit.prevent="create()">
      <p v-if="!usesOwnTool" class="muted" data-testid="create-kind">
        This creates a cluster that the Ringmaster agent manages, with its own /etc/pve. It is not a Proxmox VE cluster,
        and pcs and crmsh do not manage it. To create one of theirs, run <code>pcs cluster setup</code> or
        <code>crm cluster init</code> on the host.
      </p>
      <TextField
        v-model="form.clusterName"
        label="Cluster name"
        :hint="`Up to 15 letters, digits and dashes. ${usesOwnTool ? 'The name cannot be changed later.' : 'Renaming the cluster later interrupts cluster communication for a few seconds.'}`"
        :error="tried ? problem : null"
        placeholder="prod"
        autofocus
      />
      <Field
        v-slot="{ id, describedBy }"
        label="Address on link 0"
        hint="The network for cluster traffic between the nodes."
      >
        <SelectInput :id="id" v-model="form.link0" :options="onLink0" :aria-describedby="describedBy" />
      </Field>
      <Field
        v-if="form.link0 !== '' && onLink1.length > 1"
        v-slot="{ id, describedBy }"
        label="Address on link 1"
        hint="A redundant link keeps the cluster running if link 0 fails. Every node needs an address on this network."
      >
        <SelectInput :id="id" v-model="form.link1" :options="onLink1" :aria-describedby="describedBy" />
      </Field>
      <Field
        v-if="!usesOwnTool"
        v-slot="{ id, describedBy }"
        label="Engine"
        hint="Provides cluster membership and messaging. All nodes of a cluster use the same engine."
      >
        <SelectInput :id="id" v-model="form.engine" :options="engines" :aria-describedby="describedBy" />
      </Field>
      <NetworkCheck :host-id="hostId" />
      <Banner v-if="planning.error.value !== null" tone="bad">{{ planning.error.value }}</Banner>
      <ProcedureView
        v-else-if="plan !== null"
        v-model:confirmed="planForm.confirmed"
        v-model:passwords="planForm.passwords"
        :plan="plan"
      />
      <Loading v-else-if="planning.busy.value" text="Checking the host" />
      <Banner v-if="creating.error.value !== null" tone="bad">{{ creating.error.value }}</Banner>
    </form>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button variant="primary" type="submit" form="create-cluster" :disabled="!isComplete" :busy="creating.busy.value"
        >Create</Button
      >
    </template>
  </Dialog>
</template>
