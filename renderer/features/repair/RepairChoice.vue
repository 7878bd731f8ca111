<script setup lang="ts" generic="Value extends string">
/** One decision that a repair needs. `name` begins the test id of each option. */
defineProps<{
  name: string;
  legend: string;
  options: readonly { readonly value: Value; readonly text: string; readonly hint?: string }[];
  selected: Value;
}>();
const emit = defineEmits<{ choose: [value: Value] }>();
</script>

<template>
  <fieldset class="stack-2">
    <legend>{{ legend }}</legend>
    <label v-for="{ value, text, hint } in options" :key="value">
      <input
        type="radio"
        :name="name"
        :checked="selected === value"
        :data-testid="`${name}-${value}`"
        @change="emit('choose', value)"
      />
      <span> {{ text }} <span v-if="hint !== undefined" class="muted">· {{ hint }}</span> </span>
    </label>
  </fieldset>
</template>

<style scoped>
fieldset {
  margin: 0;
  padding: 0;
  border: 0;
}

legend {
  margin-bottom: var(--gap-2);
  padding: 0;
  font-weight: 600;
}

label {
  display: flex;
  gap: var(--gap-2);
  cursor: pointer;
}

input {
  flex: none;
  align-self: start;
  margin: 3px 0 0;
}
</style>
