<script setup lang="ts">
import Badge from '../../../shared/ui/Badge.vue';

/** One thing in a part of a guest's page: its name, a line about it, and its buttons. */
const { note = '', waits = false } = defineProps<{ name: string; note?: string | null; waits?: boolean }>();
</script>

<template>
  <div class="row-2">
    <div class="fills breaks">
      <p>
        <span class="name">{{ name }}</span> <span class="muted"><slot /></span>
        <Badge v-if="waits" tone="accent" class="waits">pending restart</Badge>
      </p>
      <p v-if="note" class="faint small-text">{{ note }}</p>
    </div>
    <slot name="action" />
  </div>
</template>

<style scoped>
.waits {
  margin-left: var(--gap-1);
}

.name {
  margin-right: var(--gap-1);
  font-weight: 500;
}
</style>
