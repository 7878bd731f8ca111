<script setup lang="ts">
import { FlaskConical, TriangleAlert, Unplug, ZapOff } from '@lucide/vue';
import type { Diagnostic } from '../../../agent/core/conf/index.ts';
import Button from '../../ui/Button.vue';
import Views from '../../ui/Views.vue';
import type { Scenario } from './use-diagram.ts';

/** The line above the diagram: its status, and the switches of What if. */
defineProps<{ syntaxError: Diagnostic | null; nodeCount: number }>();
/** Null outside of What if. */
const scenario = defineModel<Scenario | null>({ required: true });
const emit = defineEmits<{ reveal: [line: number] }>();
defineSlots<{ default(): unknown }>();

const SCENARIOS = [
  { value: 'failures', text: 'Failures', icon: ZapOff },
  { value: 'split', text: 'Network split', icon: Unplug },
] as const;
</script>

<template>
  <header class="head row-2">
    <button
      v-if="syntaxError !== null"
      type="button"
      class="stale row-2 fills"
      data-testid="ring-stale"
      @click="emit('reveal', syntaxError.line)"
    >
      <TriangleAlert class="icon-14" aria-hidden="true" />
      <span class="truncate"
        >Line {{ syntaxError.line }} has a syntax error.{{
          nodeCount > 0 ? ' The diagram shows the last valid version of the file.' : ''
        }}</span
      >
    </button>
    <div v-else-if="scenario !== null" class="fills row-2">
      <Views v-if="nodeCount > 1" v-model="scenario" :views="SCENARIOS" label="Scenario" class="small-text" />
    </div>
    <div v-else class="fills"><slot /></div>
    <Button
      v-if="syntaxError === null && nodeCount > 0"
      size="s"
      :variant="scenario === null ? 'ghost' : 'secondary'"
      :icon="FlaskConical"
      :aria-pressed="scenario !== null"
      data-testid="draft-what-if"
      @click="scenario = scenario === null ? 'failures' : null"
    >
      {{ scenario === null ? 'What if…' : 'Done' }}
    </Button>
  </header>
</template>

<style scoped>
.head {
  flex: none;
  height: 38px;
  padding: 2px var(--gap-3) 0 var(--gap-5);
}

.stale {
  padding: 0;
  border: 0;
  background: none;
  color: var(--warn);
  font: var(--type-s);
  cursor: pointer;
}
</style>
