<script setup lang="ts">
import { useDialogs } from '../../shared/stores/dialogs.ts';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Loading from '../../shared/ui/Loading.vue';
import { closeIntake, type IntakeState } from './open-input.ts';

/** Shows the progress of large files, and says what could not be used. */
defineProps<{ state: IntakeState }>();

const TITLES = { reading: 'Opening the files', failed: 'Nothing was opened', partly: 'Not everything was used' };

function showScript(): void {
  closeIntake();
  useDialogs().open({ kind: 'capture' });
}
</script>

<template>
  <Dialog :title="TITLES[state.kind]" :width="560" data-testid="intake-dialog" @close="closeIntake()">
    <Loading v-if="state.kind === 'reading'" :text="`Reading the files: ${state.percent} %`" />
    <div v-else class="stack-2">
      <p v-for="message in state.messages" :key="message" class="breaks">
        {{ message }}
      </p>
    </div>
    <template #actions>
      <Button @click="closeIntake()">{{ state.kind === 'reading' ? 'Cancel' : 'Close' }}</Button>
      <Button v-if="state.kind !== 'reading' && state.offersScript" variant="primary" @click="showScript()">
        Get the capture script…
      </Button>
    </template>
  </Dialog>
</template>
