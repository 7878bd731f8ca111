<script setup lang="ts">
import { refDebounced } from '@vueuse/core';
import { computed, ref, shallowRef, watch } from 'vue';
import { deviceOf } from '../../../agent/core/conf/device.ts';
import { QNETD_PORT } from '../../../agent/core/conf/model.ts';
import type { HostView, QDevicePlan, QDeviceServer } from '../../../electron/host/api.ts';
import { useCall } from '../../shared/connection/call.ts';
import WakeOffer from '../apply/WakeOffer.vue';
import { backend } from '../../shared/connection/backend.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import CheckList from '../health/CheckList.vue';
import { usePlanAnswers } from '../operation/plan-answers.ts';
import ProcedureView from '../operation/ProcedureView.vue';
import PlannedSteps from '../operation/PlannedSteps.vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import DependentAnswers from '../apply/DependentAnswers.vue';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Banner from '../../shared/ui/Banner.vue';
import Field from '../../shared/ui/Field.vue';
import Loading from '../../shared/ui/Loading.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import TextField from '../../shared/ui/TextField.vue';
import { findHostNamed } from '../../shared/words/host-names.ts';
import ServerExchange from './ServerExchange.vue';

const { clusterId, typed } = defineProps<{
  clusterId: string;
  /** The QDevice that a draft of corosync.conf names. */
  typed: { readonly host: string; readonly port?: number; readonly note: string; readonly drawn?: string } | null;
}>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const drawer = useDrawer();

const WITHOUT_SSH = '';

const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId));
const name = computed(() => cluster.value?.name ?? 'the cluster');
/** The host of a QDevice that the cluster has already, and that needs new certificates. */
const present = cluster.value?.quorum.witness?.host;
const named = present ?? typed?.host;
const hostId = ref(WITHOUT_SSH);
/** The first host is preselected: one with corosync-qnetd, or else one that is in no cluster. */
const rateAsQDevice = (host: HostView): number => (host.hasQnetd ? 2 : Number(host.clusterId === null));
/** The chosen host stays in the list when its connection is lost. */
const hosts = computed(() =>
  fleet.hosts
    .filter((host) => host.clusterId !== clusterId)
    .filter((host) => host.connection.kind === 'connected' || host.id === hostId.value)
    .toSorted((a, b) => rateAsQDevice(b) - rateAsQDevice(a)),
);
const options = computed(() => [
  ...hosts.value.map(({ id, host }) => ({ value: id, text: `${host.name} (${host.address})` })),
  ...(cluster.value?.simulated === true && hostId.value !== WITHOUT_SSH
    ? []
    : [{ value: WITHOUT_SSH, text: 'A server or container without SSH' }]),
]);
function findFirstChoice(): HostView | undefined {
  if (present !== undefined) return hosts.value.find(({ host }) => host.address === present);
  return named ? (findHostNamed(hosts.value, [named]) ?? undefined) : hosts.value[0];
}
hostId.value = findFirstChoice()?.id ?? WITHOUT_SSH;
/** Set when the chosen host has another address than the draft names. */
const otherAddress = computed(() => {
  const address = fleet.host(hostId.value)?.host.address ?? null;
  return typed?.host && address !== typed.host ? address : null;
});

const address = ref(named ?? '');
const port = ref(String(typed?.port ?? deviceOf(typed?.drawn ?? '')?.port ?? QNETD_PORT));
const portError = computed(() =>
  /^[1-9]\d*$/.test(port.value.trim()) && Number(port.value) <= 65_535 ? null : 'Enter 1 to 65535.',
);
/** The plan has the nodes connect to the server, so it waits until the user has left a field. */
const entered = ref({ address: address.value, port: port.value });
const enter = () => (entered.value = { address: address.value, port: port.value });
const isEntered = computed(() => entered.value.address === address.value && entered.value.port === port.value);
const answer = ref('');
// The host that the draft names may still be connecting.
watch(
  () => (named ? findFirstChoice()?.id : undefined),
  (id) => {
    if (id !== undefined && hostId.value === WITHOUT_SSH && answer.value === '') hostId.value = id;
  },
);
const settledAnswer = refDebounced(answer, 300);

