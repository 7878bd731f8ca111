<script setup lang="ts">
import type { RemovalPlan } from '../../electron/host/api.ts';
import { texts } from '../words/texts/topology.ts';

/** The votes of a cluster now, and without the nodes that are to be removed. */
const { plan, names } = defineProps<{ plan: RemovalPlan; names: string }>();
</script>

<template>
  <table class="votes full-table" data-testid="removal-votes">
    <thead>
      <tr>
        <td></td>
        <th scope="col">{{ texts.now }}</th>
        <th scope="col">{{ texts.without(names) }}</th>
      </tr>
    </thead>
    <tbody>
      <tr>
        <th scope="row">{{ texts.votesPresent }}</th>
        <td>{{ texts.ofWithWith(plan.before.present, plan.before.expected) }}</td>
        <td>{{ texts.ofWithWith(plan.after.present, plan.after.expected) }}</td>
      </tr>
      <tr>
        <th scope="row">{{ texts.votesNeeded }}</th>
        <td>{{ plan.before.quorum }}</td>
        <td>{{ plan.after.quorum }}</td>
      </tr>
    </tbody>
  </table>
</template>

<style scoped>
.votes th,
.votes td {
  padding: 6px 0;
  border-bottom: 1px solid var(--line);
  text-align: left;
  font-variant-numeric: tabular-nums;
}

.votes th {
  color: var(--text-muted);
  font-weight: 400;
}

.votes td:last-child {
  font-weight: 600;
}
</style>
