<script setup lang="ts">
import { FileText } from '@lucide/vue';
import { computed, onMounted, reactive, shallowRef } from 'vue';
import type { BridgePlan, NodeBridgePlan } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import DependentAnswers from '../apply/DependentAnswers.vue';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Banner from '../../shared/ui/Banner.vue';
import Field from '../../shared/ui/Field.vue';
import Fold from '../../shared/ui/Fold.vue';
import Loading from '../../shared/ui/Loading.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import BridgeFiles from './BridgeFiles.vue';

/** Asks for the card of each node, and makes the bridge on trial. */
const { bridge, clusterId } = defineProps<{ clusterId: string; bridge: string }>();
const emit = defineEmits<{ close: []; started: [] }>();
const drawer = useDrawer();

const plan = shallowRef<BridgePlan | null>(null);
const chosen = reactive(new Map<string, string>());
const planning = useCall();
const look = (): Promise<void> =>
  planning.runLatest(async () => {
    plan.value = await backend.planBridge(clusterId, { bridge, cards: Object.fromEntries(chosen) });
  });
onMounted(look);

function choose(node: string, card: string): Promise<void> {
  chosen.set(node, card);
  return look();
}
const optionsOf = ({ cards }: NodeBridgePlan) =>
  cards.map(({ addresses, name }) => ({ value: name, text: `${name} · ${addresses.join(', ') || 'no address'}` }));

const possible = computed(() => plan.value?.nodes.filter(({ state }) => state === 'possible') ?? []);
const isReady = computed(
  () =>
    possible.value.length > 0 && plan.value?.refusal === null && !planning.busy.value && planning.error.value === null,
);

async function create(): Promise<void> {
  const cards = Object.fromEntries(possible.value.map(({ card, node }) => [node, card ?? '']));
  drawer.follow(await backend.createBridge(clusterId, { bridge, cards }));
  emit('started');
}
</script>

<template>
  <ActionDialog
    :title="`Create the bridge ${bridge}`"
    description="The addresses of the interface move to the bridge, one node at a time. A node that becomes unreachable rolls back within a minute."
    :width="560"
    data-testid="bridge-dialog"
    action="Create"
    action-test-id="bridge-ok"
    :disabled="!isReady"
    :act="create"
    @close="emit('close')"
  >
    <Banner v-if="planning.error.value !== null" tone="bad">{{ planning.error.value }}</Banner>
    <Loading v-else-if="plan === null" text="Reading the network interfaces" />
    <template v-if="plan !== null">
      <Banner v-if="plan.refusal !== null" tone="bad">{{ plan.refusal }}</Banner>
      <Banner v-for="warning in plan.warnings" :key="warning" tone="warn">{{ warning }}</Banner>
      <template v-for="one in plan.nodes" :key="one.node">
        <p v-if="one.state === 'present'" class="muted">{{ one.node }} already has this bridge.</p>
        <Banner v-else-if="one.state === 'refused'" tone="warn">{{ one.node }} is skipped: {{ one.reason }}.</Banner>
        <Field
          v-else
          v-slot="{ id, describedBy }"
          :label="one.node"
          :hint="one.state === 'by-hand' ? `This node must be configured manually: ${one.reason ?? ''}.` : ''"
        >
          <SelectInput
            :id="id"
            :model-value="chosen.get(one.node) ?? one.card ?? ''"
            :options="optionsOf(one)"
            :aria-describedby="describedBy"
            @update:model-value="(card) => choose(one.node, card)"
          />
        </Field>
        <Fold v-if="one.state === 'by-hand'" text="Files to create manually" :icon="FileText">
          <BridgeFiles :plan="one" />
          <p class="note muted">Add the DNS servers and any other settings of the interface.</p>
        </Fold>
      </template>
      <DependentAnswers :answers="plan.dependents" />
      <Fold v-if="possible.length > 0" text="New files" :icon="FileText">
        <BridgeFiles v-for="one in possible" :key="one.node" :plan="one" />
      </Fold>
    </template>
  </ActionDialog>
</template>

<style scoped>
.note {
  margin: var(--gap-2) var(--gap-3);
}
</style>
