/**
 * Monaco with the parts that this screen uses, and nothing of its languages: 0.57 has its modules below
 * `editor/`, and all of it would be four times as large.
 */
import 'monaco-editor/editor/browser/coreCommands.js';
import 'monaco-editor/editor/browser/widget/diffEditor/diffEditor.contribution.js';
import 'monaco-editor/editor/contrib/bracketMatching/browser/bracketMatching.js';
import 'monaco-editor/editor/contrib/caretOperations/browser/caretOperations.js';
import 'monaco-editor/editor/contrib/clipboard/browser/clipboard.js';
import 'monaco-editor/editor/contrib/codeAction/browser/codeActionContributions.js';
import 'monaco-editor/editor/contrib/comment/browser/comment.js';
import 'monaco-editor/editor/contrib/contextmenu/browser/contextmenu.js';
import 'monaco-editor/editor/contrib/cursorUndo/browser/cursorUndo.js';
import 'monaco-editor/editor/contrib/find/browser/findController.js';
import 'monaco-editor/editor/contrib/folding/browser/folding.js';
import 'monaco-editor/editor/contrib/format/browser/formatActions.js';
import 'monaco-editor/editor/contrib/gotoError/browser/gotoError.js';
import 'monaco-editor/editor/contrib/hover/browser/hoverContribution.js';
import 'monaco-editor/editor/contrib/linesOperations/browser/linesOperations.js';
import 'monaco-editor/editor/contrib/multicursor/browser/multicursor.js';
import 'monaco-editor/editor/contrib/readOnlyMessage/browser/contribution.js';
import 'monaco-editor/editor/contrib/rename/browser/rename.js';
import 'monaco-editor/editor/contrib/snippet/browser/snippetController2.js';
import 'monaco-editor/editor/contrib/suggest/browser/suggestController.js';
import 'monaco-editor/editor/contrib/toggleTabFocusMode/browser/toggleTabFocusMode.js';
import 'monaco-editor/editor/contrib/wordOperations/browser/wordOperations.js';
import 'monaco-editor/editor/standalone/browser/quickAccess/standaloneGotoLineQuickAccess.js';
import 'monaco-editor/editor/standalone/browser/quickAccess/standaloneGotoSymbolQuickAccess.js';
import * as monaco from 'monaco-editor/editor/editor.api.js';
import EditorWorker from 'monaco-editor/editor/editor.worker.js?worker';
import { detectIndent } from '../../../agent/core/conf/index.ts';
import { isDesktop, localFiles } from '../connection/local-files.ts';
import { registerFileLanguages } from './file-languages.ts';
import { registerFirewallLanguages } from './firewall-language.ts';
import { registerLanguage } from './conf-language.ts';
import { setHoverDelegateFactory } from 'monaco-editor/base/browser/ui/hover/hoverDelegateFactory.js';
import { StandaloneServices } from 'monaco-editor/editor/standalone/browser/standaloneServices.js';
import { WorkbenchHoverDelegate } from 'monaco-editor/platform/hover/browser/hover.js';
import { IStorageService } from 'monaco-editor/platform/storage/common/storage.js';
import { IInstantiationService } from 'monaco-editor/platform/instantiation/common/instantiation.js';

/** The name of corosync.conf's language in Monaco. */
export const COROSYNC = 'corosync';

self.MonacoEnvironment = { getWorker: () => new EditorWorker() };
registerLanguage(monaco, COROSYNC);
registerFileLanguages(monaco);
registerFirewallLanguages(monaco);
defineThemes();
keepEnterInText();
if (isDesktop) pasteThroughShell();

/** Options shared by the editor and the comparison. */
export const COMMON: monaco.editor.IEditorConstructionOptions = {
  automaticLayout: true,
  fontFamily:
    'ui-monospace, "SF Mono", "Cascadia Mono", Menlo, Consolas, "Liberation Mono", "DejaVu Sans Mono", monospace',
  fontSize: 13,
  lineHeight: 20,
  minimap: { enabled: false },
  padding: { top: 12, bottom: 12 },
  renderLineHighlight: 'line',
  scrollBeyondLastLine: false,
  smoothScrolling: true,
  overviewRulerBorder: false,
  scrollbar: { verticalScrollbarSize: 10, horizontalScrollbarSize: 10 },
};

export function newModel(text: string, language = COROSYNC): monaco.editor.ITextModel {
  const model = monaco.editor.createModel(text, language);
  followIndentation(model);
  return model;
}

/** Monaco's own guess is misled by short files, and Format must agree with the Tab key. */
export function followIndentation(model: monaco.editor.ITextModel): void {
  const indent = model.getLanguageId() === COROSYNC ? detectIndent(model.getValue()) : '  ';
  const size = indent === '\t' ? 4 : indent.length;
  model.updateOptions({ tabSize: size, indentSize: size, insertSpaces: indent !== '\t' });
}

