<script setup lang="ts">
const { type = 'text', mono = false } = defineProps<{ type?: 'text' | 'password' | 'search'; mono?: boolean }>();
const value = defineModel<string>({ required: true });
</script>

<template>
  <input
    v-model="value"
    :type="type"
    class="input"
    :class="{ mono }"
    autocomplete="off"
    autocapitalize="off"
    spellcheck="false"
  />
</template>

<style scoped>
.input {
  width: 100%;
  height: 32px;
  padding: 0 10px;
  border: 1px solid var(--line-control);
  border-radius: var(--radius-2);
  background: var(--ground);
}

.mono {
  font: var(--type-code);
}

.input::placeholder {
  color: var(--text-faint);
  opacity: 1;
}

.input:focus-visible {
  border-color: var(--accent);
  outline: 2px solid var(--accent);
  outline-offset: -1px;
}

.input[aria-invalid='true'] {
  border-color: var(--bad);
}

.input:read-only {
  border-color: var(--line);
  background: transparent;
}
</style>
