<script setup lang="ts">
import { computed, onMounted, ref } from 'vue';
import type { EngineKind, EngineMovePlan } from '../../../electron/host/api.ts';
import DependentAnswers from '../apply/DependentAnswers.vue';
import { useCall } from '../../shared/connection/call.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Banner from '../../shared/ui/Banner.vue';
import Loading from '../../shared/ui/Loading.vue';
import { theEngine } from '../../shared/words/cluster-words.ts';

const { clusterId, to } = defineProps<{ clusterId: string; to: EngineKind }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const drawer = useDrawer();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId) ?? null);
const name = computed(() => cluster.value?.name ?? 'the cluster');
const plan = ref<EngineMovePlan | null>(null);
const planning = useCall();

onMounted(() => void planning.run(async () => void (plan.value = await backend.planMove(clusterId, to))));

const move = async (): Promise<void> => drawer.follow(await backend.moveEngine(clusterId, to));
</script>

<template>
  <ActionDialog
    :title="`Switch ${name} to ${theEngine(to)}?`"
    :width="560"
    data-testid="move-dialog"
    action="Switch now"
    :disabled="plan === null"
    :act="move"
    @close="emit('close')"
  >
    <Banner v-if="planning.error.value !== null" tone="bad">{{ planning.error.value }}</Banner>
    <Loading v-else-if="plan === null" text="Checking the cluster" />
    <div v-else class="words stack-3" data-testid="move-plan">
      <p v-if="to === 'corosync'">On nodes without Corosync, the distribution’s package is installed first.</p>
      <p v-for="sentence in plan.sentences" :key="sentence">{{ sentence }}</p>
      <template v-if="plan.notes.length > 0">
        <p class="muted">Changes in version {{ plan.version }} of corosync.conf:</p>
        <ul>
          <li v-for="note in plan.notes" :key="note">{{ note }}</li>
        </ul>
      </template>
      <DependentAnswers :answers="plan.dependents" />
    </div>
  </ActionDialog>
</template>

<style scoped>
.words p,
.words ul {
  margin: 0;
}
</style>
