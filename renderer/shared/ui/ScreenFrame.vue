<script setup lang="ts">
defineProps<{ title: string; subtitle?: string }>();
</script>

<template>
  <section class="screen" :aria-label="title">
    <header class="head">
      <div class="words">
        <h1>{{ title }}</h1>
        <p v-if="subtitle !== undefined && subtitle !== ''" class="subtitle">{{ subtitle }}</p>
      </div>
      <div v-if="$slots['actions'] !== undefined" class="row-2 wraps"><slot name="actions" /></div>
    </header>
    <div class="content"><slot /></div>
  </section>
</template>

<style scoped>
.screen {
  display: flex;
  flex-direction: column;
  height: 100%;
  min-height: 0;
}

.head {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: var(--gap-1) var(--gap-4);
  flex: none;
  min-height: 64px;
  padding: var(--gap-2) var(--gap-6);
  border-bottom: 1px solid var(--line);
}

.words {
  flex: 1;
  min-width: 180px;
}

.subtitle {
  color: var(--text-muted);
  text-wrap: balance;
}

@media (max-width: 900px) {
  .subtitle {
    display: none;
  }
}

.content {
  flex: 1;
  min-height: 0;
  overflow: auto;
}
</style>
