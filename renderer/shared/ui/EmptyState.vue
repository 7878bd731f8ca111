<script setup lang="ts">
import type { Component } from 'vue';

/** Fills a page or a part of it that has nothing to show. `bad`: because something failed. */
const { tone = 'quiet' } = defineProps<{ icon: Component; title: string; tone?: 'quiet' | 'bad' }>();
</script>

<template>
  <div class="empty" :role="tone === 'bad' ? 'alert' : undefined">
    <span class="disc" :class="tone"><component :is="icon" class="icon" aria-hidden="true" /></span>
    <h2 class="title-l">{{ title }}</h2>
    <div class="words"><slot /></div>
    <div v-if="$slots['action'] !== undefined" class="action"><slot name="action" /></div>
  </div>
</template>

<style scoped>
.empty {
  display: flex;
  flex-direction: column;
  align-items: center;
  justify-content: center;
  gap: var(--gap-2);
  height: 100%;
  padding: var(--gap-8);
  text-align: center;
}

.disc {
  display: grid;
  flex: none;
  place-items: center;
  width: 48px;
  height: 48px;
  margin-bottom: var(--gap-2);
  border: 1px solid var(--line);
  border-radius: 50%;
  background: var(--surface);
  color: var(--text-faint);
}

.disc.bad {
  border-color: var(--bad-line);
  background: var(--bad-soft);
  color: var(--bad);
}

.icon {
  width: 20px;
  height: 20px;
}

.words {
  max-width: 440px;
  overflow-wrap: anywhere;
  color: var(--text-muted);
}

.action {
  display: flex;
  gap: var(--gap-2);
  margin-top: var(--gap-3);
}
</style>
