<script setup lang="ts">
import type { OpenDialog } from '../stores/dialog-kinds.ts';
import { useDialogs, whyNotOpen } from '../stores/dialogs.ts';
import GuardedButton from './GuardedButton.vue';

/** Opens a dialog, or is disabled with the reason why the dialog's action is not possible now. */
const { dialog } = defineProps<{ dialog: OpenDialog }>();
const dialogs = useDialogs();
</script>

<template>
  <GuardedButton :why="whyNotOpen(dialog)" @click="dialogs.open(dialog)"><slot /></GuardedButton>
</template>
