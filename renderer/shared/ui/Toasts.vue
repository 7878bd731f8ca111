<script setup lang="ts">
import { CircleAlert, CircleCheck, X } from '@lucide/vue';
import {
  ToastClose,
  ToastDescription,
  ToastPortal,
  ToastProvider,
  ToastRoot,
  ToastTitle,
  ToastViewport,
} from 'reka-ui';
import { useToasts } from '../stores/toasts.ts';

const toasts = useToasts();
</script>

<template>
  <ToastProvider swipe-direction="right">
    <ToastRoot
      v-for="message in toasts.messages"
      :key="message.id"
      class="ringmaster-toast"
      :duration="message.tone === 'bad' ? 12_000 : 5000"
      @update:open="(open: boolean) => open || toasts.remove(message.id)"
    >
      <component
        :is="message.tone === 'good' ? CircleCheck : CircleAlert"
        class="icon"
        :class="message.isHealth ? message.tone : { done: message.tone === 'good' }"
        aria-hidden="true"
      />
      <div class="words fills breaks">
        <ToastTitle class="title">{{ message.title }}</ToastTitle>
        <ToastDescription v-if="message.detail !== null" class="muted">{{ message.detail }}</ToastDescription>
      </div>
      <ToastClose class="close" v-bind="{ 'aria-label': 'Dismiss' }"
        ><X class="icon-14" aria-hidden="true"
      /></ToastClose>
    </ToastRoot>
    <ToastPortal>
      <ToastViewport class="ringmaster-toasts" />
    </ToastPortal>
  </ToastProvider>
</template>

<style scoped>
.icon {
  width: 16px;
  height: 16px;
  margin-top: 2px;
  flex: none;
}

.done {
  color: var(--accent);
}

.good {
  color: var(--good);
}

.warn {
  color: var(--warn);
}

.bad {
  color: var(--bad);
}

.title {
  font-weight: 600;
}

.close {
  display: grid;
  place-items: center;
  width: 24px;
  height: 24px;
  margin: -2px;
  padding: 0;
  border: 0;
  border-radius: var(--radius-1);
  background: none;
  color: var(--text-muted);
  cursor: pointer;
}

.close:hover {
  background: var(--surface-hover);
}
</style>

<!-- The portal renders these outside this component, where scoped styles do not apply. -->
<style>
.ringmaster-toast {
  display: flex;
  align-items: flex-start;
  gap: 10px;
  padding: var(--gap-3);
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-3);
  background: var(--surface-raised);
  box-shadow: var(--shadow-2);
  animation: rise var(--calm) var(--ease);
}

.ringmaster-toasts {
  position: fixed;
  right: var(--gap-4);
  bottom: calc(var(--operations-bar) + var(--gap-3));
  z-index: 70;
  display: flex;
  flex-direction: column;
  gap: var(--gap-2);
  width: 360px;
  max-width: calc(100vw - var(--gap-8));
}
</style>
