<script setup lang="ts">
import { X } from '@lucide/vue';
import {
  DialogClose,
  DialogContent,
  DialogDescription,
  DialogOverlay,
  DialogPortal,
  DialogRoot,
  DialogTitle,
} from 'reka-ui';
import { useEventListener } from '@vueuse/core';
import { nextTick, onScopeDispose, useTemplateRef, type VNode } from 'vue';
import Button from './Button.vue';
import IconButton from './IconButton.vue';
import ResetCountdown from './ResetCountdown.vue';
import { useUnsavedGuard } from '../stores/unsaved-dialog.ts';

defineOptions({ inheritAttrs: false });
const {
  title,
  description = '',
  width = 480,
  hasUnsaved = false,
  isAtTop = false,
} = defineProps<{
  title: string;
  /** One sentence below the title. */
  description?: string;
  /** In CSS pixels; never wider than the window. */
  width?: number;
  /** Closing would lose typed text. A click beside the dialog is then ignored, and the other ways ask first. */
  hasUnsaved?: boolean;
  /** Its top stays in place when its height changes. */
  isAtTop?: boolean;
}>();
const emit = defineEmits<{ close: [] }>();

const { ask, pending } = useUnsavedGuard(() => hasUnsaved);
useEventListener('beforeunload', (event) => void (hasUnsaved && event.preventDefault()));

/** A second Escape withdraws the question, so that it cannot discard anything. */
function close(): void {
  if (pending.value === null) ask(() => emit('close'));
  else pending.value = null;
}

function discard(): void {
  const proceed = pending.value;
  pending.value = null;
  proceed?.();
}

/** Focuses the first input, or the dialog itself instead of its close button. */
function focusFirst(event: Event): void {
  const { target } = event;
  if (!(target instanceof HTMLElement)) return;
  event.preventDefault();
  (target.querySelector<HTMLElement>('[autofocus]') ?? target).focus();
}

const body = useTemplateRef('body');
/** The error that answers a button of the footer may appear outside the visible part of a long dialog. The button would then seem dead. */
const errors = new MutationObserver((records) => {
  const added = records.flatMap(({ addedNodes }) => [...addedNodes]).filter((node) => node instanceof HTMLElement);
  if (added.length === 1 && added[0]?.matches('.banner.bad')) added[0].scrollIntoView({ block: 'nearest' });
});
onScopeDispose(() => errors.disconnect());
function revealErrors(): void {
  if (body.value !== null) errors.observe(body.value, { childList: true, subtree: true });
}

/** Enter is a line break in these, so it takes Ctrl+Enter to submit. */
const MANY_LINES = 'textarea, .monaco-editor';
/** Enter presses these, or belongs to a search. */
const OWN_ENTER = 'button, a[href], summary, input[type="file"], input[type="search"]';

/** Enter presses the primary button of the footer, so no dialog needs a form of its own. */
async function submit(event: KeyboardEvent): Promise<void> {
  const { target, currentTarget: dialog } = event;
  if (event.key !== 'Enter' || !(target instanceof HTMLElement && dialog instanceof HTMLElement)) return;
  if (event.defaultPrevented || event.isComposing || event.shiftKey || event.altKey) return;
  const isPlain = !event.ctrlKey && !event.metaKey;
  if (isPlain && target.closest(MANY_LINES) !== null) return;
  // Enter repeats while it is held. That must not confirm a dialog, or a step of one, that the user has not read.
  if (event.repeat) return event.preventDefault();
  const hasOwnButton = target.closest('form')?.querySelector('[type="submit"]') instanceof HTMLElement;
  if (isPlain && (hasOwnButton || target.closest(OWN_ENTER) !== null)) return;
  event.preventDefault();
  // A field may hand over its value on Enter, and that may enable the button.
  await nextTick();
  const button = dialog.querySelector<HTMLButtonElement>(':scope > footer :is(.primary, .danger)');
  if (button === null || button.disabled) return;
  // Unless the user has typed a confirmation, the first Enter only selects a button that destroys something.
  if (button.matches('.danger') && !target.matches('input[type="text"]')) button.focus();
  else button.click();
}
</script>

<template>
  <DialogRoot :open="true" @update:open="(open: boolean) => open || close()">
    <DialogPortal>
      <DialogOverlay class="scrim" />
      <DialogContent
        class="dialog"
        :class="{ 'at-top': isAtTop }"
        :style="{ width: `${width}px` }"
        v-bind="{ ...$attrs, onKeydown: submit, ...(description === '' ? { 'aria-describedby': undefined } : {}) }"
        @open-auto-focus="focusFirst"
        @pointer-down-outside="(event: Event) => hasUnsaved && event.preventDefault()"
      >
        <ResetCountdown />
        <header class="head">
          <div class="words fills">
            <DialogTitle class="title-l">{{ title }}</DialogTitle>
            <DialogDescription v-if="description !== ''" class="description">{{ description }}</DialogDescription>
          </div>
          <DialogClose as-child>
            <IconButton label="Close" :icon="X" />
          </DialogClose>
        </header>
        <div ref="body" class="body">
          <slot />
        </div>
        <footer v-if="pending !== null" class="actions" data-testid="discard-question">
          <strong class="fills" role="alert">Discard your changes?</strong>
          <Button @click="discard()">Discard</Button>
          <Button variant="primary" @vue:mounted="({ el }: VNode) => el?.['focus']()" @click="pending = null"
            >Keep editing</Button
          >
        </footer>
        <footer v-else-if="$slots['actions'] !== undefined" class="actions" @click.capture="revealErrors()">
          <slot name="actions" :close="close" />
        </footer>
      </DialogContent>
    </DialogPortal>
  </DialogRoot>
</template>

<style scoped>
.scrim {
  position: fixed;
  inset: 0;
  z-index: 40;
  background: var(--scrim);
  animation: appear var(--calm) var(--ease);
}

.dialog {
  position: fixed;
  z-index: 41;
  inset: 0;
  margin: auto;
  display: flex;
  flex-direction: column;
  height: fit-content;
  max-width: calc(100vw - var(--gap-8));
  max-height: calc(100vh - var(--gap-12));
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-4);
  background: var(--surface);
  box-shadow: var(--shadow-3);
  animation: rise var(--calm) var(--ease);
}

.at-top {
  --top: clamp(var(--gap-6), 50vh - 360px, 120px);

  max-height: calc(100vh - var(--top) - var(--gap-6));
  margin-top: var(--top);
}

.dialog:focus-visible {
  outline: none;
}

.head {
  display: flex;
  align-items: flex-start;
  gap: var(--gap-3);
  padding: var(--gap-5) var(--gap-4) var(--gap-4) var(--gap-6);
}

.description {
  margin-top: 2px;
  color: var(--text-muted);
}

.body {
  flex: 1;
  min-height: 0;
  padding: 0 var(--gap-6) var(--gap-6);
  overflow-y: auto;
}

.actions {
  display: flex;
  align-items: center;
  justify-content: flex-end;
  gap: var(--gap-2);
  padding: var(--gap-3) var(--gap-6);
  border-top: 1px solid var(--line);
}
</style>
