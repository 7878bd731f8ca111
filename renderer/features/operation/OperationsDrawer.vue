<script setup lang="ts">
import { computed } from 'vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import OperationCard from './OperationCard.vue';

/** Shows the steps of the operations in the bar, and of one that the user has asked for. The activity view has all others. */
const fleet = useFleet();
const drawer = useDrawer();
const current = computed(() => {
  const asked = fleet.operation(drawer.shown ?? '');
  return asked === null || drawer.current.includes(asked) ? drawer.current : [asked, ...drawer.current];
});
</script>

<template>
  <div class="drawer" data-testid="operations-drawer">
    <OperationCard v-for="operation in current" :key="operation.id" :operation="operation" />
    <p v-if="current.length === 0" class="muted none">No operation is running.</p>
  </div>
</template>

<style scoped>
.drawer {
  padding: var(--gap-2) var(--gap-4);
}

.none {
  padding: var(--gap-2) 0 var(--gap-3);
}
</style>
