<script setup lang="ts">
import Banner from '../../shared/ui/Banner.vue';

/** What limits an answer: logs that were not read, corrected clocks, and a read that failed. */
defineProps<{ notes: readonly string[]; error: string | null }>();
</script>

<template>
  <Banner
    v-if="notes.length > 0 || error !== null"
    class="notes"
    :tone="error === null ? 'quiet' : 'warn'"
    data-testid="reading-notes"
  >
    <p v-if="error !== null">Could not read the latest lines: {{ error }}</p>
    <p v-for="note in notes" :key="note">{{ note }}</p>
  </Banner>
</template>

<style scoped>
.notes {
  margin: var(--gap-2) 0;
}
</style>
