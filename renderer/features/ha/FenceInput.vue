<script setup lang="ts">
import { computed } from 'vue';
import Field from '../../shared/ui/Field.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import Switch from '../../shared/ui/Switch.vue';
import TextField from '../../shared/ui/TextField.vue';
import { isPlug, type FenceField } from './fence-fields.ts';
import { keyOf } from './fencing-form.ts';

/** One parameter of a fence device, for one node or for all. */
const { field, node } = defineProps<{ field: FenceField; node: string | null; error: string | null }>();
const value = defineModel<string>({ required: true });

const label = computed(() => (node === null ? field.label : `${field.label} for ${node}`));
const testId = computed(() => `fence-${keyOf(field.name, node)}`);
const defaultChoiceText = (value: string): string => (value === '' ? 'Not set' : `Default (${value})`);
const choices = computed(() => [
  { value: '', text: defaultChoiceText(field.usual) },
  ...field.choices.map((choice) => ({ value: choice, text: choice })),
]);
const isOn = computed({
  get: () => /^(1|true|yes|on)$/i.test(value.value || field.usual),
  set: (on) => (value.value = on ? '1' : '0'),
});
const placeholder = computed(() => (isPlug(field.name) ? (node ?? '') : field.kind === 'secret' ? '' : field.usual));
</script>

<template>
  <Field v-if="field.kind === 'switch'" v-slot="{ id, describedBy }" :label="label" :hint="field.hint">
    <Switch :id="id" v-model="isOn" :aria-describedby="describedBy" :data-testid="testId" />
  </Field>
  <Field
    v-else-if="field.kind === 'choice'"
    v-slot="{ id, describedBy }"
    :label="label"
    :hint="field.hint"
    :error="error"
  >
    <SelectInput :id="id" v-model="value" :options="choices" :aria-describedby="describedBy" :data-testid="testId" />
  </Field>
  <TextField
    v-else
    v-model="value"
    :label="label"
    :hint="field.hint"
    :error="error"
    :type="field.kind === 'secret' ? 'password' : 'text'"
    :placeholder="placeholder"
    :data-testid="testId"
  />
</template>
