<script setup lang="ts">
import { computed, ref, shallowRef, watch } from 'vue';
import type { RemovalPlan } from '../../../electron/host/api.ts';
import DependentAnswers from '../apply/DependentAnswers.vue';
import { useCall } from '../../shared/connection/call.ts';
import WakeOffer from '../apply/WakeOffer.vue';
import { backend } from '../../shared/connection/backend.ts';
import { usePlanAnswers } from '../operation/plan-answers.ts';
import ProcedureView from '../operation/ProcedureView.vue';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import MayStop from '../may-stop/MayStop.vue';
import { useGuests } from '../../shared/stores/guests.ts';
import Banner from '../../shared/ui/Banner.vue';
import Loading from '../../shared/ui/Loading.vue';
import RemovalVotes from './RemovalVotes.vue';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { lastSpread } from '../guests/request.ts';

const {
  alongWith = [],
  clusterId,
  nodeId,
} = defineProps<{ clusterId: string; nodeId: number; alongWith?: readonly number[] | undefined }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const drawer = useDrawer();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId) ?? null);
const member = computed(() => cluster.value?.members.find((one) => one.nodeId === nodeId) ?? null);
const name = ref(member.value?.name ?? `node ${nodeId}`);
const { removal = 'leaves' } = cluster.value?.capabilities ?? {};
const plan = shallowRef<RemovalPlan | null>(null);
const planning = useCall();
const { answers: planAnswers, form, isComplete } = usePlanAnswers(() => plan.value?.procedure);
/** Several offline nodes can be removed together. On Proxmox VE one that stays could not return after the removal. */
const otherOffline = computed(() =>
  member.value?.state === 'absent'
    ? (cluster.value?.members.filter((other) => other.state === 'absent' && other.nodeId !== nodeId) ?? [])
    : [],
);
const alsoRemoved = ref([...alongWith]);
const others = computed(() => otherOffline.value.filter((other) => alsoRemoved.value.includes(other.nodeId)));
const nodeIds = computed(() => [nodeId, ...others.value.map((other) => other.nodeId)]);
const names = computed(() => listed([name.value, ...others.value.map((other) => other.name)]));
/** Its vote and its guests are told by MayStop. */
const isInRing = computed(() => member.value?.state === 'member');
const warnings = computed(() => {
  const { dependents = [], guestWarnings = [], warnings: all = [] } = plan.value ?? {};
  const shown = [...dependents.map(({ detail }) => detail), ...(isInRing.value ? guestWarnings : [])];
  return all.filter((one) => !shown.includes(one));
});
/** The sentences of the plan tell of the SSH keys. */
const answers = computed(() =>
  plan.value?.dependents?.filter(({ id, verdict }) =>
    verdict === 'warns' ? !isInRing.value || id !== 'guests' : id !== 'ssh',
  ),
);
/** The user says that the node is switched off. */
const isOff = ref(false);
/** A cluster that goes on with too few votes is safe only when the node does not run. */
const mustBeOff = computed(() => plan.value?.regainsQuorum === true || plan.value?.mayGoOnElsewhere === true);
/** Guests that have not arrived yet would leave with the node. */
const isMigrating = computed(() => lastSpread(fleet.operations, clusterId, Infinity) !== null);
const ready = computed(() => plan.value !== null && isComplete.value && (!mustBeOff.value || isOff.value));

const loadPlan = (): void =>
  void planning.runLatest(async () => {
    const asked = nodeIds.value.join();
    const planned = await backend.planRemoval(clusterId, nodeIds.value);
    if (nodeIds.value.join() === asked) plan.value = planned;
  });
watch(
  () => nodeIds.value.join(),
  () => {
    plan.value = null;
    isOff.value = false;
    loadPlan();
  },
  { immediate: true },
);
const guests = useGuests();
watch(
  () => guests.on(name.value).length,
  (now, before) => {
    // The plan names them until they have migrated.
    if (now < before) loadPlan();
  },
);

const remove = async (): Promise<void> =>
  drawer.follow(await backend.removeNodes(clusterId, nodeIds.value, isOff.value, planAnswers()));
</script>

<template>
  <ActionDialog
    :title="`Remove ${names} from ${cluster?.name ?? 'the cluster'}?`"
    :width="560"
    data-testid="remove-dialog"
    :action="others.length === 0 ? `Remove ${name}` : `Remove ${nodeIds.length} nodes`"
    action-test-id="remove-confirm"
    variant="danger"
    :disabled="!ready || isMigrating"
    :act="remove"
    @close="emit('close')"
  >
    <p v-if="removal === 'must-be-off'">
      Proxmox VE can only remove nodes that are powered off. Never start a removed node again with its current
      configuration.
    </p>
    <WakeOffer :cluster-id="clusterId" :except="nodeId" />
    <div v-if="otherOffline.length > 0" class="row-3 wraps" role="group" aria-label="Also remove">
      <span class="muted">Also remove:</span>
      <label v-for="other in otherOffline" :key="other.nodeId" class="row-2">
        <input v-model="alsoRemoved" type="checkbox" :value="other.nodeId" :data-testid="`also-${other.name}`" />
        {{ other.name }}
      </label>
    </div>
    <MayStop
      v-if="isInRing"
      :cluster-id="clusterId"
      :node-id="nodeId"
      :kind="removal === 'must-be-off' ? 'off' : 'leave'"
      :only-objections="removal === 'stops-corosync' || (removal === 'leaves' && planning.error.value !== null)"
      :yes-text="removal === 'must-be-off' ? `The cluster can run without ${name}` : undefined"
    />
    <Loading v-if="planning.busy.value" text="Checking the cluster" />
    <template v-if="plan !== null">
      <RemovalVotes v-if="!isInRing" :plan="plan" :names="names" />
      <Banner v-for="warning in warnings" :key="warning" tone="warn">{{ warning }}</Banner>
      <DependentAnswers :answers="answers" />
      <ul v-if="plan.sentences.length > 1" class="effects">
        <li v-for="sentence in plan.sentences.slice(1)" :key="sentence">{{ sentence }}</li>
      </ul>
    </template>
    <Banner v-else-if="planning.error.value !== null" tone="bad">{{ planning.error.value }}</Banner>
    <label v-if="mustBeOff" class="word">
      <input v-model="isOff" type="checkbox" data-testid="is-off" />
      <span
        >{{ names }} {{ others.length === 0 ? 'is' : 'are' }} powered off. Removing a running node causes split brain,
        and guests could run twice.</span
      >
    </label>
    <ProcedureView
      v-if="plan?.procedure !== undefined"
      v-model:confirmed="form.confirmed"
      v-model:passwords="form.passwords"
      :plan="plan.procedure"
    />
  </ActionDialog>
</template>

<style scoped>
.effects {
  display: flex;
  flex-direction: column;
  gap: var(--gap-1);
  padding-left: var(--gap-4);
  color: var(--text-muted);
  list-style: disc;
}

.word {
  display: flex;
  gap: var(--gap-2);
}

.word input {
  flex: none;
  margin-top: 3px;
}
</style>
