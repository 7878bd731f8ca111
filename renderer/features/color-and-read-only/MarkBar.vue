<script setup lang="ts">
import { Lock } from '@lucide/vue';
import { backend } from '../../shared/connection/backend.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Button from '../../shared/ui/Button.vue';

/** The mark of the shown cluster at the top of the window: a line in its colour, and its read-only mode. */
const fleet = useFleet();
const toasts = useToasts();

function allowChanges(): void {
  const { cluster, mark } = fleet;
  if (cluster === null) return;
  void toasts.attempt('Could not turn off read-only mode', () =>
    backend.markCluster(cluster.id, { ...mark, readOnly: false }),
  );
}
</script>

<template>
  <div v-if="fleet.mark.colour !== null" class="line" :class="`mark-${fleet.mark.colour}`" aria-hidden="true"></div>
  <div v-if="fleet.cluster?.adopted?.readOnly" class="bar" role="status" data-testid="read-only-version">
    <Lock class="icon icon-14" aria-hidden="true" />
    <p class="words fills">{{ fleet.cluster.adopted.readOnly }}</p>
  </div>
  <div v-else-if="fleet.mark.readOnly" class="bar" role="status" data-testid="read-only-mode">
    <Lock class="icon icon-14" aria-hidden="true" />
    <p class="words fills">
      <strong>{{ fleet.cluster?.name }} is in read-only mode.</strong>{{ ' ' }}
      <span class="muted">Ringmaster on this computer blocks all changes to this cluster.</span>
    </p>
    <Button size="s" data-testid="allow-changes" @click="allowChanges()">Allow changes</Button>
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
