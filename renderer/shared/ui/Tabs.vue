<script setup lang="ts" generic="Value extends string">
import { TabsContent, TabsList, TabsRoot, TabsTrigger } from 'reka-ui';

const {
  tabs,
  label,
  keep = [],
} = defineProps<{
  tabs: readonly { readonly value: Value; readonly text: string; readonly testId?: string; readonly note?: string }[];
  /** The label of the tab list for screen readers. */
  label: string;
  /** Tabs whose contents stay mounted: an editor keeps its undo history, folds and scroll position. */
  keep?: readonly Value[];
}>();
const chosen = defineModel<Value>({ required: true });
</script>

<template>
  <TabsRoot v-model="chosen" class="tabs">
    <TabsList class="list" v-bind="{ 'aria-label': label }">
      <TabsTrigger v-for="tab in tabs" :key="tab.value" class="tab" :value="tab.value" :data-testid="tab.testId">
        {{ tab.text }}<span v-if="tab.note !== undefined" class="faint small-text">{{ tab.note }}</span>
      </TabsTrigger>
    </TabsList>
    <div v-if="$slots['tools'] !== undefined" class="tools"><slot name="tools" /></div>
    <TabsContent
      v-for="tab in tabs"
      :key="tab.value"
      class="content"
      :value="tab.value"
      :force-mount="keep.includes(tab.value)"
    >
      <slot :name="tab.value" />
    </TabsContent>
  </TabsRoot>
</template>

<style scoped>
.tabs {
  position: relative;
  display: flex;
  flex-direction: column;
  min-height: 0;
  height: 100%;
}

.list {
  display: flex;
  flex: none;
  gap: var(--gap-5);
  border-bottom: 1px solid var(--line);
}

/* A tab list may contain only tabs, so the tools lie over its right end. */
.tools {
  position: absolute;
  top: 0;
  right: var(--gap-3);
  display: flex;
  align-items: center;
  height: 36px;
}

.tab {
  display: inline-flex;
  align-items: center;
  gap: 6px;
  height: 36px;
  margin-bottom: -1px;
  padding: 0 2px;
  border: 0;
  border-bottom: 2px solid transparent;
  background: none;
  color: var(--text-muted);
  font-weight: 500;
  cursor: pointer;
}

.tab:hover {
  color: var(--text);
}

.tab[data-state='active'] {
  border-bottom-color: var(--accent);
  color: var(--text);
}

.content {
  flex: 1;
  min-height: 0;
}
.content[data-state='inactive'] {
  display: none;
}
</style>
