<script setup lang="ts">
import { sourceOf, type Quote } from '../../../agent/core/health/finding.ts';

/** The line in which a tool of the cluster names a cause. */
const { quote } = defineProps<{ quote: Quote }>();
</script>

<template>
  <blockquote class="small-text breaks" data-testid="quote">
    <span class="faint">{{ sourceOf(quote) }}:</span> <code>{{ quote.text }}</code>
  </blockquote>
</template>

<style scoped>
blockquote {
  margin: var(--gap-1) 0 0;
  padding-left: var(--gap-2);
  border-left: 2px solid var(--line-strong);
}
</style>
