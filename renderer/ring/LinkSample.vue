<script setup lang="ts">
/** A piece of a link's line, for a legend. `second`: every second link has the other colour. */
defineProps<{ second: boolean; down: boolean; quiet?: boolean }>();
</script>

<template>
  <span class="sample" :class="{ second, quiet, broken: down }" aria-hidden="true"></span>
</template>

<style scoped>
.sample {
  width: 18px;
  border-top: 2px solid var(--accent);
}

.sample.second {
  border-color: var(--good);
}

.sample.quiet {
  border-color: var(--quiet);
}

.sample.broken {
  border-top: 2px dotted var(--warn);
}
</style>
