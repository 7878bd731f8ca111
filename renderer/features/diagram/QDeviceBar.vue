<script setup lang="ts">
import { Scale } from '@lucide/vue';
import ChangeTag from './ChangeTag.vue';
import type { DeviceState } from './parts.ts';

/** The QDevice. Each node has a connection of its own to it, which is no link of Corosync. */
defineProps<{ device: DeviceState; selected: boolean }>();
</script>

<template>
  <button
    type="button"
    class="device"
    :class="{ down: device.isDown, removed: device.mark === 'removed' }"
    :aria-pressed="selected || device.state === 'failed'"
    :title="device.details"
    :data-state="device.label"
    data-part="qdevice"
    data-testid="qdevice"
  >
    <span class="row-1"><Scale class="icon-14" aria-hidden="true" />QDevice</span>
    <span class="host truncate">{{ device.host }}</span>
    <ChangeTag v-if="device.mark !== null" :mark="device.mark" />
    <span class="state">{{ device.state }}</span>
  </button>
</template>

<style scoped>
.device {
  display: flex;
  align-items: center;
  gap: var(--gap-3);
  padding: 0 var(--gap-3);
  border: 1px solid var(--line-control);
  border-radius: var(--radius-1);
  background: var(--surface-raised);
  font: var(--type-s);
  white-space: nowrap;
  cursor: pointer;
}

.host {
  font: 11px/16px var(--font-mono);
}

.state {
  margin-left: auto;
  color: var(--text-muted);
}

.device[aria-pressed='true']:not(.down) {
  border-color: var(--accent);
  box-shadow: 0 0 0 1.5px var(--accent);
}

.removed {
  border-style: dashed;
}

.down {
  border: 1px dashed var(--bad);
  background: var(--bad-soft);
}

.down .state {
  color: var(--bad);
  font-weight: 600;
}
</style>
