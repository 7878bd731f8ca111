<script setup lang="ts">
import { LoaderCircle } from '@lucide/vue';
</script>

<template>
  <section class="stack-2 side-section" role="status">
    <header class="row-2">
      <h2 class="fills">The demo is starting</h2>
      <span class="spinner"><LoaderCircle class="icon-16" aria-hidden="true" /></span>
    </header>
    <p class="muted">
      The demo first simulates one day of operation, so that there are guests, backups and a power outage to explore.
    </p>
    <p class="muted">The cluster will be ready in a few seconds.</p>
  </section>
</template>

<style scoped>
.spinner {
  display: flex;
  color: var(--accent);
  animation: turn 0.9s linear infinite;
}
</style>
