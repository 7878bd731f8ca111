<script setup lang="ts">
import type { Tone } from '../words/host-words.ts';
import Badge from './Badge.vue';
import Name from './Name.vue';

/** A line of a list at the side of a page: the name at its start, the state at its end. */
defineProps<{ name: string; state: string; tone: Tone }>();
</script>

<template>
  <div class="line">
    <Name :text="name" />
    <Badge :tone="tone" dot>{{ state }}</Badge>
  </div>
</template>

<style scoped>
.line {
  display: flex;
  align-items: center;
  justify-content: space-between;
  gap: var(--gap-2);
}
</style>
