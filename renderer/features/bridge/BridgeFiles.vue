<script setup lang="ts">
import type { NodeBridgePlan } from '../../../electron/host/api.ts';
import CopyButton from '../../shared/ui/CopyButton.vue';

const { plan } = defineProps<{ plan: NodeBridgePlan }>();
</script>

<template>
  <figure v-for="{ path, text } in plan.files" :key="path">
    <figcaption class="row-2">
      <span class="fills breaks muted">{{ plan.node }}: {{ path }}</span>
      <CopyButton :text="text" />
    </figcaption>
    <pre tabindex="0">{{ text }}</pre>
  </figure>
</template>

<style scoped>
figure {
  margin: var(--gap-2) var(--gap-3);
}

pre {
  margin: 0;
  padding: var(--gap-2) var(--gap-3);
  overflow-x: auto;
  border-radius: var(--radius-3);
  background: var(--quiet-soft);
}
</style>
