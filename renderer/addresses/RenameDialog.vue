<script setup lang="ts">
import { computed, ref } from 'vue';
import { useFleet } from '../stores/fleet.ts';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import Dialog from '../ui/Dialog.vue';
import TextField from '../ui/TextField.vue';
import { useLiveChange } from './live-change.ts';
import LivePlanView from './LivePlanView.vue';

/** Gives a node or the cluster another name. `nodeId`: null for the cluster. */
const {
  clusterId,
  nodeId,
  name: proposedName,
} = defineProps<{ clusterId: string; nodeId: number | null; name: string | null }>();
const emit = defineEmits<{ close: [] }>();

const fleet = useFleet();
const cluster = fleet.clusters.find(({ id }) => id === clusterId) ?? null;
const node = cluster?.members.find((member) => member.nodeId === nodeId) ?? null;
const from = (nodeId === null ? cluster?.name : node?.name) ?? '';
const to = ref(proposedName ?? from);
const { planned, planning, starting, plan, start } = useLiveChange(clusterId, () => emit('close'));
const isChanged = computed(() => to.value.trim() !== '' && to.value.trim() !== from);

function review(): void {
  const name = to.value.trim();
  void plan(nodeId === null ? { kind: 'rename-cluster', to: name } : { kind: 'rename-node', from, to: name });
}
</script>

<template>
  <Dialog
    :title="`Rename ${nodeId === null ? 'cluster' : 'node'} ${from}`"
    :width="560"
    data-testid="rename-dialog"
    @close="emit('close')"
  >
    <div v-if="planned !== null" class="stack">
      <LivePlanView :plan="planned.plan" />
      <Banner v-if="starting.error.value !== null" tone="bad">{{ starting.error.value }}</Banner>
    </div>
    <form v-else class="stack" @submit.prevent="isChanged && review()">
      <TextField v-model="to" label="New name" autofocus data-testid="new-name" />
      <Banner v-if="planning.error.value !== null" tone="bad">{{ planning.error.value }}</Banner>
    </form>
    <template #actions>
      <template v-if="planned !== null">
        <Button @click="planned = null">Back</Button>
        <Button variant="primary" :busy="starting.busy.value" data-testid="rename-now" @click="start(planned.request)">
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
