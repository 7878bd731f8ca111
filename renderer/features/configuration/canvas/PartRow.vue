<script setup lang="ts">
/** One field in the editor of a node, a link or the QDevice. The control has its own accessible name. */
defineProps<{ name: string }>();
</script>

<template>
  <div class="field">
    <span class="name muted truncate" :title="name">{{ name }}</span>
    <slot />
  </div>
</template>

<style scoped>
.field {
  display: grid;
  grid-template-columns: 84px minmax(0, 1fr);
  align-items: center;
  gap: var(--gap-2);
}

.name {
  align-self: start;
  line-height: 28px;
}
</style>
