<script setup lang="ts">
import { linkColor } from './link-color.ts';

/** The number of a link, as on its line. It is filled while the link carries traffic. */
defineProps<{ link: number; isActive: boolean; isDown: boolean }>();
</script>

<template>
  <span class="link-number" :class="{ active: isActive, down: isDown }" :style="linkColor(link)">{{ link }}</span>
</template>

<style scoped>
.link-number {
  display: inline-block;
  flex: none;
  min-width: 14px;
  border: 1px solid var(--link);
  border-radius: var(--radius-1);
  background: var(--ground);
  color: var(--link);
  font: 600 10px/12px var(--font);
  text-align: center;
}

.active {
  background: var(--link);
  color: var(--ground);
}

.down {
  border: 1px dashed var(--bad);
  background: var(--ground);
  color: var(--bad);
}
</style>
