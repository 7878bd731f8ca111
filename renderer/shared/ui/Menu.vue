<script lang="ts">
import { type Component, computed } from 'vue';

/** One line of a menu. */
export type MenuEntry =
  | { readonly kind: 'line' }
  | { readonly kind: 'label'; readonly text: string }
  | {
      readonly kind: 'item';
      readonly text: string;
      readonly icon?: Component;
      /** Text at the right edge. */
      readonly note?: string;
      readonly danger?: boolean;
      readonly disabled?: boolean;
      /** Why it is disabled, and what helps. */
      readonly why?: string;
      readonly chosen?: boolean;
      /** The palette finds it by another entry already. */
      readonly isNotInPalette?: true;
      /** The canvas has an entry of its own for it. */
      readonly isOnCanvas?: true;
      readonly testId?: string;
      run(): void;
    };
</script>

<script setup lang="ts">
import { Check } from '@lucide/vue';
import {
  ContextMenuContent,
  ContextMenuItem,
  ContextMenuLabel,
  ContextMenuPortal,
  ContextMenuRoot,
  ContextMenuSeparator,
  ContextMenuTrigger,
  DropdownMenuContent,
  DropdownMenuItem,
  DropdownMenuLabel,
  DropdownMenuPortal,
  DropdownMenuRoot,
  DropdownMenuSeparator,
  DropdownMenuTrigger,
} from 'reka-ui';

const {
  entries,
  align = 'end',
  side = 'bottom',
  opens = 'click',
} = defineProps<{
  /** A function is called when the menu opens. */
  entries: readonly MenuEntry[] | (() => readonly MenuEntry[]);
  /** `right-click`: at the pointer, and by the menu key of the keyboard. */
  opens?: 'click' | 'right-click';
  align?: 'start' | 'end';
  side?: 'top' | 'bottom' | 'right';
}>();

const CLICK = {
  root: DropdownMenuRoot,
  trigger: DropdownMenuTrigger,
  portal: DropdownMenuPortal,
  content: DropdownMenuContent,
  item: DropdownMenuItem,
  label: DropdownMenuLabel,
  line: DropdownMenuSeparator,
} as const;
const RIGHT_CLICK = {
  root: ContextMenuRoot,
  trigger: ContextMenuTrigger,
  portal: ContextMenuPortal,
  content: ContextMenuContent,
  item: ContextMenuItem,
  label: ContextMenuLabel,
  line: ContextMenuSeparator,
} as const;
const parts = computed(() => (opens === 'click' ? CLICK : RIGHT_CLICK));

/** Once the menu is closed and its timers have given the focus back: a dialog then returns it to the same place. */
const runLater = ({ run }: { run(): void }): void => void setTimeout(() => setTimeout(run));

/** A reason that several entries share stands below the first of them. */
function shown(): readonly (MenuEntry & { readonly reason?: string })[] {
  const told = new Set<string>();
  return (typeof entries === 'function' ? entries() : entries).map((entry) => {
    if (entry.kind !== 'item' || entry.why === undefined || told.has(entry.why)) return entry;
    told.add(entry.why);
    return { ...entry, reason: entry.why };
  });
}

const hintOf = (why?: string): Record<string, string> => (why === undefined ? {} : { title: why });

const place = computed(() => (opens === 'click' ? { align, side, sideOffset: 4 } : {}));
</script>

<template>
  <component :is="parts.root" :modal="false">
    <component :is="parts.trigger" as-child>
      <slot />
    </component>
    <component :is="parts.portal">
      <component :is="parts.content" class="ringmaster-menu" v-bind="place" loop :collision-padding="8">
        <template v-for="(entry, index) in shown()" :key="index">
          <component :is="parts.line" v-if="entry.kind === 'line'" class="line" />
          <component :is="parts.label" v-else-if="entry.kind === 'label'" class="label">{{ entry.text }}</component>
          <component
            :is="parts.item"
            v-else
            class="item"
            :class="{ danger: entry.danger === true }"
            :disabled="entry.disabled === true"
            v-bind="hintOf(entry.why)"
            :data-testid="entry.testId"
            @select="runLater(entry)"
          >
            <component :is="entry.icon" v-if="entry.icon !== undefined" class="icon icon-14" aria-hidden="true" />
            <span class="text"
              >{{ entry.text
              }}<span v-if="entry.reason !== undefined" class="reason small-text">{{ entry.reason }}</span></span
            >
            <span v-if="entry.note !== undefined" class="faint small-text">{{ entry.note }}</span>
            <Check v-if="entry.chosen === true" class="icon icon-14" aria-label="chosen" />
          </component>
        </template>
      </component>
    </component>
  </component>
</template>

<style scoped>
.item {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  min-height: 32px;
  padding: 6px var(--gap-2);
  border-radius: var(--radius-2);
  cursor: pointer;
  outline: none;
}

.item[data-highlighted] {
  background: var(--surface-active);
}

.item:focus-visible {
  outline: 2px solid var(--accent);
  outline-offset: -2px;
}

.item[data-disabled] {
  color: var(--text-faint);
  cursor: default;
}

.danger {
  color: var(--bad);
}

.text {
  flex: 1;
}

.reason {
  display: block;
  overflow-wrap: anywhere;
}

.item:has(.reason) .icon {
  flex: none;
  align-self: flex-start;
  margin-top: 3px;
}

.label {
  padding: var(--gap-1) var(--gap-2);
  color: var(--text-faint);
  font: var(--type-xs);
  font-weight: 600;
}

.line {
  height: 1px;
  margin: var(--gap-1) 0;
  background: var(--line);
}
</style>

<!-- The portal renders this outside the component, where scoped styles do not apply. -->
<style>
.ringmaster-menu {
  z-index: 50;
  min-width: 200px;
  max-width: 340px;
  max-height: var(--reka-popper-available-height);
  padding: var(--gap-1);
  overflow-y: auto;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-3);
  background: var(--surface-raised);
  box-shadow: var(--shadow-2);
  animation: appear var(--quick) var(--ease);
}
</style>
