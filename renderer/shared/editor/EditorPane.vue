<script setup lang="ts">
import { onBeforeUnmount, onMounted, ref, useTemplateRef, watch } from 'vue';
import type { Builds, Diagnostic, Machine } from '../../../agent/core/conf/index.ts';
import { editsBetween } from '../../../agent/core/conf/line-changes.ts';
import { copyAddress } from '../ui/copy-address.ts';
import type { Target } from '../routing/route.ts';
import { useTheme } from '../stores/theme.ts';
import { isMac } from '../ui/shortcuts.ts';
import { copiedText } from './copied-text.ts';
import { changeMarks, litMarks, noteMarks } from './line-marks.ts';
import type { LineNote } from './line-note.ts';
import { markersOf, openTexts, rangeOf } from './text-help.ts';
import {
  expandCompletions,
  followIndentation,
  hoversOutliveEditors,
  COMMON,
  COROSYNC,
  monaco,
  newModel,
  themeName,
} from './monaco.ts';

/** The text editor, for corosync.conf unless told otherwise. */
const {
  problems = [],
  fileKey,
  undoKey = '',
  listEarlier = undefined,
  name = 'corosync.conf',
  language = COROSYNC,
  readOnly = null,
  companion = '',
  machines = [],
  builds = [],
  origin = null,
  notes = [],
  litBlocks = [],
  onReview = undefined,
  addressOf = (line: number): Target => ({ screen: 'configuration', rest: String(line) }),
} = defineProps<{
  problems?: readonly Diagnostic[];
  /** A new key means another file: it resets the undo history and the cursor. */
  fileKey: string;
  /** A new key resets only the undo history. */
  undoKey?: string;
  /** The texts that led to this one before the editor was opened. Undo returns to them. */
  listEarlier?: (() => readonly string[]) | undefined;
  /** Read by screen readers. */
  name?: string;
  language?: string;
  /** Why the text cannot be changed; null when it can. */
  readOnly?: string | null;
  /** Another file, whose names this one uses. */
  companion?: string;
  /** The machines whose addresses and names are offered. */
  machines?: readonly Machine[];
  /** The builds of Corosync whose defaults and values the help shows. */
  builds?: Builds | undefined;
  /** The gutter marks the lines that differ from this text. */
  origin?: string | null;
  notes?: readonly LineNote[];
  /** Lines that stand out. */
  litBlocks?: readonly { readonly from: number; readonly to: number }[];
  /** Null for a text whose lines have no address. */
  addressOf?: ((line: number) => Target) | null | undefined;
  /** `@review` handles Ctrl+S. Without it, the key goes to the page's File commands. */
  onReview?: (() => unknown) | undefined;
}>();
const text = defineModel<string>({ required: true });
const emit = defineEmits<{ cursor: [line: number] }>();

const theme = useTheme();
const place = useTemplateRef<HTMLDivElement>('place');
let editor: monaco.editor.IStandaloneCodeEditor | null = null;
let model: monaco.editor.ITextModel | null = null;
let marks: monaco.editor.IEditorDecorationsCollection | null = null;
/** Is there anything to undo and to redo? */
const undoable = ref({ undo: false, redo: false });
const countSteps = (): void =>
  void (undoable.value = { undo: model?.canUndo() === true, redo: model?.canRedo() === true });
/** Letters that are typed into one field of the form, with pauses shorter than this, are undone together. */
const ONE_STEP_MS = 1500;

const toOperation = (edit: ReturnType<typeof editsBetween>[number]) => ({ range: rangeOf(edit), text: edit.text });

function show(): void {
  if (model === null) return;
  openTexts.set(model, { problems, companion, machines, builds });
  monaco.editor.setModelMarkers(model, 'problems', markersOf(problems, name));
}

function mark(): void {
  announced = notes.find((note) => note.announced !== undefined)?.announced ?? null;
  marks?.set([
    ...(origin === null ? [] : changeMarks(origin, text.value)),
    ...noteMarks(notes),
    ...litMarks(litBlocks),
  ]);
}

/** Monaco uses Tab for indentation until this shortcut is pressed. On macOS it is another one. */
const describeEditor = (): string =>
  `${name}. To leave the editor with the Tab key, press ${isMac ? 'Ctrl+Shift+M' : 'Ctrl+M'} first.`;

