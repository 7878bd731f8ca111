<script setup lang="ts">
import { computed } from 'vue';
import { listed } from '../../agent/core/conf/named-node.ts';
import type { RepairCause, RepairPlan, RepairRequest } from '../../electron/host/api.ts';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import RepairCauses from './RepairCauses.vue';
import RepairChoice from './RepairChoice.vue';
import RepairSides from './RepairSides.vue';
import RepairStepList from './RepairStepList.vue';

/** The causes of a failure, the decisions that the repair needs, and its steps. */
const { plan } = defineProps<{
  clusterId: string;
  plan: RepairPlan;
  /** False while a newer plan is being made. */
  isCurrent: boolean;
}>();
const confirmed = defineModel<string[]>('confirmed', { required: true });
const emit = defineEmits<{ choose: [choices: RepairRequest] }>();

const STRAY_CHOICES = [
  { value: 'rejoin', text: 'Bring back', hint: 'The name, node ID, constraints and fencing stay.' },
  { value: 'remove', text: 'Remove from the cluster', hint: 'Use this if the cluster no longer needs the host.' },
] as const;

const EDIT_CHOICES = [
  { value: 'undo', text: 'Undo the edit', hint: 'All nodes get the configuration that is running.' },
  { value: 'complete', text: 'Complete the edit', hint: 'All nodes load the edited file.' },
] as const;

const MISSING_CHOICES = [
  { value: 'wait', text: 'Wait', hint: 'The votes are not changed.' },
  { value: 'temporary', text: 'Lower the expected votes', hint: 'Use this if the missing nodes will return.' },
  { value: 'permanent', text: 'Remove from the cluster', hint: 'Use this if the missing nodes will never return.' },
] as const;

const SPLIT_HINTS = {
  forced: 'Quorum is forced. Before the other nodes return, decide whose data is kept.',
  unseen: 'If the unreachable nodes are running with a quorum of their own, this is a split brain.',
} as const;

const unseen = computed(() => plan.nodes.flatMap(({ hostId, name }) => (hostId === null ? name : [])));
const isWaiting = computed(
  () =>
    plan.steps.length === 0 &&
    plan.causes.some(({ commands, isSelected }) => commands?.length && isSelected === undefined),
);
/** Commands that depend on the choice of the data follow that choice. */
const isAfterChoice = (cause: RepairCause, index: number): boolean =>
  plan.protection === undefined
    ? plan.causes.slice(0, index).some(({ isMergeForecast }) => isMergeForecast)
    : cause.kind === 'split-brain' && cause.commands !== undefined;
const excludesNodes = computed(() => plan.confirmations.some(({ id }) => id.startsWith('powered-off:')));
</script>

<template>
  <div class="stack">
    <Banner v-if="plan.causes.length === 0 && plan.blockers.length === 0" tone="quiet" data-testid="repair-healthy">
      Nothing to repair: the files, keys, services and membership of
      {{ unseen.length === 0 ? 'the nodes' : 'the connected nodes' }} are in order.
      <template v-if="unseen.length > 0">Not checked: {{ listed(unseen) }}.</template> The health check covers other
      problems.
    </Banner>
    <RepairCauses
      :causes="plan.causes.filter((cause, index) => !isAfterChoice(cause, index))"
      :cluster-id="clusterId"
      :is-current="isCurrent"
      @choose="emit('choose', $event)"
    />

    <RepairChoice
      v-if="plan.strayNodes !== null"
      name="stray"
      :legend="`Membership of ${listed(plan.strayNodes.names)}`"
      :options="STRAY_CHOICES"
      :selected="plan.strayNodes.selected"
      @choose="emit('choose', { strayNodes: $event })"
    />
    <RepairChoice
      v-if="plan.fileEdit !== null"
      name="edit"
      :legend="`The edit on ${listed(plan.fileEdit.names)}`"
      :options="EDIT_CHOICES"
      :selected="plan.fileEdit.selected"
      @choose="emit('choose', { fileEdit: $event })"
    />
    <RepairChoice
      v-if="plan.missingNodes !== null"
      name="missing"
      :legend="`Quorum without ${listed(plan.missingNodes.names)}`"
      :options="MISSING_CHOICES"
      :selected="plan.missingNodes.selected"
      @choose="emit('choose', { missingNodes: $event })"
    />
    <RepairSides
      v-if="plan.protection !== undefined && plan.keepData !== null"
      :choice="plan.keepData"
      @choose="emit('choose', { keepDataOf: $event })"
    />
    <RepairChoice
      v-else-if="plan.keepData !== null"
      name="keep"
      legend="Data to keep when the partitions merge"
      :options="plan.keepData.options.map(({ node, label }) => ({ value: node, text: label }))"
      :selected="plan.keepData.selected"
      @choose="emit('choose', { keepDataOf: $event })"
    />
    <RepairCauses
      :causes="plan.causes.filter(isAfterChoice)"
      :cluster-id="clusterId"
      :is-current="isCurrent"
      @choose="emit('choose', $event)"
    />

    <Banner v-if="plan.possibleSplit !== undefined" :tone="plan.possibleSplit === 'forced' ? 'warn' : 'quiet'">
      {{ SPLIT_HINTS[plan.possibleSplit] }}
      <template #action>
        <Button size="s" :disabled="!isCurrent" data-testid="repair-split" @click="emit('choose', { isSplit: true })">
          Choose the side to keep
        </Button>
      </template>
    </Banner>

    <Banner v-for="blocker in plan.blockers" :key="blocker" tone="bad" data-testid="repair-blocker">{{
      blocker
    }}</Banner>
    <Banner v-if="plan.warnings.length > 0" tone="warn" data-testid="repair-warnings">
      <div class="stack-1">
        <p v-for="warning in plan.warnings" :key="warning">{{ warning }}</p>
      </div>
    </Banner>
    <div v-if="plan.confirmations.length > 0" class="stack-2">
      <p v-if="excludesNodes" class="risk">
        An unreachable node is not necessarily powered off. If it is still running, two nodes may run the same guest or
        resource.
      </p>
      <label v-for="{ id, text } in plan.confirmations" :key="id" class="choice">
        <input
          v-model="confirmed"
          type="checkbox"
          :value="id"
          :disabled="!isCurrent"
          data-testid="repair-confirmation"
        />
        <span>{{ text }}</span>
      </label>
    </div>
    <p v-if="isWaiting" class="muted" data-testid="repair-waiting">
      The app does not run these commands. Run them as root, and then check again.
    </p>
    <section v-if="plan.steps.length > 0" class="stack-1">
      <h3 class="heading">Steps <span class="note muted">· no automatic rollback</span></h3>
      <p v-if="plan.notes.length > 0" class="muted" data-testid="repair-notes">{{ plan.notes.join(' ') }}</p>
      <RepairStepList :steps="plan.steps" />
    </section>
  </div>
</template>

<style scoped>
.heading {
  font: inherit;
  font-weight: 600;
}

.note {
  font-weight: 400;
}

.risk {
  color: var(--bad);
}

.choice {
  display: flex;
  gap: var(--gap-2);
  cursor: pointer;
}

.choice input {
  flex: none;
  align-self: start;
  margin: 3px 0 0;
}
</style>
