<script setup lang="ts">
import { ref } from 'vue';
import Button from '../ui/Button.vue';
import Dialog from '../ui/Dialog.vue';
import { openText } from './dropped-logs.ts';

/** Takes lines of a log from a terminal, a mail or a forum. The page has no permission to read the clipboard itself. */
const emit = defineEmits<{ close: [] }>();
const text = ref('');

function explain(): void {
  openText(text.value);
  emit('close');
}
</script>

<template>
  <Dialog
    title="Analyze pasted log"
    description="Paste log lines from one or more nodes. They may be quoted, numbered or wrapped, and they stay on this computer."
    :width="760"
    :has-unsaved="text.trim() !== ''"
    @close="emit('close')"
  >
    <textarea v-model="text" class="lines" aria-label="Log lines" rows="14" wrap="off" spellcheck="false" autofocus />
    <template #actions="{ close }">
      <Button @click="close()">Cancel</Button>
      <Button variant="primary" :disabled="text.trim() === ''" @click="explain()">Analyze</Button>
    </template>
  </Dialog>
</template>

<style scoped>
.lines {
  display: block;
  width: 100%;
  padding: var(--gap-2);
  border: 1px solid var(--line-control);
  border-radius: var(--radius-2);
  background: var(--ground);
  font: var(--type-code);
  resize: none;
}

.lines:focus-visible {
  outline: 2px solid var(--accent);
  outline-offset: -1px;
}
</style>
