<script setup lang="ts">
import CopyButton from '../../shared/ui/CopyButton.vue';

/** One command with a button that copies it. A line never breaks inside an option such as --force. */
defineProps<{ command: string; label?: string }>();
</script>

<template>
  <p v-if="label !== undefined" class="label muted small-text">{{ label }}</p>
  <p class="command row-1 small-text">
    <code class="mono breaks fills"
      ><template v-for="(word, index) in command.split(' ')" :key="index"
        >{{ index === 0 ? '' : ' ' }}<span>{{ word }}</span></template
      ></code
    >
    <CopyButton :text="command" label="Copy the command" />
  </p>
</template>

<style scoped>
.label {
  margin-top: var(--gap-2);
}

.command {
  margin-top: var(--gap-1);
  padding-left: var(--gap-2);
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
}

code {
  padding-block: var(--gap-1);
}

span {
  display: inline-block;
}
</style>
