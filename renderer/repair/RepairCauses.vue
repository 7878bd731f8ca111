<script setup lang="ts">
import type { RepairCause } from '../../electron/host/api.ts';
import CopyButton from '../ui/CopyButton.vue';

/** The causes of a failure, with the commands for those that the repair does not fix itself. */
defineProps<{ causes: readonly RepairCause[] }>();
</script>

<template>
  <section v-for="(cause, index) in causes" :key="index" class="stack-1" :data-testid="`cause-${cause.kind}`">
    <h3 class="heading">{{ cause.title }}</h3>
    <p v-for="(detail, line) in cause.details" :key="line" class="muted breaks">{{ detail }}</p>
    <p v-if="cause.advice !== null" class="breaks">{{ cause.advice }}</p>
    <div
      v-for="{ command, where } in cause.commands ?? []"
      :key="`${where} ${command}`"
      class="command row-2"
      data-testid="repair-command"
    >
      <span class="mono muted">{{ where }} #</span>
      <code class="mono breaks fills">{{ command }}</code>
      <CopyButton :text="command" :label="`Copy the command for ${where}`" />
    </div>
  </section>
</template>

<style scoped>
.heading {
  font: inherit;
  font-weight: 600;
}

.command {
  padding-left: var(--gap-2);
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
}

.command > span {
  flex: none;
}
</style>
