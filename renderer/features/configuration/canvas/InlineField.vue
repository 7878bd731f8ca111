<script setup lang="ts">
import { computed, onBeforeUnmount, ref, useId, watch } from 'vue';
import type { Offer } from '../../addresses/address-offers.ts';
import { useToasts } from '../../../shared/stores/toasts.ts';
import TextInput from '../../../shared/ui/TextInput.vue';

/** A value that is edited in the diagram. Enter or leaving the field commits it as one step of the undo history, and Escape drops it. */
const {
  value,
  label,
  validate,
  commit,
  offers = [],
  placeholder = '',
} = defineProps<{
  value: string;
  label: string;
  /** Returns why a value cannot be committed, or null. */
  validate: (typed: string) => string | null;
  commit: (typed: string) => void;
  /** The addresses of the host's NICs. */
  offers?: readonly Offer[];
  placeholder?: string;
}>();
const emit = defineEmits<{ done: [] }>();
const id = useId();

const entered = ref(value);
/** The value that the text has, or is about to get. */
const settled = ref(value);
watch(
  () => value,
  (now) => (entered.value = settled.value = now),
);
const isChanged = computed(() => entered.value.trim() !== settled.value);
const error = computed(() => (isChanged.value ? validate(entered.value.trim()) : null));

/** Returns false if the value is refused. */
function submit(): boolean {
  if (error.value !== null) return false;
  if (isChanged.value) commit((settled.value = entered.value.trim()));
  return true;
}

function choose(address: string): void {
  entered.value = address;
  if (submit()) emit('done');
}

function press(event: KeyboardEvent): void {
  const { ctrlKey, isComposing, key, metaKey } = event;
  if (isComposing) return;
  if (key === 'Escape') entered.value = settled.value;
  else if (key === 'Enter') {
    // The part gets the focus back, and must not take this key for a click.
    event.preventDefault();
    choose(entered.value);
  } else if ((key === 'ArrowDown' || key === 'ArrowUp') && offers.length > 0) {
    event.preventDefault();
    const index = offers.findIndex(({ address }) => address === entered.value);
    entered.value =
      offers.at(key === 'ArrowDown' ? (index + 1) % offers.length : Math.max(0, index) - 1)?.address ?? '';
  }
  // Undo takes back the typing first, and only then edits of the text.
  else if (isChanged.value && (ctrlKey || metaKey) && /^[yz]$/i.test(key)) event.stopPropagation();
}

// A click outside removes the field before its blur event, so the typed value must be saved here.
onBeforeUnmount(() => {
  if (!submit())
    useToasts().show('bad', `${label} was not changed to “${entered.value.trim()}”`, error.value, 'diagram');
});
</script>

<template>
  <div class="field stack-1">
    <TextInput
      v-model="entered"
      class="entry"
      :placeholder="placeholder"
      :aria-label="label"
      :aria-invalid="error !== null"
      :aria-describedby="error === null ? undefined : id"
      @keydown="press"
      @blur="submit()"
    />
    <p v-if="error !== null" :id="id" class="error breaks" role="alert">{{ error }}</p>
    <div
      v-if="offers.some(({ address }) => address !== value)"
      class="offers"
      role="group"
      aria-label="NICs of the host"
    >
      <button
        v-for="offer in offers"
        :key="offer.address"
        type="button"
        class="offer row-2 spread"
        tabindex="-1"
        :class="{ chosen: offer.address === entered }"
        :title="offer.network"
        @mousedown.prevent
        @click="choose(offer.address)"
      >
        <span class="truncate">{{ offer.address }}</span> <span class="muted">{{ offer.interface }}</span>
      </button>
    </div>
  </div>
</template>

<style scoped>
.field {
  flex: 1;
  min-width: 0;
}

.field .entry {
  height: 26px;
  padding: 0 6px;
  font: inherit;
}

.error {
  color: var(--bad);
  font: var(--type-s);
}

.field:not(:focus-within) .offers {
  display: none;
}

.offer {
  width: 100%;
  height: 24px;
  padding: 0 6px;
  border: 0;
  border-radius: var(--radius-1);
  background: none;
  cursor: pointer;
}

.offer:hover,
.chosen {
  background: var(--surface-active);
}
</style>
