<script setup lang="ts">
import { ChevronRight, CornerDownRight, File, Folder, FolderOpen } from '@lucide/vue';
import { useResizeObserver } from '@vueuse/core';
import { computed, nextTick, ref, shallowRef, useTemplateRef, watch } from 'vue';
import Menu from '../../shared/ui/Menu.vue';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import type { FileNode } from './listings.ts';
import type { Row, Rows } from './rows.ts';

/** Draws only the rows that can be seen, and the one with the focus. */
const { rows, filter, open, edited, entriesOf } = defineProps<{
  rows: Rows;
  /** The rows show only files whose names contain this. */
  filter: string;
  /** Path of the open file; null when none is. */
  open: string | null;
  /** Paths with an edit that is not saved. */
  edited: ReadonlySet<string>;
  /** The menu of an entry; null for the empty space below. */
  entriesOf: (node: FileNode | null) => readonly MenuEntry[];
}>();
const emit = defineEmits<{ open: [path: string]; show: [rows: readonly Row[]] }>();
const expanded = defineModel<string[]>('expanded', { required: true });

/** Pixels. The first two are also in the styles below. */
const ROW = 28;
const EDGE = 8;
const BEYOND = 10 * 28;

const scroller = useTemplateRef<HTMLElement>('scroller');
const top = ref(0);
const height = ref(0);
const measure = (): void => {
  top.value = scroller.value?.scrollTop ?? 0;
  height.value = scroller.value?.clientHeight ?? 0;
};
useResizeObserver(scroller, measure);

/** The row that the keyboard acts on. It has a path once it was read. */
const active = shallowRef<{ readonly line: number; readonly path: string | null }>({ line: 0, path: null });
const activeLine = computed(() => {
  const { line, path } = active.value;
  const found = path === null ? -1 : rows.lineOf(path);
  return found < 0 ? Math.min(line, rows.length - 1) : found;
});

const visible = computed(() => {
  const first = Math.max(0, Math.floor((top.value - EDGE - BEYOND) / ROW));
  const end = Math.min(rows.length, Math.ceil((top.value + height.value - EDGE + BEYOND) / ROW));
  const lines = Array.from({ length: Math.max(0, end - first) }, (_, index) => first + index);
  if (activeLine.value >= 0 && !lines.includes(activeLine.value)) lines.push(activeLine.value);
  return lines.flatMap((line) => {
    const row = rows.at(line);
    return row === null ? [] : [{ ...row, line, isOpen: row.path !== null && expanded.value.includes(row.path) }];
  });
});
watch(visible, (now) => emit('show', now), { immediate: true });

watch(
  () => filter,
  () => scroller.value?.scrollTo({ top: 0 }),
);

const iconOf = ({ entry }: Row, isOpen: boolean): typeof File => {
  if (entry?.kind === 'directory') return isOpen ? FolderOpen : Folder;
  return entry?.kind === 'link' ? CornerDownRight : File;
};

// --- the focus ---

let hasFocus = false;
const focusActive = (): void =>
  scroller.value?.querySelector<HTMLElement>(`[data-line="${activeLine.value}"]`)?.focus({ preventScroll: true });
function left({ relatedTarget, target }: FocusEvent): void {
  const isInside = relatedTarget instanceof Node && scroller.value?.contains(relatedTarget) === true;
  if (!isInside && target instanceof Node && target.isConnected) hasFocus = false;
}
// A row that is drawn anew has lost the focus.
watch(
  visible,
  () => {
    const { line, path } = active.value;
    if (path === null && hasFocus) active.value = { line, path: rows.at(line)?.path ?? null };
    if (hasFocus && document.activeElement === document.body) focusActive();
  },
  { flush: 'post' },
);

async function moveTo(line: number): Promise<void> {
  const to = Math.max(0, Math.min(rows.length - 1, line));
  active.value = { line: to, path: rows.at(to)?.path ?? null };
  const from = EDGE + to * ROW;
  const element = scroller.value;
  if (element !== null) {
    if (from < element.scrollTop) element.scrollTop = from - EDGE;
    else if (from + ROW > element.scrollTop + element.clientHeight)
      element.scrollTop = from + ROW + EDGE - element.clientHeight;
  }
  await nextTick();
  focusActive();
}

function toggle(path: string): void {
  const others = expanded.value.filter((one) => one !== path);
  expanded.value = others.length < expanded.value.length ? others : [...expanded.value, path];
}

function choose({ entry, path }: Row): void {
  if (path === null) return;
  if (entry?.kind === 'directory') toggle(path);
  else emit('open', path);
}

