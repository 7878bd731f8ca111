<script setup lang="ts">
const { text = 'Loading' } = defineProps<{ text?: string }>();
</script>

<template>
  <div class="loading" role="status">
    <span class="ring" aria-hidden="true"></span>
    <span>{{ text }}</span>
  </div>
</template>

<style scoped>
.loading {
  display: flex;
  align-items: center;
  justify-content: center;
  gap: 10px;
  height: 100%;
  min-height: 64px;
  color: var(--text-muted);
  animation: appear 200ms 150ms var(--ease) backwards;
}

.ring {
  width: 16px;
  height: 16px;
  border: 2px solid var(--line-strong);
  border-top-color: var(--accent);
  border-radius: 50%;
  animation: turn 0.9s linear infinite;
}
</style>
