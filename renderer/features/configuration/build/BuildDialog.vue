<script setup lang="ts">
import { RefreshCw } from '@lucide/vue';
import { watchDebounced } from '@vueuse/core';
import { computed, ref, shallowRef, watch } from 'vue';
import { BUNDLED } from '../../../../agent/core/conf/engines.ts';
import { model, parse } from '../../../../agent/core/conf/index.ts';
import { nameOrId } from '../../../../agent/core/conf/named-node.ts';
import { validateClusterName } from '../../../../agent/core/conf/new-file.ts';
import type { BuildRequest, EngineKind, ProcedurePlan } from '../../../../electron/host/api.ts';
import { backend } from '../../../shared/connection/backend.ts';
import { useCall } from '../../../shared/connection/call.ts';
import { useDrawer } from '../../../shared/stores/drawer.ts';
import ActionDialog from '../../../shared/ui/ActionDialog.vue';
import Banner from '../../../shared/ui/Banner.vue';
import Button from '../../../shared/ui/Button.vue';
import Field from '../../../shared/ui/Field.vue';
import Loading from '../../../shared/ui/Loading.vue';
import SelectInput from '../../../shared/ui/SelectInput.vue';
import Switch from '../../../shared/ui/Switch.vue';
import TextField from '../../../shared/ui/TextField.vue';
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
const PLAN_AFTER_MS = 600;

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

const isPlaced = computed(() => building.isPlaced(document.value));
const isReady = computed(
  () => isPlaced.value && nameError.value === null && building.fitOf(document.value).differences.length === 0,
);
const request = computed((): BuildRequest => ({
  text: document.value.text,
  target: target.value,
  engine: engine.value,
  startsAtBoot: startsAtBoot.value,
}));
/** Each snapshot gives new objects, which must not plan again. */
const choices = computed(() => JSON.stringify([hostIds.value, request.value, isReady.value]));

const plan = shallowRef<ProcedurePlan | null>(null);
const planning = useCall();
const { answers, form, isComplete } = usePlanAnswers(() => plan.value);

async function check(): Promise<void> {
  const asked = choices.value;
  plan.value = null;
  await planning.runLatest(async () => {
    await building.readHosts(document.value);
    const planned = isReady.value ? await backend.planBuild(hostIds.value, request.value) : null;
    if (asked === choices.value) plan.value = planned;
  });
}
watch(choices, () => (plan.value = null));
watchDebounced(choices, check, { debounce: PLAN_AFTER_MS });
void check();

async function build(): Promise<void> {
  const started = await backend.buildCluster(hostIds.value, request.value, answers());
  drawer.follow(started);
  drawer.show(started.operation);
}
</script>

<template>
  <ActionDialog
    title="Build a cluster"
    action="Build"
    action-test-id="build-confirm"
    :width="620"
    is-at-top
    :disabled="plan === null || !isComplete"
    :act="build"
    data-testid="build-dialog"
    @close="emit('close')"
  >
    <div class="field-pair">
      <TextField v-model="name" label="Cluster name" :error="nameError" autofocus />
      <Field v-slot="{ id }" label="Type">
        <SelectInput :id="id" v-model="target" :options="targets" :disabled="targets.length === 1" />
      </Field>
      <Field v-for="(node, index) in conf.nodelist" :key="index" v-slot="{ id }" :label="`Host of ${nameOrId(node)}`">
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
    <label v-if="target === 'pacemaker'" class="row-2"><Switch v-model="startsAtBoot" />Start the cluster at boot</label>
    <FitNotice :document="document" />
    <Banner v-if="planning.error.value !== null" tone="bad">
      {{ planning.error.value }}
      <template #action><Button size="s" :icon="RefreshCw" @click="check()">Check again</Button></template>
    </Banner>
    <p v-else-if="!isPlaced" class="muted">
      Choose a host for every node. If one is missing, add it under Hosts, or remove its node from the file.
    </p>
    <template v-else-if="plan !== null">
      <ProcedureView v-model:confirmed="form.confirmed" v-model:passwords="form.passwords" :plan="plan" />
      <div v-if="isRefused(plan)"><Button size="s" :icon="RefreshCw" @click="check()">Check again</Button></div>
    </template>
    <Loading v-else-if="isReady" text="Checking the hosts and their links" />
  </ActionDialog>
</template>
