<script setup lang="ts">
import { Undo2 } from '@lucide/vue';
import Button from '../ui/Button.vue';

/** Brings back a draft that was discarded or replaced. Unlike Ctrl+Z, it needs no editor, and restores the base of the draft too. */
const { action = 'discard' } = defineProps<{ action?: string }>();
</script>

<template>
  <Button variant="ghost" :icon="Undo2" data-testid="undo-draft">Undo {{ action }}</Button>
</template>
