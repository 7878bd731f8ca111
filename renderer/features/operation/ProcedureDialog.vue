<script setup lang="ts">
import { RefreshCw } from '@lucide/vue';
import { shallowRef, watch } from 'vue';
import type { PlanAnswers, ProcedurePlan } from '../../../electron/host/api.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Loading from '../../shared/ui/Loading.vue';
import { isRefused, usePlanAnswers } from './plan-answers.ts';
import ProcedureView from './ProcedureView.vue';

/** Shows the plan of a procedure below its choices, and starts it. The slot `unplanned` stands in for a plan that is null. */
const {
  choices = '',
  load,
  start,
} = defineProps<{
  /** A change of this value plans again. */
  choices?: string;
  title: string;
  action: string;
  load: () => Promise<ProcedurePlan | null>;
  start: (answers: PlanAnswers) => Promise<{ operation: string }>;
}>();
const emit = defineEmits<{ close: [] }>();
const drawer = useDrawer();

const plan = shallowRef<ProcedurePlan | null>();
const planning = useCall();
const { answers, form, isComplete } = usePlanAnswers(() => plan.value);

async function check(): Promise<void> {
  plan.value = undefined;
  const asked = choices;
  await planning.runLatest(async () => {
    const loaded = await load();
    if (asked === choices) plan.value = loaded;
  });
}
watch(() => choices, check, { immediate: true });

const act = async (): Promise<void> => drawer.follow(await start(answers()));
</script>

<template>
  <ActionDialog
    :title="title"
    :action="action"
    :width="600"
    variant="danger"
    :disabled="plan === undefined || !isComplete"
    :act="act"
    @close="emit('close')"
  >
    <slot />
    <Banner v-if="planning.error.value !== null" tone="bad">
      {{ planning.error.value }}
      <template #action><Button size="s" :icon="RefreshCw" @click="check()">Check again</Button></template>
    </Banner>
    <Loading v-else-if="plan === undefined" text="Checking the cluster" />
    <slot v-else-if="plan === null" name="unplanned" />
    <template v-else>
      <ProcedureView v-model:confirmed="form.confirmed" v-model:passwords="form.passwords" :plan="plan" />
      <div v-if="isRefused(plan)"><Button size="s" :icon="RefreshCw" @click="check()">Check again</Button></div>
    </template>
  </ActionDialog>
</template>
