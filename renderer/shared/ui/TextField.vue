<script setup lang="ts">
import Field from './Field.vue';
import TextInput from './TextInput.vue';

/** A text input with its label, and the hint or the error below it. Attributes belong to the input. */
defineOptions({ inheritAttrs: false });
const {
  label,
  hint = '',
  error = null,
} = defineProps<{
  label: string;
  hint?: string;
  error?: string | null;
}>();
const value = defineModel<string>({ required: true });
</script>

<template>
  <Field v-slot="{ id, describedBy, invalid }" :label="label" :hint="hint" :error="error">
    <TextInput :id="id" v-model="value" :aria-describedby="describedBy" :aria-invalid="invalid" v-bind="$attrs" />
  </Field>
</template>
