<script setup lang="ts">
import { RefreshCw } from '@lucide/vue';
import { computed, ref, shallowRef, watch } from 'vue';
import { BUNDLED } from '../../../../agent/core/conf/engines.ts';
import { model, parse } from '../../../../agent/core/conf/index.ts';
import { listed, nameOrId } from '../../../../agent/core/conf/named-node.ts';
import { validateClusterName } from '../../../../agent/core/conf/new-file.ts';
import type { BuildRequest, EngineKind, ProcedurePlan } from '../../../../electron/host/api.ts';
import { backend } from '../../../shared/connection/backend.ts';
import { useCall } from '../../../shared/connection/call.ts';
import { useDrawer } from '../../../shared/stores/drawer.ts';
import Banner from '../../../shared/ui/Banner.vue';
import Button from '../../../shared/ui/Button.vue';
import Dialog from '../../../shared/ui/Dialog.vue';
import Field from '../../../shared/ui/Field.vue';
import SelectInput from '../../../shared/ui/SelectInput.vue';
import Switch from '../../../shared/ui/Switch.vue';
import TextField from '../../../shared/ui/TextField.vue';
import FenceDeviceForm from '../../ha/FenceDeviceForm.vue';
import { useFenceDeviceForm } from '../../ha/use-fencing-form.ts';
import { isRefused, usePlanAnswers } from '../../operation/plan-answers.ts';
import ProcedureView from '../../operation/ProcedureView.vue';
import { createDocument } from '../document/document-state.ts';
import { useLocalConf } from '../local-file.ts';
import { listTargets, useBuilding } from './building.ts';
import FitNotice from './FitNotice.vue';

/** Asks for what the file does not say, and shows the one plan that builds its cluster. */
const { documentId } = defineProps<{ documentId: string }>();
const emit = defineEmits<{ close: [] }>();
const building = useBuilding();
const drawer = useDrawer();
const local = useLocalConf();

const TARGET_NAMES = { proxmox: 'Proxmox VE', pacemaker: 'Pacemaker (pcs)', agent: 'Ringmaster agent' };
const ENGINES = [
  { value: BUNDLED, text: 'Bundled engine' },
  { value: 'corosync', text: 'Corosync (needed for HA)' },
] as const;

/** Another window may close the file. */
const document = computed(
  () => local.documents.find(({ id }) => id === documentId) ?? createDocument(documentId, { name: '', text: '' }),
);
const conf = computed(() => model(parse(document.value.text)));
const placed = computed(() => building.listPlaced(document.value));
const hostIds = computed(() => placed.value.flatMap((host) => host?.id ?? []));
const hostOptions = computed(() =>
  building.listCandidates(document.value).map(({ host, id }) => ({ value: id, text: host.name })),
);
const target = computed({
  get: () => building.targetOf(document.value),
  set: (chosen) => building.chooseTarget(document.value, chosen),
});
const targets = computed(() => listTargets(placed.value).map((value) => ({ value, text: TARGET_NAMES[value] })));
const engine = ref<EngineKind>(BUNDLED);
const startsAtBoot = ref(true);

const name = ref(conf.value.totem.clusterName ?? '');
const nameError = computed(() => validateClusterName(name.value.trim(), target.value));
watch([name, nameError], () => nameError.value === null && building.rename(document.value, name.value.trim()));

const device = computed(() => conf.value.quorum.device);
const server = ref(device.value?.host ?? '');
const serverError = ref<string | null>(null);
watch(server, (typed) => (serverError.value = building.setQDeviceHost(document.value, typed.trim())));
const serverHost = computed(() => building.findQDeviceHost(document.value));

const isPlaced = computed(() => building.isPlaced(document.value));
const fits = computed(() => isPlaced.value && building.fitOf(document.value).differences.length === 0);
const nodeNames = computed(() => conf.value.nodelist.map(nameOrId));

const wantsFencing = ref(true);
const asksFencing = computed(() => target.value === 'pacemaker' && wantsFencing.value && fits.value);
const fencing = useFenceDeviceForm(
  computed(() => (asksFencing.value ? hostIds.value : [])),
  nodeNames,
);

/** The plan logs in to the fence devices, which lock an account after a few wrong passwords. So it is made only on request. */
const planned = shallowRef<{ hostIds: string[]; request: BuildRequest; plan: ProcedurePlan } | null>(null);
const { answers, form, isComplete } = usePlanAnswers(() => planned.value?.plan);
const { busy, error, run } = useCall();
const isReading = ref(true);
void run(async () => void (await building.readHosts(document.value))).then(() => (isReading.value = false));

