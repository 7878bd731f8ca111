<script setup lang="ts">
import { computed, ref, watch } from 'vue';
import { isFlag, listChoices, type Builds } from '../../../../agent/core/conf/index.ts';
import SelectInput from '../../../shared/ui/SelectInput.vue';
import Switch from '../../../shared/ui/Switch.vue';
import TextInput from '../../../shared/ui/TextInput.vue';
import { unitOf } from './setting-words.ts';
import type { Setting } from './settings.ts';

/** Changes the value of one setting: a switch, a list, or a text field that changes the file while one types. */
defineOptions({ inheritAttrs: false });
const {
  id,
  setting,
  standard,
  readonly,
  builds = [],
} = defineProps<{
  id: string;
  setting: Pick<Setting, 'name' | 'value' | 'fact'>;
  /** The value while the file has none. */
  standard: string;
  readonly: boolean;
  builds?: Builds;
}>();
const emit = defineEmits<{ set: [value: string | null] }>();

const type = computed(() => setting.fact?.type ?? { kind: 'text' as const });
const flag = computed(
  () => setting.fact !== null && isFlag(setting.fact) && /^(0|1)?$/.test(setting.value ?? standard),
);
const unit = computed(() => unitOf(setting));

const options = computed(() => {
  const known = setting.fact === null ? [] : listChoices(setting.fact, builds);
  const { value } = setting;
  // An invalid value stays visible, so that it can be corrected.
  const strange = value !== null && !known.includes(value) ? [{ value, text: value }] : [];
  const none = value === null ? [{ value: '', text: standard === '' ? 'Not set' : `Default (${standard})` }] : [];
  return [...none, ...strange, ...known.map((one) => ({ value: one, text: one }))];
});

/** The text that is being typed: the file has it without blanks around it, and keeps its line while the field is empty. */
const typed = ref<string | null>(null);
watch(
  () => setting.value,
  (value) => {
    // Something else changed it, for instance undo.
    if (value !== typed.value?.trim()) typed.value = null;
  },
);

function edit(text: string): void {
  typed.value = text;
  if (text.trim() !== '') emit('set', text.trim());
}

function leave(): void {
  if (typed.value?.trim() === '' && setting.value !== null) emit('set', null);
  typed.value = null;
}
</script>

<template>
  <Switch
    v-if="flag"
    :id="id"
    v-bind="$attrs"
    :model-value="(setting.value ?? standard) === '1'"
    @update:model-value="(on: boolean) => emit('set', on ? '1' : '0')"
  />
  <SelectInput
    v-else-if="type.kind === 'choice'"
    :id="id"
    v-bind="$attrs"
    :model-value="setting.value ?? ''"
    :options="options"
    @update:model-value="(value) => emit('set', value)"
  />
  <span v-else class="text">
    <TextInput
      :id="id"
      v-bind="$attrs"
      mono
      :model-value="typed ?? setting.value ?? ''"
      :inputmode="type.kind === 'number' ? 'numeric' : 'text'"
      :placeholder="standard"
      :readonly="readonly"
      @update:model-value="edit"
      @blur="leave()"
      @keydown.enter="leave()"
    />
    <span v-if="unit !== ''" class="unit">{{ unit }}</span>
  </span>
</template>

<style scoped>
.text {
  position: relative;
  flex: 1;
  min-width: 0;
}

.unit {
  position: absolute;
  top: 8px;
  right: 10px;
  color: var(--text-faint);
  font: var(--type-s);
  pointer-events: none;
}
</style>
