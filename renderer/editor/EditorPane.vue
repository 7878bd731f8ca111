<script setup lang="ts">
import { onBeforeUnmount, onMounted, ref, useTemplateRef, watch } from 'vue';
import type { Diagnostic, Machine } from '../../agent/conf/index.ts';
import { copyAddress } from '../ui/copy-address.ts';
import type { Target } from '../routing/route.ts';
import { useTheme } from '../stores/theme.ts';
import { markersOf, openTexts } from './text-help.ts';
import { hoversOutliveEditors, COMMON, COROSYNC, monaco, newModel, themeName } from './monaco.ts';

/** The text editor, for corosync.conf unless told otherwise. Only opening another file resets the undo history. */
const {
  problems = [],
  fileKey,
  name = 'corosync.conf',
  language = COROSYNC,
  readOnly = null,
  companion = '',
  machines = [],
  addressOf = (line: number): Target => ({ screen: 'configuration', rest: String(line) }),
} = defineProps<{
  problems?: readonly Diagnostic[];
  /** A new key resets the undo history. */
  fileKey: string;
  /** Read by screen readers. */
  name?: string;
  language?: string;
  /** Why the text cannot be changed; null when it can. */
  readOnly?: string | null;
  /** Another file, whose names this one uses. */
  companion?: string;
  /** The machines whose addresses and names are offered. */
  machines?: readonly Machine[];
  addressOf?: (line: number) => Target;
}>();
const text = defineModel<string>({ required: true });
const emit = defineEmits<{ review: [] }>();

const theme = useTheme();
const place = useTemplateRef<HTMLDivElement>('place');
let editor: monaco.editor.IStandaloneCodeEditor | null = null;
let model: monaco.editor.ITextModel | null = null;
/** Is there anything to undo and to redo? */
const undoable = ref({ undo: false, redo: false });
const countSteps = (): void =>
  void (undoable.value = { undo: model?.canUndo() === true, redo: model?.canRedo() === true });
/** Letters that are typed into one field of the form, with pauses shorter than this, are undone together. */
const ONE_STEP_MS = 1500;

function show(): void {
  if (model === null) return;
  openTexts.set(model, { problems, companion, machines });
  monaco.editor.setModelMarkers(model, 'problems', markersOf(problems, name));
  // An observer in test/bench/editor.ts gets the mark. The browser would keep every mark for ever.
  performance.clearMarks(performance.mark('corosync.conf: markers').name);
}

function readOnlyOptions(): monaco.editor.IEditorOptions {
  return { readOnly: readOnly !== null, readOnlyMessage: { value: readOnly ?? '' } };
}

onMounted(() => {
  if (place.value === null) return;
  model = newModel(text.value, language);
  model.onDidChangeContent(() => {
    text.value = model?.getValue() ?? '';
    // Monaco counts the step after this event.
    queueMicrotask(countSteps);
  });
  editor = monaco.editor.create(place.value, {
    ...COMMON,
    model,
    theme: themeName(theme.dark),
    // Monaco keeps Tab for indentation until it is told otherwise.
    ariaLabel: `${name}. Press Ctrl+M to leave with Tab.`,
    ...readOnlyOptions(),
    fixedOverflowWidgets: true,
    glyphMargin: false,
    lineNumbersMinChars: 4,
    quickSuggestions: { other: true, comments: false, strings: false },
    wordBasedSuggestions: 'off',
    lightbulb: { enabled: monaco.editor.ShowLightbulbIconMode.OnCode },
    occurrencesHighlight: 'off',
    selectionHighlight: false,
  });
  hoversOutliveEditors();
  const keybindings = [monaco.KeyMod.CtrlCmd | monaco.KeyCode.KeyS];
  const review = editor.addAction({ id: 'review', label: 'Compare', keybindings, run: () => emit('review') });
  const copy = editor.addAction({
    id: 'copy-address',
    label: 'Copy address of this line',
    contextMenuGroupId: '9_cutcopypaste',
    run: (here) => copyAddress(addressOf(here.getPosition()?.lineNumber ?? 1)),
  });
  // Monaco keeps actions in a list of the whole page, and with them the editor and its screen.
  editor.onDidDispose(() => [review, copy].forEach((action) => action.dispose()));
  show();
});

onBeforeUnmount(() => {
  editor?.dispose();
  model?.dispose();
});

watch(
  () => [problems, companion, machines],
  () => show(),
);
watch(
  () => fileKey,
  () => {
    if (model !== null) monaco.editor.setModelLanguage(model, language);
    model?.setValue(text.value);
    editor?.updateOptions({ ariaLabel: name });
    show();
  },
);
watch(
  () => readOnly,
  () => editor?.updateOptions(readOnlyOptions()),
);
/** The last change from outside: its line, and the version of the model after it. */
let outside = { line: 0, version: -1, atMs: 0 };

watch(text, (fresh) => {
  if (model === null || model.getValue() === fresh) return;
  // A change from outside (the form, a fix, a discard) can be undone like any other.
  const change = changedPart(model.getValue(), fresh);
  const range = monaco.Range.fromPositions(model.getPositionAt(change.from), model.getPositionAt(change.to));
  const { line, version, atMs } = outside;
  const typesOn =
    line === range.startLineNumber && version === model.getAlternativeVersionId() && Date.now() - atMs < ONE_STEP_MS;
  if (!typesOn) model.pushStackElement();
  model.pushEditOperations([], [{ range, text: change.text }], () => null);
  outside = { line: range.startLineNumber, version: model.getAlternativeVersionId(), atMs: Date.now() };
});
watch(
  () => theme.dark,
  (dark) => monaco.editor.setTheme(themeName(dark)),
);

/** Puts the cursor there and the editor into focus. */
function reveal(line: number, column: number): void {
  editor?.setPosition({ lineNumber: line, column });
  editor?.revealLineInCenterIfOutsideViewport(line);
  editor?.focus();
}
/** Monaco's types leave these out. Its commands of the same names act on the text field that has the focus. */
interface Steps {
  undo(): void;
  redo(): void;
}
const steps = (): Steps | null => model as (monaco.editor.ITextModel & Steps) | null;
const undo = (): void => steps()?.undo();
const redo = (): void => steps()?.redo();
defineExpose({ reveal, undo, redo, undoable, focus: () => editor?.focus() });

/** The part of a text that another one replaces: from where it begins to differ to where both end alike. */
function changedPart(
  before: string,
  after: string,
): { readonly from: number; readonly to: number; readonly text: string } {
  const shorter = Math.min(before.length, after.length);
  let from = 0;
  while (from < shorter && before[from] === after[from]) from += 1;
  let same = 0;
  while (same < shorter - from && before.at(-1 - same) === after.at(-1 - same)) same += 1;
  return { from, to: before.length - same, text: after.slice(from, after.length - same) };
}
</script>

<template>
  <div ref="place" class="editor" data-testid="conf-editor"></div>
</template>

<style scoped>
.editor {
  width: 100%;
  height: 100%;
}
</style>
