<script setup lang="ts">
import { ref, useTemplateRef } from 'vue';

/**
 * The border between two panes of a flex container. It resizes the pane after it, by mouse and by keyboard. Unlike the splitter of
 * reka-ui, it leaves a pane at the size of its contents until the user moves the border.
 */
const { direction } = defineProps<{
  /** `row`: the panes are side by side. */
  direction: 'row' | 'column';
  label: string;
}>();
/** The size of the next pane, in percent of the container; null for its default size. */
const percent = defineModel<number | null>({ required: true });

const MIN_PERCENT = 10;
const MAX_PERCENT = 80;
const KEY_STEP = 3;

const handle = useTemplateRef('handle');
const sizeOf = (element: Element | null | undefined): number =>
  element?.getBoundingClientRect()[direction === 'row' ? 'width' : 'height'] ?? 0;

/** The panes have minimum sizes, so the real size can differ from `percent`. */
const measure = (): number => (100 * sizeOf(handle.value?.nextElementSibling)) / sizeOf(handle.value?.parentElement);

/** The default size when the handle got the focus, for screen readers. */
const measured = ref(50);

function resize(wanted: number): void {
  percent.value = Math.round(10 * Math.min(MAX_PERCENT, Math.max(MIN_PERCENT, wanted))) / 10;
}

function drag({ clientX, clientY, pointerId }: PointerEvent): void {
  const container = handle.value?.parentElement?.getBoundingClientRect();
  if (container === undefined || handle.value?.hasPointerCapture(pointerId) !== true) return;
  const { right, width, bottom, height } = container;
  resize(100 * (direction === 'row' ? (right - clientX) / width : (bottom - clientY) / height));
}

function press(event: KeyboardEvent): void {
  const [grow, shrink] = direction === 'row' ? ['ArrowLeft', 'ArrowRight'] : ['ArrowUp', 'ArrowDown'];
  if (event.key === grow) resize(measure() + KEY_STEP);
  else if (event.key === shrink) resize(measure() - KEY_STEP);
  else if (event.key === 'Home') resize(MAX_PERCENT);
  else if (event.key === 'End') resize(MIN_PERCENT);
  else if (event.key === 'Enter') percent.value = null;
  else return;
  event.preventDefault();
}
</script>

<template>
  <div
    ref="handle"
    class="splitter"
    :class="direction"
    role="separator"
    tabindex="0"
    :aria-label="label"
    :aria-orientation="direction === 'row' ? 'vertical' : 'horizontal'"
    :aria-valuenow="Math.round(100 - (percent ?? measured))"
    title="Drag to resize. Double-click to reset."
    @focus="measured = measure()"
    @pointerdown.left.prevent="handle?.setPointerCapture($event.pointerId)"
    @pointermove="drag"
    @dblclick="percent = null"
    @keydown="press"
  ></div>
</template>

<style scoped>
.splitter {
  position: relative;
  z-index: 6;
  flex: 0 0 1px;
  background: var(--line);
  outline: none;
  touch-action: none;
}

.row {
  cursor: col-resize;
}

.column {
  cursor: row-resize;
}

/* The area for the pointer. */
.splitter::after {
  content: '';
  position: absolute;
}

.row::after {
  inset: 0 -4px 0 -2px;
}

.column::after {
  inset: -3px 0;
}

.splitter:hover,
.splitter:active,
.splitter:focus-visible {
  background: var(--accent);
  box-shadow: 0 0 0 1px var(--accent);
}
</style>
