<script setup lang="ts">
import { Terminal } from '@lucide/vue';
import { computed, shallowRef } from 'vue';
import { listed } from '../../../agent/core/conf/named-node.ts';
import type { FenceDeviceRequest, FencingNeeds, ProcedurePlan } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Fold from '../../shared/ui/Fold.vue';
import Loading from '../../shared/ui/Loading.vue';
import CommandBox from '../health/CommandBox.vue';
import { usePlanAnswers } from '../operation/plan-answers.ts';
import ProcedureView from '../operation/ProcedureView.vue';
import FenceDeviceForm from './FenceDeviceForm.vue';
import { useFenceDeviceForm } from './use-fencing-form.ts';

/** Adds power fencing to a Pacemaker cluster without our agent: first the form, then the plan with the results of the tests. */
const { clusterId } = defineProps<{ clusterId: string }>();
const emit = defineEmits<{ close: [] }>();
const drawer = useDrawer();

const needs = shallowRef<FencingNeeds | null>(null);
const planned = shallowRef<{ readonly request: FenceDeviceRequest | null; readonly plan: ProcedurePlan } | null>(null);
const call = useCall();
const load = () => call.run(async () => void (needs.value = await backend.fencingNeeds(clusterId)));
void load();

const nodes = computed(() => needs.value?.nodes ?? []);
const fencing = useFenceDeviceForm(
  computed(() => needs.value?.hostIds ?? []),
  nodes,
);
const { answers, form, isComplete } = usePlanAnswers(() => planned.value?.plan);

async function plan(): Promise<void> {
  const request = nodes.value.length === 0 ? null : fencing.submit();
  if (request === null && nodes.value.length > 0) return;
  await call.run(async () => void (planned.value = { request, plan: await backend.planFencing(clusterId, request) }));
}
async function start(): Promise<void> {
  const request = planned.value?.request ?? null;
  if (await call.run(async () => drawer.follow(await backend.setUpFencing(clusterId, request, answers()))))
    emit('close');
}
function back(): void {
  planned.value = null;
  call.error.value = null;
}
</script>

<template>
  <Dialog title="Set up fencing" :width="600" data-testid="fencing-dialog" @close="emit('close')">
    <div class="stack">
      <ProcedureView
        v-if="planned !== null"
        v-model:confirmed="form.confirmed"
        v-model:passwords="form.passwords"
        :plan="planned.plan"
      />
      <template v-else-if="needs !== null">
        <p v-if="needs.kept.length > 0" data-testid="fencing-kept">
          {{ needs.kept.map(({ devices, node }) => `${node} keeps ${listed(devices)}.`).join(' ') }}
          The app tests these devices too.
        </p>
        <FenceDeviceForm v-if="nodes.length > 0" :state="fencing" />
        <Fold v-if="needs.sbd.length > 0" text="Use sbd instead" :icon="Terminal" data-testid="fencing-sbd">
          <p class="muted">
            sbd needs its package and a watchdog on every node. Its setup restarts the whole cluster, so run these
            commands yourself, on one node.
          </p>
          <template v-for="{ commands, title } in needs.sbd" :key="title">
            <p class="recipe">{{ title }}</p>
            <CommandBox v-for="command in commands" :key="command" :command="command" />
          </template>
        </Fold>
      </template>
      <Loading v-else-if="call.busy.value" text="Checking the cluster" />
      <Banner v-if="call.error.value !== null" tone="bad">
        {{ call.error.value }}
        <template v-if="needs === null" #action><Button size="s" @click="load()">Check again</Button></template>
      </Banner>
    </div>
    <template #actions>
      <template v-if="planned === null">
        <Button @click="emit('close')">Cancel</Button>
        <Button
          variant="primary"
          :disabled="needs === null || fencing.isBusy.value"
          :busy="needs !== null && call.busy.value"
          data-testid="fencing-test"
          @click="plan()"
          >Next</Button
        >
      </template>
      <template v-else>
        <Button data-testid="fencing-back" @click="back()">Back</Button>
        <Button
          variant="primary"
          :disabled="!isComplete"
          :busy="call.busy.value"
          data-testid="fencing-start"
          @click="start()"
          >Set up fencing</Button
        >
      </template>
    </template>
  </Dialog>
</template>

<style scoped>
.recipe {
  margin-top: var(--gap-3);
}
</style>
