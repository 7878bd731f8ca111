<script setup lang="ts">
import { Check, CircleHelp } from '@lucide/vue';
import { computed, ref, watch } from 'vue';
import type { GuestView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { nameOf } from '../../shared/words/guest-facts.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import PlannedSteps from '../operation/PlannedSteps.vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Field from '../../shared/ui/Field.vue';
import Fold from '../../shared/ui/Fold.vue';
import Loading from '../../shared/ui/Loading.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import FencingStep from './FencingStep.vue';
import { wayWords } from './ha-words.ts';
import { useSetUp } from './set-up.ts';

/** Leads through fencing and storage to a plan, and carries it out. */
const { clusterId, given, isFencingAlone } = defineProps<{
  clusterId: string;
  given: GuestView | null;
  isFencingAlone: boolean;
}>();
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
const title = computed(() => {
  if (isFencingAlone) return 'Set up fencing';
  return guest.value === null ? 'Add a guest to HA' : `Add ${nameOf(guest.value)} to HA?`;
});
const names = computed(() => {
  if (isFencingAlone) return [];
  return guest.value === null ? null : [`${guest.value.kind === 'vm' ? 'vm' : 'ct'}:${guest.value.vmid}`];
});
const nodes = computed(() => fleet.clusters.find(({ id }) => id === clusterId)?.members.map(({ name }) => name) ?? []);

const setUp = useSetUp(clusterId, names, nodes);
const { canGoOn, error, faults, fields, form, isBusy, planned, refusals, step, steps, ways } = setUp;
const storage = computed(() => setUp.checksOf('storage')[0] ?? null);
const STORAGE_TONES = { pass: 'good', warn: 'quiet', fail: 'bad' } as const;
const obstacles = computed(() => setUp.failuresOf('confirm'));
/** The runbook of the operation has the commands. */
const work = computed(() => planned.value?.plan.steps.map((one) => ({ ...one, command: null })) ?? []);
const isDone = computed(() => planned.value?.plan.isPossible === true && work.value.length === 0);
/** A person has to know these before the start: writes pause, and sbd cannot be disarmed. */
const effects = computed(
  () => planned.value?.plan.checks.filter(({ id, state }) => state === 'warn' && /^(engine|watchdog)$/.test(id)) ?? [],
);
const others = computed(() => planned.value?.plan.checks.filter((check) => !effects.value.includes(check)) ?? []);

const starting = useCall();
async function start(): Promise<void> {
  const request = planned.value?.request;
  if (request === undefined) return;
  if (await starting.run(async () => drawer.follow(await backend.addToHa(clusterId, request)))) emit('close');
}

const STEP_TITLES = { fencing: 'Fencing', storage: 'Storage', confirm: 'Confirm' };
</script>

<template>
  <Dialog :title="title" :width="600" data-testid="ha-keep-dialog" @close="emit('close')">
    <div class="stack">
      <ol class="progress" aria-label="Steps">
        <li v-for="(one, index) in steps" :key="one" :aria-current="one === step ? 'step' : undefined">
          <span class="number">
            <Check v-if="index < steps.indexOf(step)" class="icon" aria-hidden="true" />
            <template v-else>{{ index + 1 }}</template>
          </span>
          {{ STEP_TITLES[one] }}
        </li>
      </ol>
      <template v-if="given === null && !isFencingAlone && step !== 'confirm'">
        <Loading v-if="store.guests === null" text="Checking the cluster" />
        <Banner v-else-if="options.length === 0">There are no guests that can be added to HA.</Banner>
        <Field v-else v-slot="{ id }" label="Guest">
          <SelectInput :id="id" v-model="chosen" :options="options" data-testid="ha-guest" />
        </Field>
      </template>
      <Loading v-if="planned === null && isBusy" text="Checking the cluster" />
      <template v-if="planned !== null">
        <Banner
          v-for="{ id, detail } in obstacles"
          :key="id"
          :tone="step === 'confirm' ? 'bad' : 'quiet'"
          :data-testid="`check-${id}`"
        >
          HA cannot be set up yet. {{ detail }}
        </Banner>
        <Banner v-if="isDone" tone="done">This guest is already managed by HA.</Banner>
        <template v-if="step === 'fencing'">
          <FencingStep v-model="form" :ways="ways" :fields="fields" :nodes="nodes" :faults="faults" />
          <Banner v-for="{ id, detail } in refusals" :key="id" tone="bad" :data-testid="`check-${id}`">
            {{ detail }}
          </Banner>
        </template>
        <Loading v-else-if="isBusy" text="Checking the cluster" />
        <template v-else-if="step === 'storage'">
          <Banner v-if="storage !== null" :tone="STORAGE_TONES[storage.state]" data-testid="ha-storage">
            <p>{{ storage.detail }}</p>
          </Banner>
          <Fold text="Why HA needs shared storage" :icon="CircleHelp">
            <p class="muted">
              HA can only start a guest on another node if all its disks are on shared storage, such as NFS.
            </p>
          </Fold>
        </template>
        <template v-else-if="planned.plan.isPossible && !isDone">
          <dl class="chosen">
            <dt>{{ STEP_TITLES.fencing }}</dt>
            <dd>{{ wayWords(form.way) }}</dd>
            <template v-if="storage !== null">
              <dt>{{ STEP_TITLES.storage }}</dt>
              <dd>
                <template v-if="storage.state === 'pass'">Shared: any node can take over</template>
                <template v-else
                  >Not available on all nodes: the guest can only run on nodes with access to its disks</template
                >
              </dd>
            </template>
          </dl>
          <h3>Planned steps</h3>
          <PlannedSteps :steps="work" />
          <p v-for="{ id, detail } in effects" :key="id" class="muted">{{ detail }}</p>
          <Fold text="Checks" :icon="CircleHelp">
            <dl class="chosen small-text">
              <template v-for="check in others" :key="check.id">
                <dt>{{ check.title }}</dt>
                <dd>{{ check.detail }}</dd>
              </template>
            </dl>
          </Fold>
        </template>
      </template>
      <Banner v-if="error !== null" tone="bad">
        {{ error }}
        <template v-if="planned === null || step !== 'fencing'" #action>
          <Button size="s" @click="setUp.planAgain()">Check again</Button>
        </template>
      </Banner>
      <Banner v-if="starting.error.value !== null" tone="bad">{{ starting.error.value }}</Banner>
    </div>
    <template #actions>
      <Button v-if="step === 'fencing'" @click="emit('close')">Cancel</Button>
      <Button v-else data-testid="ha-back" @click="setUp.back()">Back</Button>
      <Button
        variant="primary"
        :disabled="!canGoOn"
        :busy="starting.busy.value || (isBusy && planned !== null)"
        :data-testid="step === 'confirm' ? 'ha-keep-ok' : 'ha-next'"
        @click="step === 'confirm' ? start() : setUp.next()"
      >
        {{ step !== 'confirm' ? 'Next' : isFencingAlone ? 'Set up fencing' : 'Add to HA' }}
      </Button>
    </template>
  </Dialog>
</template>

<style scoped>
.progress {
  display: flex;
  gap: var(--gap-6);
  padding-bottom: var(--gap-3);
  border-bottom: 1px solid var(--line);
}

.progress li {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  color: var(--text-muted);
}

.number {
  display: grid;
  place-items: center;
  width: 22px;
  height: 22px;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-full);
  font: var(--type-s);
}

.number .icon {
  width: 14px;
  height: 14px;
}

.progress [aria-current] {
  color: var(--text);
}

[aria-current] .number {
  border-color: var(--accent-fill);
  background: var(--accent-fill);
  color: var(--on-fill);
}

.chosen {
  display: grid;
  grid-template-columns: fit-content(35%) 1fr;
  gap: var(--gap-1) var(--gap-4);
  margin: 0;
}

.chosen dt {
  color: var(--text-muted);
}

.chosen dd {
  margin: 0;
  overflow-wrap: anywhere;
}
</style>