/** The text as the notes show it; null when they announce no change. It follows the marks, so it is one step behind a new `text`. */
let announced: string | null = null;
/** The selection is read before Monaco handles the event, because a cut removes it. */
let copied: string | null = null;

function prepareCopy(): void {
  copied = null;
  const shown = model;
  const target = announced;
  if (shown === null || target === null || editor?.hasTextFocus() !== true) return;
  const parts = (editor.getSelections() ?? []).toSorted(monaco.Range.compareRangesUsingStarts).map((selection) => {
    // Without a selection, Monaco copies the whole line.
    const line = selection.startLineNumber;
    const range = selection.isEmpty() ? new monaco.Range(line, 1, line + 1, 1) : selection;
    const span = { from: shown.getOffsetAt(range.getStartPosition()), to: shown.getOffsetAt(range.getEndPosition()) };
    return { plain: shown.getValueInRange(range), changed: copiedText(shown.getValue(), target, span) };
  });
  if (parts.some(({ changed, plain }) => changed !== plain)) copied = parts.map(({ changed }) => changed).join('\n');
}

function finishCopy({ clipboardData }: ClipboardEvent): void {
  if (copied === null) return;
  // The other formats still have the old text.
  clipboardData?.clearData();
  clipboardData?.setData('text/plain', copied);
}

function readOnlyOptions(): monaco.editor.IEditorOptions {
  return { readOnly: readOnly !== null, readOnlyMessage: { value: readOnly ?? '' } };
}

/** The editor shrinks when a banner appears or the list of problems grows. This scrolls the cursor or selection back into view. */
function keepCursorInView(shown: monaco.editor.ICodeEditor): void {
  let formerHeight = shown.getLayoutInfo().height;
  shown.onDidLayoutChange(({ height }) => {
    const selection = shown.getSelection();
    // A hidden tab has no height.
    if (selection === null || place.value?.offsetHeight === 0) return;
    const top = shown.getTopForLineNumber(selection.positionLineNumber) - shown.getScrollTop();
    const wasInView = top >= 0 && top < formerHeight;
    formerHeight = height;
    // The next change of the layout may come before a smooth scroll has ended.
    const { Immediate } = monaco.editor.ScrollType;
    if (!shown.hasTextFocus() && !selection.isEmpty()) shown.revealRange(selection, Immediate);
    else if (shown.hasTextFocus() || wasInView) shown.revealPosition(selection.getPosition(), Immediate);
  });
}

onMounted(() => {
  if (place.value === null) return;
  const [first = '', ...later] = [...(listEarlier?.() ?? []), text.value];
  model = newModel(first, language);
  for (const next of later) {
    model.pushEditOperations([], editsBetween(model.getValue(), next).map(toOperation), () => null);
    model.pushStackElement();
  }
  countSteps();
  model.onDidChangeContent(() => {
    text.value = model?.getValue() ?? '';
    // Monaco counts the step after this event.
    queueMicrotask(countSteps);
  });
  editor = monaco.editor.create(place.value, {
    ...COMMON,
    model,
    theme: themeName(theme.dark),
    ariaLabel: describeEditor(),
    ...readOnlyOptions(),
    fixedOverflowWidgets: true,
    glyphMargin: false,
    lineNumbersMinChars: 4,
    quickSuggestions: { other: true, comments: false, strings: false },
    wordBasedSuggestions: 'off',
    lightbulb: { enabled: monaco.editor.ShowLightbulbIconMode.OnCode },
    occurrencesHighlight: 'off',
    selectionHighlight: false,
    renderWhitespace: 'none',
  });
  hoversOutliveEditors();
  expandCompletions();
  editor.onDidPaste(() => model && followIndentation(model));
  const keybindings = [monaco.KeyMod.CtrlCmd | monaco.KeyCode.KeyS];
  const review =
    onReview && editor.addAction({ id: 'review', label: 'Save', keybindings, run: () => void onReview?.() });
  const copy =
    addressOf &&
    editor.addAction({
      id: 'copy-address',
      label: 'Copy address of this line',
      contextMenuGroupId: '9_cutcopypaste',
      run: (here) => copyAddress(addressOf(here.getPosition()?.lineNumber ?? 1)),
    });
  // Monaco keeps actions in a list of the whole page, and with them the editor and its screen.
  editor.onDidDispose(() => [review, copy].forEach((action) => action?.dispose()));
  editor.onDidChangeCursorPosition(({ position }) => emit('cursor', position.lineNumber));
  keepCursorInView(editor);
  marks = editor.createDecorationsCollection();
  mark();
  show();
});