async function makePlan(ids: string[], request: BuildRequest): Promise<void> {
  planned.value = { hostIds: ids, request, plan: await backend.planBuild(ids, request) };
}

async function review(): Promise<void> {
  const devices = asksFencing.value ? fencing.submit() : undefined;
  if (devices === null) return;
  const request = {
    text: document.value.text,
    target: target.value,
    engine: engine.value,
    startsAtBoot: startsAtBoot.value,
    ...(devices && { fencing: devices }),
    ...(serverHost.value && { qdeviceHostId: serverHost.value.id }),
  };
  await run(() => makePlan(hostIds.value, request));
}

async function build(): Promise<void> {
  if (planned.value === null) return;
  const started = await backend.buildCluster(planned.value.hostIds, planned.value.request, answers());
  drawer.follow(started);
  drawer.show(started.operation);
  emit('close');
}

function back(): void {
  planned.value = null;
  error.value = null;
}
</script>

<template>
  <Dialog
    :title="planned === null ? 'Build a cluster' : `Build ${name.trim()} on ${listed(nodeNames)}`"
    :width="640"
    is-at-top
    data-testid="build-dialog"
    @close="emit('close')"
  >
    <div class="stack">
      <template v-if="planned === null">
        <div class="field-pair">
          <TextField v-model="name" label="Cluster name" :error="nameError" autofocus />
          <Field v-slot="{ id }" label="Type">
            <SelectInput :id="id" v-model="target" :options="targets" :disabled="targets.length === 1" />
          </Field>
          <Field v-for="(node, index) in nodeNames" :key="index" v-slot="{ id }" :label="`Host of ${node}`">
            <SelectInput
              :id="id"
              :model-value="placed[index]?.id ?? ''"
              :options="placed[index] ? hostOptions : [{ value: '', text: 'Choose…' }, ...hostOptions]"
              @update:model-value="(hostId) => building.place(documentId, hostId, index)"
            />
          </Field>
          <Field v-if="target === 'agent'" v-slot="{ id }" label="Engine">
            <SelectInput :id="id" v-model="engine" :options="ENGINES" />
          </Field>
        </div>
        <p v-if="!isPlaced" class="muted">
          Choose a host for every node. If one is missing, add it under Hosts, or remove its node from the file.
        </p>
        <FitNotice :document="document" />
        <TextField
          v-if="device !== null"
          v-model="server"
          label="QDevice server"
          :error="serverError"
          :hint="
            serverHost === null
              ? 'This is not a host of the app. It needs no SSH: you run one command there after the build.'
              : `The build sets it up on ${serverHost.host.name}, which the nodes reach at ${serverHost.host.address}.`
          "
        />
        <template v-if="target === 'pacemaker'">
          <label class="row-2"><Switch v-model="startsAtBoot" />Start the cluster at boot</label>
          <label class="row-2"><Switch v-model="wantsFencing" />Set up power fencing</label>
          <FenceDeviceForm v-if="asksFencing" :state="fencing" />
        </template>
      </template>
      <template v-else>
        <ProcedureView v-model:confirmed="form.confirmed" v-model:passwords="form.passwords" :plan="planned.plan" />
        <div v-if="isRefused(planned.plan)">
          <Button
            size="s"
            :icon="RefreshCw"
            :busy="busy"
            @click="run(async () => void (planned && (await makePlan(planned.hostIds, planned.request))))"
            >Check again</Button
          >
        </div>
      </template>
      <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    </div>
    <template #actions>
      <template v-if="planned === null">
        <Button @click="emit('close')">Cancel</Button>
        <Button
          variant="primary"
          :disabled="
            isReading || !fits || nameError !== null || serverError !== null || (asksFencing && fencing.isBusy.value)
          "
          :busy="busy"
          data-testid="build-review"
          @click="review()"
          >Review plan</Button
        >
      </template>
      <template v-else>
        <Button :disabled="busy" @click="back()">Back</Button>
        <Button variant="primary" :disabled="!isComplete" :busy="busy" data-testid="build-confirm" @click="run(build)"
          >Build</Button
        >
      </template>
    </template>
  </Dialog>
</template>
