<script setup lang="ts">
import { ChevronRight } from '@lucide/vue';
import { ref } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import QDevicePanel from '../qdevice/QDevicePanel.vue';
import EnginePanel from './EnginePanel.vue';

/** The settings that only a cluster with our agent has. */
defineProps<{ cluster: ClusterView }>();
const isOpen = ref(false);
</script>

<template>
  <details class="settings" @toggle="isOpen = ($event.target as HTMLDetailsElement).open">
    <summary data-testid="cluster-settings">
      <ChevronRight class="chevron" aria-hidden="true" />Engine and QDevice
    </summary>
    <template v-if="isOpen">
      <EnginePanel :cluster="cluster" />
      <QDevicePanel :cluster="cluster" />
    </template>
  </details>
</template>

<style scoped>
.settings {
  border-top: 1px solid var(--line);
}

.settings > summary {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  padding: var(--gap-3) var(--gap-4);
  color: var(--text-muted);
  list-style: none;
  cursor: pointer;
}

.settings > summary:hover {
  color: var(--text);
}

.settings > summary:focus-visible {
  outline-offset: -2px;
}

.chevron {
  width: 14px;
  height: 14px;
  transition: transform var(--quick) var(--ease);
}

.settings[open] .chevron {
  transform: rotate(90deg);
}
</style>
