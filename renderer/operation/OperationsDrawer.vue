<script setup lang="ts">
import { ClipboardList } from '@lucide/vue';
import { computed } from 'vue';
import { goTo } from '../routing/route.ts';
import { useFleet } from '../stores/fleet.ts';
import Button from '../ui/Button.vue';
import { useDrawer } from '../stores/drawer.ts';
import OperationCard from './OperationCard.vue';

/** Shows the steps of the operations in the bar, and of one that the user has asked for. The log has all others. */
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
    <footer class="foot">
      <Button
        variant="ghost"
        size="s"
        :icon="ClipboardList"
        data-testid="operations-log"
        @click="goTo({ screen: 'timeline', rest: 'log' })"
      >
        Open task log
      </Button>
    </footer>
  </div>
</template>

<style scoped>
.drawer {
  padding: var(--gap-2) var(--gap-4);
}

.none {
  padding: var(--gap-2) 0 var(--gap-3);
}

.foot {
  padding-top: var(--gap-2);
  border-top: 1px solid var(--line);
}
</style>
