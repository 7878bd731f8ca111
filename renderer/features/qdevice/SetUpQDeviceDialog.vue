<script setup lang="ts">
import { computed, ref, shallowRef, watch } from 'vue';
import type { HostView, QDevicePlan } from '../../../electron/host/api.ts';
import { useCall } from '../../shared/connection/call.ts';
import WakeOffer from '../apply/WakeOffer.vue';
import { backend } from '../../shared/connection/backend.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { usePlanAnswers } from '../operation/plan-answers.ts';
import ProcedureView from '../operation/ProcedureView.vue';
import PlannedSteps from '../operation/PlannedSteps.vue';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import DependentAnswers from '../apply/DependentAnswers.vue';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Field from '../../shared/ui/Field.vue';
import Loading from '../../shared/ui/Loading.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import { findHostNamed } from '../../shared/words/host-names.ts';

const { clusterId, typed } = defineProps<{
  clusterId: string;
  /** The QDevice that a draft of corosync.conf names. */
  typed: { readonly host: string; readonly note: string } | null;
}>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const drawer = useDrawer();
const dialogs = useDialogs();

const name = computed(() => fleet.clusters.find(({ id }) => id === clusterId)?.name ?? 'the cluster');
const hostId = ref('');
const typedHost = computed(() => {
  const listed = fleet.hosts.filter(({ id }) => options.value.some(({ value }) => value === id));
  return findHostNamed(listed, [typed?.host ?? null]);
});
/** Set when the chosen host has another address than the draft names. */
const otherAddress = computed(() => {
  const address = fleet.host(hostId.value)?.host.address ?? null;
  return typed?.host && address !== typed.host ? address : null;
});
/** The first host is preselected: one with corosync-qnetd, or else one that is in no cluster. */
const rateAsQDevice = (host: HostView): number => (host.hasQnetd ? 2 : Number(host.clusterId === null));
/** The chosen host stays in the list when its connection is lost. */
const options = computed(() =>
  fleet.hosts
    .filter((host) => host.clusterId !== clusterId)
    .filter((host) => host.connection.kind === 'connected' || host.id === hostId.value)
    .toSorted((a, b) => rateAsQDevice(b) - rateAsQDevice(a))
    .map(({ id, host }) => ({ value: id, text: `${host.name} (${host.address})` })),
);
watch(
  options,
  ([first]) => {
    if (hostId.value === '') hostId.value = (typed?.host ? typedHost.value?.id : first?.value) ?? '';
  },
  { immediate: true },
);
const plan = shallowRef<QDevicePlan | null>(null);
const planning = useCall();
const { answers, form, isComplete } = usePlanAnswers(() => plan.value?.procedure);

const returns = ref(0);

watch(
  [hostId, returns],
  ([chosen]) => {
    plan.value = null;
    if (chosen === '') return;
    void planning.runLatest(async () => {
      const made = await backend.planQDevice(clusterId, chosen);
      // Another host may have been chosen meanwhile.
      if (hostId.value === chosen) plan.value = made;
    });
  },
  { immediate: true },
);

const add = async (): Promise<void> => drawer.follow(await backend.addQDevice(clusterId, hostId.value, answers()));
</script>

<template>
  <ActionDialog
    :title="`Add a QDevice to ${name}`"
    description="An external host that provides a tie-breaking vote."
    :width="600"
    data-testid="qdevice-dialog"
    action="Add"
    action-test-id="qdevice-confirm"
    :disabled="plan === null || !isComplete"
    :act="add"
    @close="emit('close')"
  >
    <WakeOffer :cluster-id="clusterId" @returned="returns += 1" />
    <Banner v-if="typed?.host && hostId === ''" tone="quiet">
      {{ typed.host }} is not among the connected hosts outside {{ name }}. The QDevice setup requires SSH access to
      this host.
      <template #action>
        <Button size="s" @click="dialogs.open({ kind: 'add-host', known: { address: typed.host } })"
          >Add a host…</Button
        >
      </template>
    </Banner>
    <Banner v-else-if="options.length === 0" tone="quiet">
      All connected hosts are nodes of {{ name }}. The QDevice needs a separate host. A small one is enough, because it
      stores no data.
      <template #action>
        <Button size="s" @click="dialogs.open({ kind: 'add-host' })">Add a host…</Button>
      </template>
    </Banner>
    <div v-if="options.length > 0" class="stack">
      <Field
        v-slot="{ id, describedBy }"
        label="Host"
        hint="Do not run the QDevice in a guest of this cluster: it would fail together with the guest’s node."
      >
        <SelectInput :id="id" v-model="hostId" :options="options" :aria-describedby="describedBy" />
      </Field>
      <p v-if="typed !== null" class="muted small-text" data-testid="qdevice-from-draft">
        <template v-if="otherAddress !== null"
          >The nodes will connect to the QDevice at {{ otherAddress }}, not at {{ typed.host }}.</template
        >
        {{ typed.note }}
      </p>
      <Banner v-if="planning.error.value !== null" tone="bad">{{ planning.error.value }}</Banner>
      <template v-else-if="plan === null"><Loading v-if="hostId !== ''" text="Checking the cluster" /></template>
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
