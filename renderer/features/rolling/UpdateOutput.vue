<script setup lang="ts">
import { nextTick, onUnmounted, shallowRef, useTemplateRef } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import { isHidden } from '../../shared/design/environment.ts';

/** Shows the last lines of an update while it runs. The page of the node has all of them. */
const { hostId, update } = defineProps<{ hostId: string; update: string }>();

const EVERY_MS = 2_000;
const SHOWN = 200;

const lines = shallowRef<readonly string[]>([]);
const box = useTemplateRef<HTMLElement>('box');
let timer: ReturnType<typeof setTimeout> | undefined;
let isOver = false;

async function read(fromLine: number): Promise<void> {
  // The update may restart sshd, and the run itself tells a lasting failure.
  const told = isHidden.value ? null : await backend.updateOutput(hostId, update, fromLine).catch(() => null);
  if (isOver) return;
  timer = setTimeout(() => void read(told?.nextLine ?? fromLine), EVERY_MS);
  if (told === null || told.lines.length === 0) return;
  lines.value = [...lines.value, ...told.lines].slice(-SHOWN);
  await nextTick();
  box.value?.scrollTo({ top: box.value.scrollHeight });
}

void read(0);
onUnmounted(() => {
  isOver = true;
  clearTimeout(timer);
});
</script>

<template>
  <pre v-if="lines.length > 0" ref="box" class="output mono" tabindex="0" data-testid="update-output">{{
    lines.join('\n')
  }}</pre>
</template>

<style scoped>
.output {
  max-height: 220px;
  margin: 0;
  padding: var(--gap-2);
  overflow: auto;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  background: var(--ground-sunken);
  white-space: pre-wrap;
  overflow-wrap: anywhere;
}
</style>
