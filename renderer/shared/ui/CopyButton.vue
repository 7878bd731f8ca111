<script setup lang="ts">
import { Check, Copy } from '@lucide/vue';
import { onBeforeUnmount, ref } from 'vue';
import { useToasts } from '../stores/toasts.ts';
import IconButton from './IconButton.vue';

const { text, label = 'Copy' } = defineProps<{ text: string; label?: string }>();
const toasts = useToasts();
const copied = ref(false);
let timer: ReturnType<typeof setTimeout> | undefined;

async function copy(): Promise<void> {
  if (!(await toasts.attempt('Could not copy', () => navigator.clipboard.writeText(text)))) return;
  copied.value = true;
  clearTimeout(timer);
  timer = setTimeout(() => (copied.value = false), 1500);
}

onBeforeUnmount(() => clearTimeout(timer));
</script>

<template>
  <IconButton :label="copied ? 'Copied' : label" :icon="copied ? Check : Copy" @click="copy()" />
</template>
