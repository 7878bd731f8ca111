<script setup lang="ts">
import { ref, type Component } from 'vue';
import FoldMark from './FoldMark.vue';

/** Several things of one kind as one line, which opens on click. */
const {
  text,
  icon,
  tone = 'quiet',
} = defineProps<{
  text: string;
  icon: Component;
  tone?: 'accent' | 'good' | 'quiet';
}>();
const open = ref(false);
</script>

<template>
  <div class="fold">
    <button type="button" class="head" :aria-expanded="open" @click="open = !open">
      <component :is="icon" class="icon icon-16" :class="tone" aria-hidden="true" />
      <span class="fills">{{ text }}</span>
      <FoldMark :open="open" />
    </button>
    <slot v-if="open" />
  </div>
</template>

<style scoped>
.head {
  display: flex;
  align-items: center;
  gap: 10px;
  width: 100%;
  min-height: 32px;
  padding: 0;
  border: 0;
  border-radius: var(--radius-1);
  background: none;
  color: var(--text-muted);
  text-align: left;
  cursor: pointer;
}

.head:hover {
  color: var(--text);
}

.good {
  color: var(--good);
}

.accent {
  color: var(--accent);
}

.quiet {
  color: var(--quiet);
}
</style>
