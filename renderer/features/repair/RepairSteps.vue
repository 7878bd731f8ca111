<script setup lang="ts">
import { computed } from 'vue';
import { listed } from '../../../agent/core/conf/named-node.ts';
import { findingKey } from '../../../agent/core/health/finding.ts';
import { offerFixes } from '../../../agent/core/repair/offer.ts';
import type { RepairCause, RepairPlan, RepairRequest } from '../../../electron/host/api.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import RepairCauses from './RepairCauses.vue';
import RepairChoice from './RepairChoice.vue';
import RepairSides from './RepairSides.vue';
import RepairStepList from './RepairStepList.vue';

/** The decisions that a repair needs, and its steps. The Health panel has the causes. */
const { plan, request } = defineProps<{
  plan: RepairPlan;
  /** The plan answers it. */
  request: RepairRequest;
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

const hasChoice = computed(() => (plan.missingNodes ?? plan.strayNodes ?? plan.fileEdit ?? plan.keepData) !== null);
const consequences = computed(() => plan.causes.filter(({ isOfChoice, kind }) => isOfChoice || kind === 'split-brain'));
/** The values that the steps use, and what the choices are about. */
const details = computed(() =>
  plan.causes.flatMap((cause) => {
    const isOfSteps = cause.purpose !== undefined && cause.advice === null && !cause.isDiagnosed;
    return isOfSteps || (cause.kind === 'no-majority' && plan.missingNodes !== null) ? cause.details : [];
  }),
);
/** A single fix needs no check box. */
const fixes = computed(() => {
  const all = plan.causes.flatMap(({ finding, isSelected }) => {
    if (finding === undefined || isSelected === undefined) return [];
    const key = findingKey(finding);
    return isSelected || request.fixes?.[key] === false ? { key, isSelected, text: offerFixes([finding])?.text } : [];
  });
  return all.length > 1 || plan.steps.some(({ action }) => action.kind !== 'fix') ? all : [];
});
/** The cluster has changed since the button was offered. */
const isOutdated = computed(
  () =>
    plan.steps.length + plan.blockers.length + consequences.value.length + fixes.value.length === 0 && !hasChoice.value,
);
/** Commands that depend on the choice of the data follow that choice. */
const isAfterChoice = ({ commands, isMergeForecast }: RepairCause): boolean =>
  !isMergeForecast && commands !== undefined;
const excludesNodes = computed(() => plan.confirmations.some(({ id }) => id.startsWith('powered-off:')));
</script>

<template>
  <div class="stack">
    <Banner v-if="isOutdated" tone="quiet" data-testid="repair-nothing">
      The nodes were read again, and there is nothing to run now. The Health panel shows any fault that remains.
    </Banner>
    <RepairCauses :causes="consequences.filter((cause) => !isAfterChoice(cause))" />
    <div v-if="details.length > 0" class="stack-1" data-testid="repair-details">
      <p v-for="detail in details" :key="detail" class="breaks">{{ detail }}</p>
    </div>
    <div v-if="fixes.length > 0" class="stack-2" role="group" aria-label="Fixes to include">
      <label v-for="{ key, isSelected, text } in fixes" :key="key" class="choice">
        <input
          type="checkbox"
          :checked="isSelected"
          :disabled="!isCurrent"
          data-testid="repair-fix"
          @change="emit('choose', { fixes: { [key]: !isSelected } })"
        />
        <span>{{ text }}</span>
      </label>
    </div>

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
    <RepairCauses :causes="consequences.filter(isAfterChoice)" />

    <Banner
      v-if="plan.possibleSplit !== undefined && !request.onlyFixes"
      :tone="plan.possibleSplit === 'forced' ? 'warn' : 'quiet'"
    >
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
    <Banner
      v-if="plan.warnings.length > 0 && (plan.steps.length > 0 || plan.missingNodes?.selected !== 'wait')"
      tone="warn"
      data-testid="repair-warnings"
    >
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
