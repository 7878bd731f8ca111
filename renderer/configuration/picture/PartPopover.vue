<script setup lang="ts">
import { PopoverAnchor, PopoverContent, PopoverPortal, PopoverRoot } from 'reka-ui';
import { computed, onBeforeUnmount, shallowRef, useTemplateRef, watch } from 'vue';
import type { Point } from '../../../agent/core/conf/diagram/ring-layout.ts';
import { placePopover } from './popover-place.ts';

/** Shows the settings of a part next to it, where they do not cover the vote total. */
const { anchor, diagram } = defineProps<{ anchor: HTMLElement; diagram: HTMLElement; isWide: boolean }>();
const emit = defineEmits<{
  escape: [];
  outside: [];
  /** The popover is outside the editor in the DOM, so its keys do not bubble there. */
  key: [event: KeyboardEvent];
}>();
defineSlots<{ default(): unknown }>();

const corner = shallowRef<Point | null>(null);
const reference = computed(() => {
  const { x, y } = corner.value ?? anchor.getBoundingClientRect();
  return { getBoundingClientRect: () => new DOMRect(x, y, 0, 0) };
});

const body = useTemplateRef('body');
function place(current: Point | null): void {
  const popover = body.value?.parentElement;
  if (popover === null || popover === undefined) return;
  const around = {
    window: { width: innerWidth, height: innerHeight },
    anchor: anchor.getBoundingClientRect(),
    voteTotal: (diagram.querySelector('[data-part="quorum"]') ?? anchor).getBoundingClientRect(),
    diagram: diagram.getBoundingClientRect(),
  };
  corner.value = placePopover({ width: popover.offsetWidth, height: popover.offsetHeight }, around, current);
}

// An edit can resize the popover or the total. The popover then moves only if it must, so that buttons stay under the pointer.
const observer = new ResizeObserver((entries) =>
  place(entries.some(({ target }) => target === diagram) ? null : corner.value),
);
watch(body, (element) => {
  for (const target of [element, diagram, diagram.querySelector('[data-part="quorum"]')])
    if (element !== null && target !== null) observer.observe(target);
});
onBeforeUnmount(() => observer.disconnect());

function focusFirst(event: Event): void {
  const first = event.target instanceof HTMLElement ? event.target.querySelector<HTMLElement>('[data-first]') : null;
  if (first === null) return;
  event.preventDefault();
  first.focus({ preventScroll: true });
  if (first instanceof HTMLInputElement) first.select();
}
</script>

<template>
  <PopoverRoot open>
    <PopoverAnchor :reference="reference" />
    <PopoverPortal>
      <PopoverContent
        class="ringmaster-part-editor"
        :class="{ wide: isWide }"
        side="bottom"
        align="start"
        :avoid-collisions="false"
        aria-label="Edit the diagram"
        :aria-labelledby="undefined"
        data-testid="part-editor"
        v-bind="{ onKeydown: (event: KeyboardEvent) => emit('key', event) }"
        @open-auto-focus="focusFirst"
        @close-auto-focus.prevent
        @escape-key-down="emit('escape')"
        @interact-outside="emit('outside')"
      >
        <div ref="body"><slot /></div>
      </PopoverContent>
    </PopoverPortal>
  </PopoverRoot>
</template>

<!-- The portal renders this outside the component, where scoped styles do not apply. -->
<style>
.ringmaster-part-editor {
  z-index: 30;
  width: min(360px, 100vw - 16px);
  max-height: calc(100vh - 16px);
  padding: var(--gap-3) var(--gap-4) var(--gap-4);
  overflow-y: auto;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-3);
  background: var(--surface-raised);
  box-shadow: var(--shadow-2);
}
.ringmaster-part-editor.wide {
  width: min(460px, 100vw - 16px);
}
</style>
