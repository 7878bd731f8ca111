<script setup lang="ts">
import { Lock } from '@lucide/vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import Button from '../../shared/ui/Button.vue';
import { setReadOnly } from './mark-menu.ts';

/** The mark of the shown cluster at the top of the window: a line in its colour, and its read-only mode. */
const fleet = useFleet();
</script>

<template>
  <div v-if="fleet.mark.colour !== null" class="line" :class="`mark-${fleet.mark.colour}`" aria-hidden="true"></div>
  <div v-if="fleet.cluster?.capabilities.isMonitored" class="bar" role="status" data-testid="read-only-key">
    <Lock class="icon icon-14" aria-hidden="true" />
    <p class="words fills">
      <strong>The nodes enforce read-only access.</strong>{{ ' ' }}
      <span class="muted">You are logged in with a monitoring key, which reads their state every 30 seconds.</span>
    </p>
  </div>
  <div v-else-if="fleet.cluster?.adopted?.readOnly" class="bar" role="status" data-testid="read-only-version">
    <Lock class="icon icon-14" aria-hidden="true" />
    <p class="words fills">{{ fleet.cluster.adopted.readOnly }}</p>
  </div>
  <div v-else-if="fleet.cluster !== null && fleet.mark.readOnly" class="bar" role="status" data-testid="read-only-mode">
    <Lock class="icon icon-14" aria-hidden="true" />
    <p class="words fills">
      <strong>{{ fleet.cluster.name }} is in read-only mode.</strong>{{ ' ' }}
      <span class="muted">Ringmaster on this computer blocks all changes to this cluster.</span>
    </p>
    <Button size="s" data-testid="allow-changes" @click="setReadOnly(fleet.cluster.id, false)">Allow changes</Button>
  </div>
</template>

<style scoped>
.line {
  position: fixed;
  z-index: 60;
  top: 0;
  right: 0;
  left: 0;
  height: 4px;
  background: var(--mark);
  pointer-events: none;
}

.bar {
  display: flex;
  flex: none;
  align-items: center;
  gap: 10px;
  min-height: 40px;
  padding: 10px var(--gap-6) 6px;
  border-bottom: 1px solid var(--line);
  background: var(--surface);
}
</style>
