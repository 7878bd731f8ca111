<script setup lang="ts">
import { SwitchRoot, SwitchThumb } from 'reka-ui';

/** An option that is on or off. */
const on = defineModel<boolean>({ required: true });
</script>

<template>
  <SwitchRoot v-model="on" class="switch">
    <SwitchThumb class="thumb" />
  </SwitchRoot>
</template>

<style scoped>
.switch {
  flex: none;
  width: 36px;
  height: 20px;
  padding: 2px;
  border: 1px solid var(--line-control);
  border-radius: var(--radius-full);
  background: var(--ground);
  cursor: pointer;
  transition: background var(--quick) var(--ease);
}

.switch[data-state='checked'] {
  border-color: var(--accent-fill);
  background: var(--accent-fill);
}

.switch:disabled {
  cursor: not-allowed;
  opacity: 0.55;
}

.thumb {
  display: block;
  width: 14px;
  height: 14px;
  border-radius: 50%;
  background: var(--line-control);
  transition: transform var(--quick) var(--ease);
}

.thumb[data-state='checked'] {
  background: var(--on-fill);
  transform: translateX(16px);
}
</style>
