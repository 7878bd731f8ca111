<script setup lang="ts">
/** One subject on the page of a guest or of a node. */
defineProps<{ title: string }>();
</script>

<template>
  <section class="part stack-2" :aria-label="title">
    <header class="head row-2">
      <h2 class="title-m fills">{{ title }}</h2>
      <slot name="action" />
    </header>
    <slot />
  </section>
</template>

<style scoped>
.part {
  min-width: 0;
  padding: var(--gap-3) 0 var(--gap-4);
  border-bottom: 1px solid var(--line);
}

.head {
  min-height: 28px;
}
</style>