/** The keys are those of every tree (WAI-ARIA, "Tree View Pattern"). */
function pressed(event: KeyboardEvent): void {
  const line = activeLine.value;
  const row = rows.at(line);
  if (row === null || event.ctrlKey || event.altKey || event.metaKey) return;
  const page = Math.max(1, Math.floor(height.value / ROW) - 1);
  const isFolder = row.entry?.kind === 'directory';
  const isOpen = row.path !== null && expanded.value.includes(row.path);
  const actions: Readonly<Record<string, () => unknown>> = {
    ArrowDown: () => moveTo(line + 1),
    ArrowUp: () => moveTo(line - 1),
    PageDown: () => moveTo(line + page),
    PageUp: () => moveTo(line - page),
    Home: () => moveTo(0),
    End: () => moveTo(rows.length - 1),
    ArrowRight: () => isFolder && (isOpen ? moveTo(line + 1) : toggle(row.path ?? '')),
    ArrowLeft: () => (isOpen ? toggle(row.path ?? '') : rows.parentOf(line) >= 0 && moveTo(rows.parentOf(line))),
    Enter: () => choose(row),
    ' ': () => choose(row),
  };
  const action = Object.hasOwn(actions, event.key) ? actions[event.key] : undefined;
  if (action === undefined) return;
  event.preventDefault();
  action();
}

// --- the menu ---

const entries = shallowRef<readonly MenuEntry[]>([]);

/** Before the menu opens. The menu key of the keyboard acts on the focused entry. */
function aim({ target }: Event): void {
  const item = target instanceof Element ? target.closest<HTMLElement>('[data-line]') : null;
  const row = item === null ? null : rows.at(Number(item.dataset['line']));
  entries.value = entriesOf(
    row === null || row.entry === null || row.path === null ? null : { path: row.path, entry: row.entry },
  );
}
</script>

<template>
  <div
    ref="scroller"
    class="tree"
    role="tree"
    aria-label="Files in /etc/pve"
    @scroll.passive="measure"
    @keydown="pressed"
    @focusin="hasFocus = true"
    @focusout="left"
  >
    <Menu :entries="entries" opens="right-click">
      <div
        class="items"
        role="none"
        :style="{ height: `${rows.length * ROW + 2 * EDGE}px` }"
        @contextmenu.capture="aim"
      >
        <div
          v-for="row in visible"
          :key="row.path ?? `${row.folder}/${row.position}/`"
          class="item"
          :class="{ open: row.path === open }"
          role="treeitem"
          :aria-level="row.level"
          :aria-posinset="row.position + 1"
          :aria-setsize="row.total"
          :aria-expanded="row.entry?.kind === 'directory' ? row.isOpen : undefined"
          :aria-current="row.path === open ? 'true' : undefined"
          :tabindex="row.line === activeLine ? 0 : -1"
          :style="{ top: `${EDGE + row.line * ROW}px`, paddingLeft: `${8 + (row.level - 1) * 16}px` }"
          :data-testid="row.entry === null ? undefined : `file-${row.entry.name}`"
          :data-path="row.path"
          :data-line="row.line"
          @focus="active = { line: row.line, path: row.path }"
          @click="choose(row)"
        >
          <ChevronRight
            class="chevron"
            :class="{ turned: row.isOpen, none: row.entry?.kind !== 'directory' }"
            aria-hidden="true"
          />
          <component :is="iconOf(row, row.isOpen)" class="icon" :class="row.entry?.kind" aria-hidden="true" />
          <span class="name truncate">{{ row.entry?.name ?? '…' }}</span>
          <span v-if="row.entry?.target !== undefined" class="target truncate faint small-text"
            >→ {{ row.entry.target }}</span
          >
          <span
            v-if="row.path !== null && edited.has(row.path)"
            class="edited"
            role="img"
            aria-label="has unsaved changes"
          ></span>
        </div>
      </div>
    </Menu>
  </div>
</template>

<style scoped>
.tree {
  height: 100%;
  overflow: auto;
}

.items {
  position: relative;
  min-height: 100%;
}

.edited {
  flex: none;
  width: 7px;
  height: 7px;
  margin-left: auto;
  border-radius: 50%;
  background: var(--accent);
}

.item {
  position: absolute;
  right: var(--gap-2);
  left: var(--gap-2);
  display: flex;
  align-items: center;
  gap: 6px;
  height: 28px;
  padding-right: var(--gap-2);
  border-radius: var(--radius-2);
  cursor: pointer;
  user-select: none;
}

.item:hover {
  background: var(--surface-hover);
}

.item:focus-visible {
  outline-offset: -2px;
}

.open {
  background: var(--accent-soft);
  color: var(--accent);
  font-weight: 500;
}

.chevron {
  width: 12px;
  height: 12px;
  flex: none;
  color: var(--text-faint);
  transition: transform var(--quick) var(--ease);
}

.turned {
  transform: rotate(90deg);
}

.none {
  visibility: hidden;
}

.icon {
  width: 14px;
  height: 14px;
  flex: none;
  color: var(--text-faint);
}

.icon.directory {
  color: var(--accent);
}

.name {
  flex: 0 0 auto;
  max-width: 75%;
}
</style>
