<script setup lang="ts">
import { Check, Copy } from '@lucide/vue';
import { refAutoReset } from '@vueuse/core';
import { useToasts } from '../stores/toasts.ts';
import IconButton from './IconButton.vue';

const { text, label = 'Copy' } = defineProps<{ text: string; label?: string }>();
const toasts = useToasts();
const copied = refAutoReset(false, 1500);

async function copy(): Promise<void> {
  if (!(await toasts.attempt('Could not copy', () => navigator.clipboard.writeText(text)))) return;
  copied.value = true;
}
</script>

<template>
  <IconButton :label="copied ? 'Copied' : label" :icon="copied ? Check : Copy" @click="copy()" />
</template>
