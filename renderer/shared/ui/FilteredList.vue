<script setup lang="ts">
/** A list that fills its screen, below the fields that filter it. Attributes belong to the list. */
defineOptions({ inheritAttrs: false });
defineProps<{ filterLabel: string }>();
defineSlots<{ filters(): unknown; default(): unknown; older?(): unknown }>();
</script>

<template>
  <div class="stack-0 full-height">
    <div class="filter-bar" role="search" :aria-label="filterLabel"><slot name="filters" /></div>
    <div class="list" tabindex="0" v-bind="$attrs">
      <slot />
      <div v-if="$slots['older']" class="older"><slot name="older" /></div>
    </div>
  </div>
</template>

<style scoped>
.list {
  flex: 1;
  min-height: 0;
  padding: var(--gap-2) var(--gap-6) var(--gap-6);
  overflow-y: auto;
}

.older {
  display: flex;
  justify-content: center;
  padding: var(--gap-3);
}
</style>
