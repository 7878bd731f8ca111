<script setup lang="ts" generic="Value extends string">
import { ChevronDown } from '@lucide/vue';

defineOptions({ inheritAttrs: false });
defineProps<{ options: readonly { readonly value: Value; readonly text: string }[] }>();
const value = defineModel<Value>({ required: true });
</script>

<template>
  <span class="select">
    <select v-model="value" class="control" v-bind="$attrs">
      <option v-for="option in options" :key="option.value" :value="option.value">{{ option.text }}</option>
    </select>
    <ChevronDown class="icon" aria-hidden="true" />
  </span>
</template>

<style scoped>
.select {
  position: relative;
  display: inline-flex;
}

.control {
  width: 100%;
  height: 32px;
  padding: 0 28px 0 10px;
  border: 1px solid var(--line-control);
  border-radius: var(--radius-2);
  background: var(--ground);
  appearance: none;
  text-overflow: ellipsis;
  cursor: pointer;
}

.control:focus-visible {
  border-color: var(--accent);
  outline-offset: -1px;
}

.icon {
  position: absolute;
  top: 9px;
  right: 8px;
  width: 14px;
  height: 14px;
  color: var(--text-muted);
  pointer-events: none;
}
</style>
