<script setup lang="ts">
import { CircleCheck } from '@lucide/vue';
import { computed, ref } from 'vue';
import { plannedChanges } from '../../../agent/core/conf/index.ts';
import type { OpenedConf } from '../../../electron/host/api.ts';
import SelectInput from '../../shared/ui/SelectInput.vue';
import { count } from '../../shared/words/time.ts';
import DiffPane from '../../shared/editor/DiffPane.vue';

/** Compares the edit with the cluster's file, or with the file on one node. */
const { opened, edit } = defineProps<{
  opened: OpenedConf;
  /** Null when nothing was edited: then the cluster's file takes its place. */
  edit: string | null;
}>();
const against = ref('');

const options = computed(() => [
  { value: '', text: `Cluster: version ${opened.file.configVersion ?? '?'}` },
  ...opened.nodes.flatMap(({ nodeName, local, runningVersion }) =>
    local === null
      ? []
      : [
          {
            value: nodeName,
            text: `${nodeName}: version ${local.configVersion ?? '?'} on disk, ${runningVersion ?? '?'} running`,
          },
        ],
  ),
]);
const before = computed(
  () => opened.nodes.find(({ nodeName }) => nodeName === against.value)?.local?.text ?? opened.file.text,
);
const after = computed(() => edit ?? opened.file.text);
const versionOf = (version: number | null): string => `version ${version ?? '?'}`;
const names = computed((): readonly [string, string] => {
  const local = opened.nodes.find(({ nodeName }) => nodeName === against.value)?.local ?? null;
  const cluster = `Cluster, ${versionOf(opened.file.configVersion)}`;
  return [
    local === null ? cluster : `${against.value}, ${versionOf(local.configVersion)}`,
    edit === null ? cluster : 'Your edit',
  ];
});
const drift = computed(() => {
  if (before.value === opened.file.text) return '';
  const changes = plannedChanges(before.value, opened.file.text).length;
  return changes === 0
    ? 'Differs from the cluster’s file only in comments, spacing or version.'
    : `Differs from the cluster’s file in ${count(changes, 'setting')}.`;
});
</script>

<template>
  <div class="stack-0 full-height">
    <label class="bar">
      <span class="muted">Compare with</span>
      <SelectInput v-model="against" :options="options" data-testid="compare-with" />
      <span class="muted">{{ drift }}</span>
    </label>
    <p v-if="before === after" class="identical" data-testid="compare-identical">
      <CircleCheck class="icon" aria-hidden="true" />
      {{
        edit === null && against === ''
          ? 'You have not changed anything. Choose a node to compare its file with the cluster’s.'
          : `${against === '' ? 'The cluster’s file' : `The file on ${against}`} is identical to ${edit === null ? 'the cluster’s' : 'your edit'}.`
      }}
    </p>
    <div class="diff"><DiffPane :before="before" :after="after" :names="names" /></div>
  </div>
</template>

<style scoped>
.bar {
  display: flex;
  flex: none;
  flex-wrap: wrap;
  align-items: center;
  gap: var(--gap-2) var(--gap-3);
  padding: var(--gap-2) var(--gap-6);
  border-bottom: 1px solid var(--line);
}

.identical {
  display: flex;
  flex: none;
  align-items: center;
  gap: var(--gap-2);
  padding: var(--gap-2) var(--gap-6);
  border-bottom: 1px solid var(--line);
}

.icon {
  flex: none;
  width: 16px;
  height: 16px;
  color: var(--accent);
}

.diff {
  flex: 1;
  min-height: 0;
}
</style>
