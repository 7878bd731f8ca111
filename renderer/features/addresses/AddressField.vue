<script setup lang="ts">
import { computed, nextTick, ref, useTemplateRef, watch } from 'vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import type { Offer } from './address-offers.ts';

/** A node's address on a link: chosen from its interfaces, or typed. */
const {
  value,
  offers,
  label,
  placeholder = 'missing',
} = defineProps<{
  value: string;
  offers: readonly Offer[];
  label: string;
  placeholder?: string;
}>();
const emit = defineEmits<{ set: [address: string]; typed: [address: string] }>();

/** The last option turns the list into a text field, for a host name or an address that the node does not have yet. */
const OTHER = 'other';
const typing = ref(false);
const input = useTemplateRef('input');
/** The contents of the text field. Only another value replaces what is being typed, for instance after an undo. */
const entered = ref(value);
watch(
  () => value,
  (now) => {
    if (now !== entered.value.trim()) entered.value = now;
  },
);
const options = computed(() => {
  const present = value === '' ? placeholder : `${value} · not on any interface`;
  return [
    ...(offers.some(({ address }) => address === value) ? [] : [{ value, text: present }]),
    ...offers.map((one) => ({ value: one.address, text: `${one.address} · ${one.interface}, ${one.network}` })),
    { value: OTHER, text: 'Enter another address…' },
  ];
});

function choose(chosen: string): void {
  if (chosen !== OTHER) return emit('set', chosen);
  typing.value = true;
  void nextTick(() => input.value?.focus());
}

function leave(): void {
  typing.value = false;
  const address = entered.value.trim();
  entered.value = address;
  if (address !== value) emit('set', address);
}
</script>

<template>
  <input
    v-if="typing || offers.length === 0"
    ref="input"
    v-model="entered"
    class="field"
    :aria-label="label"
    :placeholder="placeholder"
    spellcheck="false"
    @input="emit('typed', entered.trim())"
    @keydown.enter="input?.blur()"
    @blur="leave"
  />
  <SelectInput
    v-else
    :model-value="value"
    :options="options"
    :aria-label="label"
    class="choice"
    @update:model-value="choose"
  />
</template>

<style scoped>
.field {
  width: 100%;
  min-width: 170px;
  height: 32px;
  padding: 0 8px;
  border: 1px solid var(--line-control);
  border-radius: var(--radius-2);
  background: var(--ground);
  color: inherit;
  font: var(--type-code);
}

.field:focus-visible {
  border-color: var(--accent);
  outline: 2px solid var(--accent);
  outline-offset: -1px;
}

.choice {
  font: var(--type-code);
}
</style>
