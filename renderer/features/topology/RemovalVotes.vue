<script setup lang="ts">
import type { RemovalPlan } from '../../../electron/host/api.ts';

/** The votes of a cluster now, and without the nodes that are to be removed. */
const { plan, names } = defineProps<{ plan: RemovalPlan; names: string }>();
</script>

<template>
  <table class="votes full-table" data-testid="removal-votes">
    <thead>
      <tr>
        <td></td>
        <th scope="col">Now</th>
        <th scope="col">Without {{ names }}</th>
      </tr>
    </thead>
    <tbody>
      <tr>
        <th scope="row">Votes present</th>
        <td>{{ plan.before.present }} of {{ plan.before.expected }}</td>
        <td>{{ plan.after.present }} of {{ plan.after.expected }}</td>
      </tr>
      <tr>
        <th scope="row">Votes needed</th>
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
