<script setup lang="ts">
import { RotateCcw } from '@lucide/vue';
import { computed, useId } from 'vue';
import type { Diagnostic } from '../../../../agent/core/conf/index.ts';
import IconButton from '../../../shared/ui/IconButton.vue';
import ProblemList from '../../../shared/editor/ProblemList.vue';
import FormRow from './FormRow.vue';
import { effectWords, nameOfSetting, originOf, type Situation } from './setting-words.ts';
import SettingControl from './SettingControl.vue';
import type { Setting } from './settings.ts';

/** One setting with its effect, the reason for its value, its problems, and the control that changes it. */
const { setting, situation, problems } = defineProps<{
  setting: Setting;
  situation: Situation;
  problems: readonly Diagnostic[];
}>();
const emit = defineEmits<{
  /** Null removes the setting from the file. */
  set: [value: string | null];
  fix: [problem: Diagnostic];
  reveal: [line: number];
}>();

const id = useId();
const origin = computed(() => originOf(setting, situation));
/** Most settings have their default: no badge marks them. */
const BADGE = { set: 'Set here', default: '', computed: 'Computed' } as const;
/** config_version is raised automatically, and only file format 2 exists. */
const fixed = computed(() => setting.path === 'totem' && ['config_version', 'version'].includes(setting.name));
const invalid = computed(() => problems.some(({ severity }) => severity === 'error'));
</script>

<template>
  <FormRow
    :name="nameOfSetting(setting)"
    :effect="effectWords(setting, situation)"
    :control-id="id"
    :badge="BADGE[origin.kind]"
    :accent="origin.kind === 'set'"
    :data-setting="setting.id"
  >
    <template #origin>
      <p class="origin faint breaks small-text">
        <code>{{ setting.name }}</code>
        <template v-if="setting.line !== null"
          >Set in
          <button type="button" class="line" @click="emit('reveal', setting.line)">line {{ setting.line }}</button
          >{{ origin.words }}</template
        >
        <template v-else>{{ origin.words }}</template>
      </p>
    </template>
    <slot :id="id" :described-by="`${id}-effect`">
      <SettingControl
        :id="id"
        :setting="setting"
        :standard="origin.value"
        :builds="situation.builds"
        :readonly="fixed && problems.length === 0"
        :aria-describedby="`${id}-effect`"
        :aria-invalid="invalid"
        :data-testid="`form-${setting.name}`"
        @set="(value) => emit('set', value)"
      />
    </slot>
    <template #reset>
      <IconButton
        v-if="setting.value !== null && !fixed"
        :label="`Remove ${setting.name} (use default)`"
        :icon="RotateCcw"
        @click="emit('set', null)"
      />
    </template>
    <template v-if="problems.length > 0" #problems>
      <ProblemList
        :problems="problems"
        @fix="(problem) => emit('fix', problem)"
        @reveal="({ line }) => emit('reveal', line)"
      />
    </template>
  </FormRow>
</template>

<style scoped>
.origin code {
  margin-right: var(--gap-2);
}

.line {
  padding: 0;
  border: 0;
  background: none;
  color: inherit;
  font: inherit;
  text-decoration: underline;
  cursor: pointer;
}

.line:hover {
  color: var(--text);
}
</style>
