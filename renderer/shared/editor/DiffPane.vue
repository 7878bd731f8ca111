<script setup lang="ts">
import { onBeforeUnmount, onMounted, useTemplateRef, watch } from 'vue';
import { useTheme } from '../stores/theme.ts';
import { hoversOutliveEditors, COMMON, COROSYNC, monaco, newModel, themeName } from './monaco.ts';

/** Two versions of a file side by side. */
const {
  before,
  after,
  language = COROSYNC,
  names = null,
} = defineProps<{
  before: string;
  after: string;
  language?: string;
  /** Names the left and the right version, above them and for screen readers. */
  names?: readonly [left: string, right: string] | null;
}>();

const theme = useTheme();
const place = useTemplateRef<HTMLDivElement>('place');
let editor: monaco.editor.IStandaloneDiffEditor | null = null;
let shown: monaco.editor.IDiffEditorViewModel | null = null;

onMounted(() => {
  if (place.value === null) return;
  editor = monaco.editor.createDiffEditor(place.value, {
    ...COMMON,
    theme: themeName(theme.dark),
    readOnly: true,
    originalEditable: false,
    renderSideBySide: true,
    // Stay side by side in narrow windows too.
    renderSideBySideInlineBreakpoint: 560,
    hideUnchangedRegions: { enabled: true, contextLineCount: 4 },
    renderOverviewRuler: false,
  });
  editor.onDidUpdateDiff(() => requestAnimationFrame(revealEdit));
  nameSides();
  hoversOutliveEditors();
  show();
});

/** Monaco 0.57 clears originalAriaLabel and modifiedAriaLabel right after it has created the editors. */
function nameSides(): void {
  const [left, right] = names ?? ['Left file', 'Right file'];
  editor?.getOriginalEditor().updateOptions({ ariaLabel: left });
  editor?.getModifiedEditor().updateOptions({ ariaLabel: right });
}

const isVersion = (text: string, from: number, to: number): boolean =>
  from === to && /^\s*config_version\s*:/.test(text.split('\n')[from - 1] ?? '');

/** Every apply changes config_version, which must not push the user's edit out of sight. */
function revealEdit(): void {
  const edit = editor
    ?.getLineChanges()
    ?.find((change) => !isVersion(after, change.modifiedStartLineNumber, change.modifiedEndLineNumber));
  if (edit === undefined) return;
  const { modifiedEndLineNumber: end, modifiedStartLineNumber: start } = edit;
  // A deletion has no line of its own, and starts at the line above it.
  editor?.revealLinesInCenterIfOutsideViewport(
    Math.max(1, start),
    end || start + 1,
    monaco.editor.ScrollType.Immediate,
  );
}

function show(): void {
  if (editor === null) return;
  const made = editor.createViewModel({ original: newModel(before, language), modified: newModel(after, language) });
  editor.setModel(made);
  discard(shown);
  shown = made;
}

/**
 * Dispose the view model before its texts, which cancels a comparison in progress. Otherwise Monaco throws
 * "no diff result available".
 */
function discard(model: monaco.editor.IDiffEditorViewModel | null): void {
  model?.dispose();
  model?.model.original.dispose();
  model?.model.modified.dispose();
}

onBeforeUnmount(() => {
  editor?.setModel(null);
  discard(shown);
  editor?.dispose();
});

watch(
  () => [before, after],
  () => show(),
);
watch(() => names, nameSides);
watch(
  () => theme.dark,
  (dark) => monaco.editor.setTheme(themeName(dark)),
);
</script>

<template>
  <div class="diff">
    <p v-if="names !== null" class="names" aria-hidden="true">
      <span v-for="name in names" :key="name">{{ name }}</span>
    </p>
    <div ref="place" class="fills-down"></div>
  </div>
</template>

<style scoped>
.diff {
  display: flex;
  flex-direction: column;
  width: 100%;
  height: 100%;
}

.names {
  display: grid;
  flex: none;
  grid-template-columns: 1fr 1fr;
  border-bottom: 1px solid var(--line);
  color: var(--text-muted);
  font: var(--type-s);
  font-weight: 600;
}

.names span {
  padding: var(--gap-1) var(--gap-3) var(--gap-1) var(--gap-6);
}
</style>