const server = computed((): QDeviceServer | null => {
  if (!isEntered.value || portError.value !== null || answer.value !== settledAnswer.value) return null;
  const settings = present === undefined ? { port: Number(port.value), drawn: typed?.drawn } : {};
  if (hostId.value !== WITHOUT_SSH) return { ...settings, hostId: hostId.value };
  return address.value.trim() === '' ? null : { ...settings, address: address.value.trim(), answer: answer.value };
});

const plan = shallowRef<QDevicePlan | null>(null);
const planning = useCall();
const { answers, form, isComplete } = usePlanAnswers(() => plan.value?.procedure);
/** The failed checks that are known before the server has answered. */
const obstacles = computed(() =>
  (plan.value?.procedure?.checks ?? []).filter(({ id, state }) => state === 'fail' && id !== 'qdevice-no-answer'),
);

/** The first check begins when a field loses the focus. A new line would then move the button away from under the click. */
const isCheckShown = computed(() => server.value !== null && (hostId.value !== WITHOUT_SSH || answer.value !== ''));

const returns = ref(0);

watch(
  [server, returns],
  ([chosen]) => {
    plan.value = null;
    planning.error.value = null;
    if (chosen === null) return;
    void planning.runLatest(async () => {
      const made = await backend.planQDevice(clusterId, chosen);
      // Another server may have been chosen meanwhile.
      if (server.value === chosen) plan.value = made;
    });
  },
  { immediate: true },
);

async function add(): Promise<void> {
  if (server.value !== null) drawer.follow(await backend.addQDevice(clusterId, server.value, answers()));
}
</script>

<template>
  <ActionDialog
    :title="present === undefined ? `Add a QDevice to ${name}` : `Reconnect the QDevice of ${name}`"
    :description="
      present === undefined
        ? 'An external host that provides a tie-breaking vote.'
        : `The nodes get new credentials from ${present}. corosync.conf does not change.`
    "
    :width="600"
    data-testid="qdevice-dialog"
    :action="present === undefined ? 'Add' : 'Reconnect'"
    action-test-id="qdevice-confirm"
    :disabled="plan === null || plan.needsAnswer || !isComplete"
    :act="add"
    @close="emit('close')"
  >
    <WakeOffer :cluster-id="clusterId" @returned="returns += 1" />
    <div class="stack">
      <template v-if="present === undefined">
        <Field
          v-slot="{ id, describedBy }"
          label="Host"
          hint="Do not run the QDevice in a guest of this cluster: it would fail together with the guest’s node."
        >
          <SelectInput :id="id" v-model="hostId" :options="options" :aria-describedby="describedBy" />
        </Field>
        <div class="server">
          <TextField
            v-if="hostId === WITHOUT_SSH"
            v-model="address"
            label="Address"
            @change="enter()"
            @blur="enter()"
          />
          <TextField v-model="port" label="TCP port" :error="portError" @change="enter()" @blur="enter()" />
        </div>
      </template>
      <p v-if="typed?.note || otherAddress" class="muted small-text" data-testid="qdevice-from-draft">
        <template v-if="otherAddress !== null"
          >The nodes will connect to the QDevice at {{ otherAddress }}, not at {{ typed?.host }}.</template
        >
        {{ typed?.note }}
      </p>
      <ServerExchange v-if="hostId === WITHOUT_SSH" v-model="answer" :cluster-id="clusterId" />
      <Banner v-if="planning.error.value !== null" tone="bad">{{ planning.error.value }}</Banner>
      <template v-else-if="plan === null"><Loading v-if="isCheckShown" text="Checking the cluster" /></template>
      <template v-else-if="plan.needsAnswer"><CheckList v-if="obstacles.length > 0" :checks="obstacles" /></template>
      <ProcedureView
        v-else-if="plan.procedure !== undefined"
        v-model:confirmed="form.confirmed"
        v-model:passwords="form.passwords"
        :plan="plan.procedure"
      />
      <template v-else>
        <div class="words stack-2" data-testid="qdevice-plan">
          <p v-for="sentence in plan.sentences" :key="sentence">{{ sentence }}</p>
        </div>
        <DependentAnswers :answers="plan.dependents" />
        <PlannedSteps :steps="plan.steps" aria-label="Steps" />
      </template>
    </div>
  </ActionDialog>
</template>

<style scoped>
.server {
  display: grid;
  grid-template-columns: 1fr 8em;
  gap: var(--gap-3);
}

.server > :only-child {
  width: 8em;
}
</style>
