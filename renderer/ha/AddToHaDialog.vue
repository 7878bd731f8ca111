<script setup lang="ts">
import { computed, onMounted, reactive, ref, shallowRef, watch } from 'vue';
import type { GuestView, HaRequest, HaPlan } from '../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import { useCall } from '../connection/call.ts';
import { nameOf } from '../guests/guest-facts.ts';
import { useGuests } from '../guests/guests.ts';
import CheckList from '../join/CheckList.vue';
import { useDrawer } from '../operation/drawer.ts';
import PlannedSteps from '../operation/PlannedSteps.vue';
import { useFleet } from '../stores/fleet.ts';
import ActionDialog from '../ui/ActionDialog.vue';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import Field from '../ui/Field.vue';
import Loading from '../ui/Loading.vue';
import SelectInput from '../ui/SelectInput.vue';
import TextField from '../ui/TextField.vue';
import { texts } from '../words/texts/ha.ts';
import { EMPTY_FORM, fencingOf, type FencingForm } from './fencing-form.ts';

/** Shows what keeping a guest running takes, asks for what only a person knows, and carries it out. */
const { clusterId, given } = defineProps<{ clusterId: string; given: GuestView | null }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const store = useGuests();
const drawer = useDrawer();

const options = computed(() =>
  (store.guests ?? [])
    .filter(({ isTemplate }) => !isTemplate)
    .map((guest) => ({ value: `${guest.vmid}`, text: `${nameOf(guest)} (${guest.vmid})` })),
);
const chosen = ref(`${given?.vmid ?? ''}`);
/** The guests may still be on their way when the dialog opens. */
watch(
  options,
  ([first]) => {
    if (chosen.value === '' && first !== undefined) chosen.value = first.value;
  },
  { immediate: true },
);
const guest = computed(() => store.guests?.find(({ vmid }) => `${vmid}` === chosen.value) ?? given);
const title = computed(() => (guest.value === null ? texts.addOne : texts.addTitle(nameOf(guest.value))));

const nodes = computed(() => fleet.clusters.find(({ id }) => id === clusterId)?.members.map(({ name }) => name) ?? []);
type Typed = { -readonly [Key in keyof FencingForm]: FencingForm[Key] } & { addresses: Record<string, string> };
const form = reactive<Typed>({ ...EMPTY_FORM, addresses: {} });
const WAYS = (['choose', 'watchdog', 'ipmi'] as const).map((value) => ({ value, text: texts.ways[value] }));

const plan = shallowRef<HaPlan | null>(null);
/** The request that the plan is for. */
const planned = shallowRef<HaRequest | null>(null);
const planning = useCall();
const look = (): Promise<void> =>
  planning.runLatest(async () => {
    if (guest.value === null) return;
    const { kind, vmid } = guest.value;
    const request = { names: [`${kind === 'vm' ? 'vm' : 'ct'}:${vmid}`], fencing: fencingOf(form, nodes.value) };
    plan.value = await backend.planHa(clusterId, request);
    planned.value = request;
  });
onMounted(look);
watch([chosen, () => form.way], look);
/** The cluster cannot fence a node yet, or the person has just said how. */
const asksForFencing = computed(
  () =>
    form.way !== 'choose' || plan.value?.checks.some(({ id, state }) => id === 'fencing' && state === 'fail') === true,
);
const isDone = computed(() => plan.value?.isPossible === true && plan.value.steps.length === 0);

async function keep(): Promise<void> {
  if (planned.value !== null) drawer.follow(await backend.addToHa(clusterId, planned.value));
}
</script>

<template>
  <ActionDialog
    :title="title"
    :description="texts.addWhy"
    :width="600"
    data-testid="ha-keep-dialog"
    :action="texts.add"
    action-test-id="ha-keep-ok"
    :disabled="plan?.isPossible !== true || isDone || planning.busy.value"
    :act="keep"
    @close="emit('close')"
  >
    <Loading v-if="given === null && store.guests === null" :text="texts.planning" />
    <Banner v-else-if="given === null && options.length === 0">{{ texts.noGuests }}</Banner>
    <Field v-else-if="given === null" v-slot="{ id }" :label="texts.guest">
      <SelectInput :id="id" v-model="chosen" :options="options" data-testid="ha-guest" />
    </Field>
    <Banner v-if="planning.error.value !== null" tone="bad">{{ planning.error.value }}</Banner>
    <Loading v-else-if="plan === null && guest !== null" :text="texts.planning" />
    <template v-if="plan !== null">
      <Banner v-if="isDone" tone="good">{{ texts.isAdded }}</Banner>
      <CheckList :checks="plan.checks" />
      <form v-if="asksForFencing" class="stack" @submit.prevent="look()">
        <Field v-slot="{ id, describedBy }" :label="texts.howToFence" :hint="texts.otherWays">
          <SelectInput
            :id="id"
            v-model="form.way"
            :options="WAYS"
            :aria-describedby="describedBy"
            data-testid="ha-fencing"
          />
        </Field>
        <template v-if="form.way === 'ipmi'">
          <div class="field-pair">
            <TextField v-model="form.user" :label="texts.user" />
            <TextField v-model="form.password" :label="texts.password" type="password" />
          </div>
          <h3>{{ texts.addresses }}</h3>
          <div class="field-pair">
            <TextField
              v-for="node in nodes"
              :key="node"
              :label="node"
              :model-value="form.addresses[node] ?? ''"
              mono
              @update:model-value="(text) => (form.addresses[node] = text)"
            />
          </div>
          <div>
            <Button
              type="submit"
              size="s"
              :disabled="fencingOf(form, nodes) === null"
              :busy="planning.busy.value"
              data-testid="ha-check"
              @click="look()"
              >{{ texts.check }}</Button
            >
          </div>
        </template>
      </form>
      <template v-if="plan.isPossible && plan.steps.length > 0">
        <h3>{{ texts.willBeDone }}</h3>
        <PlannedSteps :steps="plan.steps" />
      </template>
    </template>
  </ActionDialog>
</template>
