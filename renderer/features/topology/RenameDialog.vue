<script setup lang="ts">
import { RefreshCw } from '@lucide/vue';
import { computed, ref, shallowRef } from 'vue';
import type { RenamePlan } from '../../../electron/host/api.ts';
import LivePlanView from '../addresses/LivePlanView.vue';
import WakeOffer from '../apply/WakeOffer.vue';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { usePlanAnswers } from '../operation/plan-answers.ts';
import ProcedureView from '../operation/ProcedureView.vue';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Loading from '../../shared/ui/Loading.vue';
import TextField from '../../shared/ui/TextField.vue';

/** Gives a node or the cluster another name. `nodeId`: null for the cluster. */
const {
  clusterId,
  nodeId,
  name: proposedName,
} = defineProps<{ clusterId: string; nodeId: number | null; name: string | null }>();
const emit = defineEmits<{ close: [] }>();

const drawer = useDrawer();
const cluster = useFleet().clusters.find(({ id }) => id === clusterId) ?? null;
const node = cluster?.members.find((member) => member.nodeId === nodeId) ?? null;
const from = (nodeId === null ? cluster?.name : node?.name) ?? '';
const typed = ref(proposedName ?? from);
const isChanged = computed(() => typed.value.trim() !== '' && typed.value.trim() !== from);

const planned = shallowRef<{ readonly to: string; readonly plan: RenamePlan } | null>(null);
const planning = useCall();
const starting = useCall();
const { answers, form, isComplete } = usePlanAnswers(() => planned.value?.plan.procedure);
const isCurrent = computed(() => !planning.busy.value && planning.error.value === null);
const isRefused = computed(() => planned.value?.plan.procedure?.checks.some(({ state }) => state === 'fail') === true);

async function review(): Promise<void> {
  const to = planned.value?.to ?? typed.value.trim();
  starting.error.value = null;
  await planning.run(async () => {
    const plan =
      nodeId === null
        ? { live: await backend.planLiveChange(clusterId, { kind: 'rename-cluster', to }) }
        : await backend.planRename(clusterId, nodeId, to);
    planned.value = { to, plan };
  });
}

function back(): void {
  planned.value = null;
  planning.error.value = null;
  form.confirmed = [];
}

async function start(to: string): Promise<void> {
  await starting.run(async () => {
    drawer.follow(
      nodeId === null
        ? await backend.changeLive(clusterId, { kind: 'rename-cluster', to })
        : await backend.renameNode(clusterId, nodeId, to, answers()),
    );
    emit('close');
  });
}
</script>

<template>
  <Dialog
    :title="`Rename ${nodeId === null ? 'cluster' : 'node'} ${from}${planned === null ? '' : ` to ${planned.to}`}`"
    :width="600"
    data-testid="rename-dialog"
    @close="emit('close')"
  >
    <div v-if="planned !== null" class="stack">
      <WakeOffer :cluster-id="clusterId" @returned="review()" />
      <template v-if="isCurrent">
        <LivePlanView v-if="planned.plan.live" :plan="planned.plan.live" />
        <ProcedureView
          v-if="planned.plan.procedure"
          v-model:confirmed="form.confirmed"
          v-model:passwords="form.passwords"
          :plan="planned.plan.procedure"
        />
      </template>
      <Loading v-else-if="planning.busy.value" text="Checking the cluster" />
      <Banner v-else tone="bad">{{ planning.error.value }}</Banner>
      <Banner v-if="starting.error.value !== null" tone="bad">{{ starting.error.value }}</Banner>
    </div>
    <form v-else class="stack" @submit.prevent="isChanged && review()">
      <TextField v-model="typed" label="New name" autofocus data-testid="new-name" />
      <Banner v-if="planning.error.value !== null" tone="bad">{{ planning.error.value }}</Banner>
    </form>
    <template #actions>
      <template v-if="planned !== null">
        <Button :disabled="planning.busy.value || starting.busy.value" @click="back()">Back</Button>
        <Button v-if="isRefused || !isCurrent" :icon="RefreshCw" :busy="planning.busy.value" @click="review()">
          Check again
        </Button>
        <Button
          variant="primary"
          :disabled="!isCurrent || !isComplete"
          :busy="starting.busy.value"
          data-testid="rename-now"
          @click="start(planned.to)"
        >
          Rename
        </Button>
      </template>
      <template v-else>
        <Button @click="emit('close')">Cancel</Button>
        <Button
          variant="primary"
          :disabled="!isChanged"
          :busy="planning.busy.value"
          data-testid="review-name"
          @click="review()"
        >
          Review
        </Button>
      </template>
    </template>
  </Dialog>
</template>
