<script setup lang="ts">
import { ChevronDown, ChevronRight, Lightbulb, Plus, ShieldAlert, Wrench } from '@lucide/vue';
import { ref, watch } from 'vue';
import type { Advice } from '../../../agent/core/conf/index.ts';
import FindingItem from '../../shared/editor/FindingItem.vue';
import Button from '../../shared/ui/Button.vue';

/** The design advice on a corosync.conf, each with its remedy. */
defineProps<{
  advice: readonly Advice[];
  /** The click handlers of the buttons. A button whose handler is missing is not shown. */
  actions: Readonly<Partial<Record<Advice['actions'][number], () => void>>>;
}>();
const emit = defineEmits<{ reveal: [line: number]; fix: [advice: Advice] }>();

const LABELS = { 'add-link': 'Add link…', 'add-node': 'Add node…', 'add-qdevice': 'Add QDevice…' } as const;

/** Many clusters keep a weakness on purpose, so the list can be folded to its heading. */
const STORAGE_KEY = 'ringmaster.design-advice';
const isOpen = ref(localStorage.getItem(STORAGE_KEY) !== 'folded');
watch(isOpen, (open) => localStorage.setItem(STORAGE_KEY, open ? 'open' : 'folded'));
</script>

<template>
  <h2>
    <button type="button" class="row-1" :aria-expanded="isOpen" @click="isOpen = !isOpen">
      Design advice ({{ advice.length }})
      <component :is="isOpen ? ChevronDown : ChevronRight" :size="14" aria-hidden="true" />
    </button>
  </h2>
  <ul v-if="isOpen" class="stack-2" data-testid="design-advice">
    <FindingItem
      v-for="item in advice"
      :key="item.rule"
      :icon="item.isSinglePointOfFailure ? ShieldAlert : Lightbulb"
      :tone="item.isSinglePointOfFailure ? 'warning' : 'info'"
      :label="item.isSinglePointOfFailure ? 'Single point of failure' : 'Advice'"
      :message="item.message"
      :lines="item.line === null ? [] : [item.line]"
      compact
      :data-testid="`advice-${item.rule}`"
      @reveal="emit('reveal', item.line ?? 1)"
    >
      <template #why>{{ item.why }} {{ item.remedy }}</template>
      <template v-if="item.fix !== null || item.actions.length > 0" #actions>
        <Button v-if="item.fix !== null" size="s" variant="secondary" :icon="Wrench" @click="emit('fix', item)">
          {{ item.fix.title }}
        </Button>
        <Button
          v-for="action in item.actions.filter((one) => one in actions)"
          :key="action"
          size="s"
          variant="secondary"
          :icon="Plus"
          @click="actions[action]?.()"
        >
          {{ LABELS[action] }}
        </Button>
      </template>
    </FindingItem>
  </ul>
</template>

<style scoped>
h2 button {
  min-height: 24px;
  padding: 0;
  border: 0;
  background: none;
  color: var(--text-muted);
  font: var(--type-s);
  font-weight: 600;
  cursor: pointer;
}
</style>
