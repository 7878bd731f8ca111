/** corosync.conf for Monaco: colours, folding, format and renaming, all from agent/core/conf. */
import type * as Monaco from 'monaco-editor/editor/editor.api.js';
import { completions, foldings, format, hover, nameAt, outline, renameNode } from '../../../agent/core/conf/index.ts';
import { valueRange } from '../../../agent/core/conf/syntax.ts';
import { useToasts } from '../stores/toasts.ts';
import { rangeOf, registerHelp } from './text-help.ts';

const ONLY_NODE_CAN_BE_RENAMED = 'Only nodes can be renamed. Place the cursor on a node name.';

export function registerLanguage(monaco: typeof Monaco, id: string): void {
  monaco.languages.register({ id });
  monaco.languages.setLanguageConfiguration(id, {
    comments: { lineComment: '#' },
    brackets: [['{', '}']],
    autoClosingPairs: [],
    indentationRules: { increaseIndentPattern: /\{\s*$/, decreaseIndentPattern: /^\s*\}/ },
    wordPattern: /[A-Za-z0-9_.-]+/,
  });
  monaco.languages.setMonarchTokensProvider(id, {
    tokenizer: {
      root: [
        [/^\s*#.*$/, 'comment'],
        [/^(\s*)([^\s{}:][^{}:]*?)(\s*:?\s*)(\{)/, ['', 'section', '', 'delimiter']],
        [/^(\s*)([^\s:{}][^:{}]*?)(\s*:\s*)(\d+\s*$)/, ['', 'key', 'delimiter', 'number']],
        [/^(\s*)([^\s:{}][^:{}]*?)(\s*:\s*)(.*)$/, ['', 'key', 'delimiter', 'value']],
        [/[{}]/, 'delimiter'],
      ],
    },
  });
  registerHelp(monaco, id, [':', ' '], {
    completions: (text, line, column, _companion, machines, builds) =>
      completions(text, line, column, machines, builds),
    hover,
    outline,
  });
  monaco.languages.registerDocumentFormattingEditProvider(id, {
    provideDocumentFormattingEdits: (model) => [{ range: model.getFullModelRange(), text: format(model.getValue()) }],
  });
  monaco.languages.registerFoldingRangeProvider(id, {
    provideFoldingRanges: (model) =>
      foldings(model.getValue()).map(({ line, endLine, comment }) => ({
        start: line,
        end: endLine,
        ...(comment ? { kind: monaco.languages.FoldingRangeKind.Comment } : {}),
      })),
  });
  monaco.languages.registerRenameProvider(id, {
    resolveRenameLocation: (model, { lineNumber, column }) => {
      const found = nameAt(model.getValue(), lineNumber, column);
      const nowhere = {
        startLineNumber: lineNumber,
        startColumn: column,
        endLineNumber: lineNumber,
        endColumn: column,
      };
      if (found === null) return { range: nowhere, text: '', rejectReason: ONLY_NODE_CAN_BE_RENAMED };
      return { range: rangeOf(valueRange(found.entry)), text: found.name };
    },
    provideRenameEdits: (model, { lineNumber, column }, to) => {
      const found = nameAt(model.getValue(), lineNumber, column);
      if (found === null) return { edits: [], rejectReason: ONLY_NODE_CAN_BE_RENAMED };
      const renamed = renameNode(model.getValue(), found.name, to);
      if (!renamed.ok) {
        // Monaco only logs the reason to the console.
        useToasts().show('bad', `${found.name} was not renamed`, renamed.error);
        return { edits: [], rejectReason: renamed.error };
      }
      const edits = renamed.value.map((edit) => ({
        resource: model.uri,
        versionId: model.getVersionId(),
        textEdit: { range: rangeOf(edit), text: edit.text },
      }));
      return { edits };
    },
  });
}
