<script setup lang="ts">
/** A choice of at least one among several. */
defineProps<{ label: string; options: readonly { readonly value: string; readonly text: string }[] }>();
const chosen = defineModel<string[]>({ required: true });
</script>

<template>
  <fieldset class="list">
    <legend class="legend small-text">{{ label }}</legend>
    <div class="ticks">
      <label v-for="{ text, value } in options" :key="value" class="row-2 breaks">
        <input v-model="chosen" type="checkbox" :value="value" />{{ text }}
      </label>
    </div>
    <p v-if="chosen.length === 0" class="wrong small-text">Select at least one.</p>
  </fieldset>
</template>

<style scoped>
.list {
  margin: 0;
  padding: 0;
  border: 0;
}

.legend {
  padding: 0 0 var(--gap-1);
}

.ticks {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(160px, 1fr));
  gap: var(--gap-1) var(--gap-3);
}

input {
  margin: 0;
  accent-color: var(--accent-fill);
}

.wrong {
  color: var(--bad);
}
</style>
