<script setup lang="ts">
import { LoaderCircle } from '@lucide/vue';
import { computed, ref, type Component } from 'vue';

type Handler = (event: MouseEvent) => unknown;

const {
  variant = 'secondary',
  size = 'm',
  icon = null,
  busy = false,
  disabled = false,
  type = 'button',
  onClick = () => undefined,
} = defineProps<{
  variant?: 'primary' | 'secondary' | 'ghost' | 'danger';
  size?: 's' | 'm';
  icon?: Component | null;
  /** The action of this button is still running. */
  busy?: boolean;
  disabled?: boolean;
  type?: 'button' | 'submit';
  /** `@click`. While a promise that it returns is pending, the button shows that its action runs. */
  onClick?: Handler | readonly (Handler | undefined)[];
}>();
const running = ref(false);
const isBusy = computed(() => busy || running.value);

async function click(event: MouseEvent): Promise<void> {
  // A form is not submitted either.
  if (isBusy.value) return event.preventDefault();
  // A menu around the button adds its own handler, or undefined.
  const results = [onClick].flat().map((handle) => handle?.(event));
  const pending = results.filter((one) => one instanceof Promise);
  if (pending.length === 0) return;
  running.value = true;
  try {
    await Promise.all(pending);
  } finally {
    running.value = false;
  }
}
</script>

<template>
  <!-- It stays enabled while it runs, so that the keyboard's focus is not lost. -->
  <button :type="type" class="button" :class="[variant, size]" :disabled="disabled" :aria-busy="isBusy" @click="click">
    <LoaderCircle v-if="isBusy" class="icon busy icon-14" aria-hidden="true" />
    <component :is="icon" v-else-if="icon !== null" class="icon icon-14" aria-hidden="true" />
    <slot />
  </button>
</template>

<style scoped>
.button {
  display: inline-flex;
  align-items: center;
  justify-content: center;
  gap: 6px;
  flex: none;
  height: 32px;
  padding: 0 var(--gap-3);
  border: 1px solid transparent;
  border-radius: var(--radius-2);
  font: var(--type-m);
  font-weight: 500;
  white-space: nowrap;
  cursor: pointer;
  transition:
    background var(--quick) var(--ease),
    border-color var(--quick) var(--ease);
}

.s {
  height: 28px;
  padding: 0 10px;
  font: var(--type-s);
  font-weight: 500;
}

/* The button itself takes the classes of its parent, so this rule names the icon. */
.icon.busy {
  animation: turn 0.9s linear infinite;
}

.primary {
  background: var(--accent-fill);
  color: var(--on-fill);
}

.primary:hover:not(:disabled) {
  background: var(--accent-fill-hover);
}

.secondary {
  background: var(--surface-raised);
  border-color: var(--line-strong);
  color: var(--text);
  box-shadow: var(--shadow-1);
}

.secondary:hover:not(:disabled) {
  background: var(--surface-hover);
  border-color: var(--line-control);
}

.ghost {
  background: transparent;
  color: var(--text-muted);
}

.ghost:hover:not(:disabled) {
  background: var(--surface-hover);
  color: var(--text);
}

.danger {
  background: var(--bad-fill);
  color: var(--on-fill);
}

.danger:hover:not(:disabled) {
  background: var(--bad-fill-hover);
}

.button:disabled {
  cursor: not-allowed;
  opacity: 0.55;
}

.button[aria-busy='true'] {
  cursor: progress;
  opacity: 0.8;
}
</style>
