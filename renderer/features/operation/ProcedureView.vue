<script setup lang="ts">
import { ListOrdered } from '@lucide/vue';
import { computed } from 'vue';
import type { ProcedurePlan } from '../../../electron/host/api.ts';
import CheckList from '../health/CheckList.vue';
import Fold from '../../shared/ui/Fold.vue';
import TextField from '../../shared/ui/TextField.vue';
import { count } from '../../shared/words/time.ts';
import { isRefused, type AnswerForm } from './plan-answers.ts';
import PlannedSteps from './PlannedSteps.vue';

/** The plan of a membership change: its checks, consequences and commands, and the fields for what it asks. */
const { plan } = defineProps<{ plan: ProcedurePlan }>();
const confirmed = defineModel<AnswerForm['confirmed']>('confirmed', { required: true });
const passwords = defineModel<AnswerForm['passwords']>('passwords', { required: true });

const stepsLabel = computed(
  () => `Show commands: ${count(plan.steps.length, 'step')}${plan.tool === null ? '' : ` with ${plan.tool}`}`,
);
</script>

<template>
  <div class="stack-3" data-testid="procedure-plan">
    <CheckList v-if="plan.checks.length > 0" :checks="plan.checks" />
    <template v-if="!isRefused(plan)">
      <p v-for="note in plan.notes" :key="note">{{ note }}</p>
      <p v-if="plan.tolerance !== null" class="row-2 spread" data-testid="plan-tolerance">
        <span>Node failures tolerated</span>
        <strong class="tolerance" :class="{ worse: plan.tolerance.after < plan.tolerance.before }">
          {{ plan.tolerance.before }} → {{ plan.tolerance.after }}
        </strong>
      </p>
      <section v-if="plan.losses.length > 0" class="stack-1" data-testid="plan-losses">
        <h3 class="heading">Data lost or left behind</h3>
        <ul class="losses stack-1 muted breaks small-text">
          <li v-for="loss in plan.losses" :key="loss">{{ loss }}</li>
        </ul>
      </section>
      <TextField
        v-for="{ id, label, hint } in plan.passwords"
        :key="id"
        :model-value="passwords[id] ?? ''"
        :label="label"
        :hint="hint"
        type="password"
        data-testid="plan-password"
        @update:model-value="passwords = { ...passwords, [id]: $event }"
      />
      <label v-for="{ id, text } in plan.confirmations" :key="id" class="confirmation">
        <input v-model="confirmed" type="checkbox" :value="id" data-testid="plan-confirmation" />
        <span class="breaks">{{ text }}</span>
      </label>
      <Fold :text="stepsLabel" :icon="ListOrdered" data-testid="plan-steps">
        <p class="muted small-text">
          These run as root. Some are wrapped in checks, which the activity shows afterwards.
        </p>
        <PlannedSteps :steps="plan.steps" aria-label="Steps" />
      </Fold>
    </template>
  </div>
</template>

<style scoped>
.tolerance {
  flex: none;
  font-variant-numeric: tabular-nums;
}

.worse {
  color: var(--warn);
}

.heading {
  font: inherit;
  font-weight: 600;
}

.losses {
  padding-left: var(--gap-4);
  list-style: disc;
}

.confirmation {
  display: flex;
  gap: var(--gap-2);
  cursor: pointer;
}

.confirmation input {
  flex: none;
  margin-top: 3px;
}
</style>
