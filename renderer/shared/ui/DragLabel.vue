<script setup lang="ts">
/** The name of the dragged item, next to the pointer and inside the window. */
defineProps<{ drag: { readonly name: string; readonly x: number; readonly y: number } }>();
</script>

<template>
  <div class="carried" :style="{ transform: `translate(min(${drag.x}px, 100vw - 100% - 20px), ${drag.y}px)` }">
    {{ drag.name }}
  </div>
</template>

<style scoped>
.carried {
  position: fixed;
  top: 12px;
  left: 12px;
  z-index: 30;
  max-width: 420px;
  padding: 6px var(--gap-3);
  border: 1px solid var(--accent);
  border-radius: var(--radius-2);
  background: var(--surface-raised);
  font-weight: 600;
  box-shadow: var(--shadow-2);
  pointer-events: none;
}
</style>
