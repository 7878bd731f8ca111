<script setup lang="ts">
import { PopoverAnchor, PopoverContent, PopoverPortal, PopoverRoot } from 'reka-ui';

/** Holds the editor of a part. That of a node covers its card, and the others open below their parts. None covers the vote total. */
const { anchor, coversAnchor, field } = defineProps<{
  anchor: HTMLElement;
  coversAnchor: boolean;
  /** The field that gets the focus. Without such a field, the first one does. */
  field: string;
  width: number;
}>();
const emit = defineEmits<{
  escape: [];
  outside: [];
  /** The popover is outside the editor in the DOM, so its keys do not bubble there. */
  key: [event: KeyboardEvent];
}>();
defineSlots<{ default(): unknown }>();

// An edit can move the part. The popover stays, so that its buttons remain under the pointer.
const { height, width: anchorWidth, x, y } = anchor.getBoundingClientRect();
const rect = coversAnchor ? new DOMRect(x - 2, y - 11, 0, 0) : new DOMRect(x, y - 6, anchorWidth, height + 12);
/** A card with guests is higher than its editor, and its border would show below. */
const minHeight = coversAnchor ? `${height + 13}px` : undefined;
const reference = { getBoundingClientRect: () => rect };

function focusField(event: Event): void {
  const find = (selector: string) =>
    event.target instanceof HTMLElement ? event.target.querySelector<HTMLElement>(selector) : null;
  const first = find(`[data-field="${field}"] input`) ?? find('[data-first]') ?? find('input');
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
        :style="{ width: `min(${width}px, 100vw - 16px)`, minHeight }"
        side="bottom"
        :align="coversAnchor ? 'start' : 'center'"
        :collision-padding="8"
        :side-flip="false"
        :align-flip="false"
        prioritize-position
        aria-label="Edit the diagram"
        :aria-labelledby="undefined"
        data-testid="part-editor"
        v-bind="{ onKeydown: (event: KeyboardEvent) => emit('key', event) }"
        @open-auto-focus="focusField"
        @close-auto-focus.prevent
        @escape-key-down="emit('escape')"
        @interact-outside="emit('outside')"
      >
        <slot />
      </PopoverContent>
    </PopoverPortal>
  </PopoverRoot>
</template>

<!-- The portal renders this outside the component, where scoped styles do not apply. -->
<style>
.ringmaster-part-editor {
  z-index: 30;
  max-height: calc(100vh - 16px);
  padding: var(--gap-2);
  overflow-y: auto;
  border: 1px solid var(--accent);
  border-radius: var(--radius-3);
  background: var(--surface-raised);
  box-shadow: var(--shadow-2);
}
</style>
