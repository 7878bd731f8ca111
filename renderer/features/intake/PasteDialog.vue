<script setup lang="ts">
import { ref } from 'vue';
import { handIn, type Purpose } from '../../shared/stores/intake.ts';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';

/** Takes text from a terminal, a mail or a forum. The page has no permission to read the clipboard itself. */
const { purpose } = defineProps<{ purpose: Purpose }>();
const emit = defineEmits<{ close: [] }>();
const text = ref('');

const FOR_LOGS = {
  title: 'Analyze pasted log',
  description:
    'Paste log lines from one or more nodes. They may be quoted, numbered or wrapped, and they stay on this computer.',
  label: 'Log lines',
  action: 'Analyze',
};
const FOR_STATUS = {
  title: 'Review pasted status output',
  description:
    'Paste the output of pvecm status, ha-manager status, pcs status, crm_mon, corosync-quorumtool or corosync-cfgtool from one or more nodes, and corosync.conf if you have it.',
  label: 'Status output',
  action: 'Review',
};
const words = purpose.wanted === 'logs' ? FOR_LOGS : FOR_STATUS;

function open(): void {
  void handIn({ kind: 'text', text: text.value }, purpose);
  emit('close');
}
</script>

<template>
  <Dialog
    :title="words.title"
    :description="words.description"
    :width="760"
    :has-unsaved="text.trim() !== ''"
    @close="emit('close')"
  >
    <textarea
      v-model="text"
      class="lines"
      :aria-label="words.label"
      rows="14"
      wrap="off"
      spellcheck="false"
      autofocus
    />
    <template #actions="{ close }">
      <Button @click="close()">Cancel</Button>
      <Button variant="primary" :disabled="text.trim() === ''" @click="open()">{{ words.action }}</Button>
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