onBeforeUnmount(() => {
  editor?.dispose();
  model?.dispose();
});

watch(
  () => [problems, companion, machines, builds],
  () => show(),
);
watch(
  () => fileKey,
  () => {
    if (model !== null) monaco.editor.setModelLanguage(model, language);
    model?.setValue(text.value);
    if (model !== null) followIndentation(model);
    editor?.updateOptions({ ariaLabel: describeEditor() });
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
  const edits = editsBetween(model.getValue(), fresh);
  const [first] = edits;
  if (first === undefined) return;
  const isInOneLine = edits.length === 1 && first.line === first.endLine && !first.text.includes('\n');
  const { line, version, atMs } = outside;
  const typesOn =
    isInOneLine &&
    line === first.line &&
    version === model.getAlternativeVersionId() &&
    Date.now() - atMs < ONE_STEP_MS;
  // A save writes the announced config_version into the text. The next Undo takes it back together with the user's last change.
  const isAnnounced = fresh === announced;
  if (isAnnounced) model.popStackElement();
  else if (!typesOn) model.pushStackElement();
  const operations = edits.map(toOperation);
  model.pushEditOperations(editor?.getSelections() ?? [], operations, () => null);
  if (isAnnounced) model.pushStackElement();
  if (!isInOneLine) followIndentation(model);
  outside = { line: isAnnounced ? 0 : first.line, version: model.getAlternativeVersionId(), atMs: Date.now() };
});
// This runs after the watcher of `text`, so the saved cursor already fits the new text.
watch(
  () => undoKey,
  () => {
    const view = editor?.saveViewState() ?? null;
    // Only this empties Monaco's undo stack. It also drops the cursor and all marks.
    model?.setValue(text.value);
    editor?.restoreViewState(view);
    show();
    mark();
  },
  { flush: 'post' },
);
// The marks need the lines of the model, which the watchers above bring up to date.
watch(() => [text.value, origin, notes, litBlocks], mark, { flush: 'post' });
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
/** Selects whole lines and scrolls to them. The focus stays where it is. */
function select(from: number, to: number): void {
  const last = Math.min(to, model?.getLineCount() ?? 1);
  editor?.setSelection(new monaco.Selection(last, model?.getLineMaxColumn(last) ?? 1, from, 1));
  editor?.revealLinesInCenterIfOutsideViewport(from, last);
}
/** Monaco's types leave these out. Its commands of the same names act on the text field that has the focus. */
interface Steps {
  undo(): void;
  redo(): void;
}
const steps = (): Steps | null => model as (monaco.editor.ITextModel & Steps) | null;
const undo = (): void => steps()?.undo();
const redo = (): void => steps()?.redo();
defineExpose({ reveal, select, undo, redo, undoable, focus: () => editor?.focus() });
</script>

<template>
  <div
    ref="place"
    class="editor"
    data-testid="conf-editor"
    @copy.capture="prepareCopy"
    @cut.capture="prepareCopy"
    @copy="finishCopy"
    @cut="finishCopy"
  ></div>
</template>

<style scoped>
.editor {
  width: 100%;
  height: 100%;
}

/* Monaco sets the width of a mark itself, so the bar is a border. */
.editor :deep(.gutter-mark) {
  margin-left: 4px;
  border-left: 3px solid var(--changed);
}

.editor :deep(.gutter-added) {
  border-color: var(--accent);
}

.editor :deep(.gutter-removed) {
  border-color: transparent;
}

.editor :deep(.gutter-removed)::after {
  content: '';
  position: absolute;
  bottom: -5px;
  left: -3px;
  border: 5px solid transparent;
  border-left: 7px solid var(--changed);
}

.editor :deep(.lit-line) {
  background: color-mix(in oklab, var(--accent) 9%, transparent);
}

.editor :deep(.view-line .line-note) {
  color: var(--changed);
  font-weight: 600;
}

.editor :deep(.view-line .muted-note) {
  color: var(--text-faint);
  font: var(--type-s);
}
</style>