/** The explanation of a completion opens beside the list. In the list's own row it would be cut off. */
export function expandCompletions(): void {
  StandaloneServices.get(IStorageService).store('expandSuggestionDocs', true, 0, 0);
}

/**
 * Monaco 0.57 notices only in a timer that one of its input fields has lost the focus (FocusTracker in dom.js), and a busy page handles
 * keys before timers. Enter in the text would then select the match again, or be lost after Ctrl+G.
 */
function keepEnterInText(): void {
  const { KeyCode, KeyMod } = monaco;
  const when = 'editorTextFocus && (findInputFocussed || replaceInputFocussed || inQuickInput)';
  monaco.editor.addKeybindingRules(
    [KeyCode.Enter, KeyMod.Shift | KeyCode.Enter].map((keybinding) => ({ keybinding, when, command: null })),
  );
}

/** Paste in Monaco's context menu reads the clipboard, and the desktop window denies the page that permission. */
function pasteThroughShell(): void {
  monaco.editor.registerCommand('editor.action.clipboardPasteAction', () => void localFiles.paste());
}

/** One colour for brackets of all depths: the indentation shows the depth. */
function brackets(colour: string): Record<string, string> {
  return Object.fromEntries([1, 2, 3, 4, 5, 6].map((level) => [`editorBracketHighlight.foreground${level}`, colour]));
}

export const themeName = (dark: boolean): string => (dark ? 'ringmaster-dark' : 'ringmaster-light');

/** The page's own colours (design/tokens.css): Monaco wants them as numbers. */
function defineThemes(): void {
  const theme = (
    base: 'vs' | 'vs-dark',
    colour: Record<'key' | 'section' | 'value' | 'comment' | 'number', string>,
  ) => ({
    base,
    inherit: true,
    rules: [
      { token: 'key', foreground: colour.key },
      { token: 'section', foreground: colour.section, fontStyle: 'bold' },
      { token: 'value', foreground: colour.value },
      { token: 'number', foreground: colour.number },
      { token: 'comment', foreground: colour.comment, fontStyle: 'italic' },
    ],
  });
  monaco.editor.defineTheme('ringmaster-dark', {
    ...theme('vs-dark', { key: 'a6aebb', section: '8ea6ff', value: 'e7eaef', number: '5fd0f0', comment: '8a93a1' }),
    colors: {
      ...brackets('#8a93a1'),
      'editor.background': '#0f1115',
      'editor.foreground': '#e7eaef',
      'editor.lineHighlightBackground': '#15181e',
      'editor.inactiveSelectionBackground': '#1b2340',
      'editorLineNumber.foreground': '#8e97a5',
      'editorLineNumber.dimmedForeground': '#8e97a5',
      'editorLineNumber.activeForeground': '#a6aebb',
      'editorGutter.background': '#0f1115',
      'editorWidget.background': '#1b1f26',
      'editorWidget.border': '#363d49',
      'editorHoverWidget.background': '#1b1f26',
      'editorSuggestWidget.background': '#1b1f26',
      'diffEditor.insertedTextBackground': '#8ea6ff30',
      'diffEditor.insertedLineBackground': '#8ea6ff18',
      'diffEditor.removedTextBackground': '#dd9bec30',
      'diffEditor.removedLineBackground': '#dd9bec16',
      focusBorder: '#8ea6ff',
    },
  });
  monaco.editor.defineTheme('ringmaster-light', {
    ...theme('vs', { key: '4d5765', section: '3451d1', value: '161a21', number: '006c96', comment: '626c7a' }),
    colors: {
      ...brackets('#626c7a'),
      'editor.background': '#ffffff',
      'editor.foreground': '#161a21',
      'editor.lineHighlightBackground': '#f6f7f9',
      'editor.inactiveSelectionBackground': '#e9edfd',
      'editorLineNumber.foreground': '#5f6977',
      'editorLineNumber.dimmedForeground': '#5f6977',
      'editorLineNumber.activeForeground': '#4d5765',
      'editorWidget.background': '#ffffff',
      'editorWidget.border': '#c9cfd9',
      'diffEditor.insertedTextBackground': '#3451d120',
      'diffEditor.insertedLineBackground': '#3451d110',
      'diffEditor.removedTextBackground': '#b5179e20',
      'diffEditor.removedLineBackground': '#b5179e12',
      focusBorder: '#3451d1',
    },
  });
}

export { monaco };

/**
 * Call this after creating an editor. Monaco 0.57 lets the editor made last make the tooltips of the whole page
 * (standaloneCodeEditor.js), also of editors that outlive it: a comparison that was closed then ends every later
 * tooltip in "InstantiationService has been disposed". The services of the page outlive all editors.
 */
export function hoversOutliveEditors(): void {
  const services = StandaloneServices.get(IInstantiationService);
  setHoverDelegateFactory((placement, instantHover) =>
    services.createInstance(WorkbenchHoverDelegate, placement, { instantHover }, {}),
  );
}
