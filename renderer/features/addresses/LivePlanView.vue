<script setup lang="ts">
import { ArrowRight } from '@lucide/vue';
import { computed } from 'vue';
import type { LivePlan } from '../../../electron/host/api.ts';
import DependentAnswers from '../apply/DependentAnswers.vue';

/** The plan of a change of addresses, links or names: before and after, and its steps. */
const { plan } = defineProps<{ plan: LivePlan }>();
const nodes = computed(() => ('nodes' in plan ? plan.nodes : []));
/** The table tells the rest. */
const sentences = computed(() => ('nodes' in plan ? plan.sentences.slice(-1) : plan.sentences));
</script>

<template>
  <div class="stack" data-testid="live-plan">
    <table v-if="nodes.length > 0" class="table full-table">
      <tbody>
        <tr v-for="{ nodeId, name, before, after } in nodes" :key="nodeId" :class="{ same: before === after }">
          <th scope="row">{{ name }}</th>
          <td>{{ before ?? 'no address' }}</td>
          <td><ArrowRight v-if="before !== after" class="icon" aria-label="becomes" /></td>
          <td>{{ before === after ? 'unchanged' : (after ?? 'no address') }}</td>
        </tr>
      </tbody>
    </table>
    <p v-for="sentence in sentences" :key="sentence">{{ sentence }}</p>
    <DependentAnswers :answers="plan.dependents" />
    <ol class="steps muted stack-2">
      <li v-for="(step, index) in plan.steps" :key="step.id">
        <span class="number" aria-hidden="true">{{ index + 1 }}</span>{{ step.title }}
      </li>
    </ol>
  </div>
</template>

<style scoped>
th,
td {
  padding: 6px var(--gap-3) 6px 0;
  border-bottom: 1px solid var(--line);
  text-align: left;
}

td {
  font: var(--type-code);
}

.same td {
  color: var(--text-faint);
}

.icon {
  display: block;
  width: 14px;
  height: 14px;
  color: var(--text-muted);
}

.steps li {
  display: flex;
  gap: var(--gap-3);
}

.number {
  display: grid;
  flex: none;
  place-items: center;
  width: 20px;
  height: 20px;
  border: 1px solid var(--line-strong);
  border-radius: 50%;
  font: var(--type-xs);
}
</style>
