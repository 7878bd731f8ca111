<script setup lang="ts">
import { computed } from 'vue';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useNotices } from '../../shared/stores/shown-notices.ts';
import type { OperationView } from '../../../electron/host/api.ts';
import OperationCard from './OperationCard.vue';

/** Shows the steps of the operations in the bar, and of one that the user has asked for. The activity view has all others. */
const notices = useNotices();
const drawer = useDrawer();
defineSlots<{ default(props: { operation: OperationView }): unknown }>();
const current = computed(() => {
  const asked = notices.find(drawer.shown);
  return asked === null || notices.current.includes(asked) ? notices.current : [asked, ...notices.current];
});
</script>

<template>
  <div class="drawer" data-testid="operations-drawer">
    <OperationCard v-for="operation in current" :key="operation.id" :operation="operation"
      ><slot :operation="operation"
    /></OperationCard>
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
