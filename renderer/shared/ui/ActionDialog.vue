<script setup lang="ts">
import { useCall } from '../connection/call.ts';
import Banner from './Banner.vue';
import Button from './Button.vue';
import Dialog from './Dialog.vue';

/** Asks before it does one thing. Closes when that went well, and else says why not. */
const {
  variant = 'primary',
  actionTestId = undefined,
  disabled = false,
  act,
} = defineProps<{
  title: string;
  /** The text of the button. */
  action: string;
  actionTestId?: string;
  variant?: 'primary' | 'danger';
  disabled?: boolean;
  act: () => Promise<void>;
}>();
const emit = defineEmits<{ close: [] }>();
const acting = useCall();

async function run(): Promise<void> {
  if (await acting.run(act)) emit('close');
}
</script>

<template>
  <Dialog :title="title" @close="emit('close')">
    <div class="stack">
      <slot />
      <Banner v-if="acting.error.value !== null" tone="bad">{{ acting.error.value }}</Banner>
    </div>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button
        :variant="variant"
        :disabled="disabled"
        :busy="acting.busy.value"
        :data-testid="actionTestId"
        @click="run()"
      >
        {{ action }}
      </Button>
    </template>
  </Dialog>
</template>
