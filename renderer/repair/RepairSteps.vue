<script setup lang="ts">
import { computed } from 'vue';
import { listed } from '../../agent/conf/named-node.ts';
import type { MissingNodesChoice, RepairPlan, RepairRequest } from '../../electron/host/api.ts';
import Banner from '../ui/Banner.vue';
import RepairStepList from './RepairStepList.vue';

/** The causes of a failure, the decisions that the repair needs, and its steps. */
const { plan } = defineProps<{
  plan: RepairPlan;
  /** False while a newer plan is being made. */
  isCurrent: boolean;
}>();
const confirmed = defineModel<string[]>('confirmed', { required: true });
const emit = defineEmits<{ choose: [choices: RepairRequest] }>();

const MISSING_CHOICES: readonly { value: MissingNodesChoice; text: string; hint: string }[] = [
  { value: 'wait', text: 'Wait', hint: 'The votes are not changed.' },
  { value: 'temporary', text: 'Lower the expected votes', hint: 'Use this if the missing nodes will return.' },
  { value: 'permanent', text: 'Remove from the cluster', hint: 'Use this if the missing nodes will never return.' },
];

const unseen = computed(() => plan.nodes.flatMap(({ hostId, name }) => (hostId === null ? name : [])));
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
    <section v-for="(cause, index) in plan.causes" :key="index" class="stack-1" :data-testid="`cause-${cause.kind}`">
      <h3 class="heading">{{ cause.title }}</h3>
      <p v-for="(detail, line) in cause.details" :key="line" class="muted breaks">{{ detail }}</p>
      <p v-if="cause.advice !== null" class="breaks">{{ cause.advice }}</p>
    </section>

    <fieldset v-if="plan.missingNodes !== null" class="choices stack-2">
      <legend class="heading">Quorum without {{ listed(plan.missingNodes.names) }}</legend>
      <label v-for="{ value, text, hint } in MISSING_CHOICES" :key="value" class="choice">
        <input
          type="radio"
          name="missing-nodes"
          :checked="plan.missingNodes.selected === value"
          :data-testid="`missing-${value}`"
          @change="emit('choose', { missingNodes: value })"
        />
        <span>{{ text }} <span class="muted">· {{ hint }}</span></span>
      </label>
    </fieldset>
    <fieldset v-if="plan.keepData !== null" class="choices stack-2">
      <legend class="heading">Data to keep when the partitions merge</legend>
      <label v-for="{ node, label } in plan.keepData.options" :key="node" class="choice">
        <input
          type="radio"
          name="keep-data"
          :checked="plan.keepData.selected === node"
          :data-testid="`keep-${node}`"
          @change="emit('choose', { keepDataOf: node })"
        />
        <span>{{ label }}</span>
      </label>
    </fieldset>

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

.choices {
  margin: 0;
  padding: 0;
  border: 0;
}

.choices legend {
  margin-bottom: var(--gap-2);
  padding: 0;
}

.choice {
  display: flex;
  gap: var(--gap-2);
  cursor: pointer;
}

.choice input {
  flex: none;
  margin-top: 3px;
}
</style>
