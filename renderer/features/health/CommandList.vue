<script setup lang="ts">
import type { ManualCommand } from '../../../electron/host/api.ts';
import CopyButton from '../../shared/ui/CopyButton.vue';

/** Commands that the administrator runs as root, each after the prompt of its node. */
defineProps<{ commands: readonly ManualCommand[] }>();
</script>

<template>
  <ol class="commands" aria-label="Commands">
    <li v-for="({ command, where }, index) in commands" :key="index" class="command" data-testid="repair-command">
      <code class="mono breaks fills"><span class="prompt muted">{{ where }} # </span>{{ command }}</code>
      <CopyButton :text="command" :label="`Copy the command for ${where}`" />
    </li>
  </ol>
</template>

<style scoped>
.commands {
  margin: 0;
  padding: 0 0 0 var(--gap-2);
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  list-style: none;
}

.command {
  display: flex;
  align-items: center;
  gap: var(--gap-1);
}

code {
  padding-block: var(--gap-1);
}

.prompt {
  user-select: none;
}
</style>
