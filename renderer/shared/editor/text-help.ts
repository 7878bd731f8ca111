/** Gives the editor its aids for each language: completion, hover texts, outline, problems and quick fixes. */
import type * as Monaco from 'monaco-editor/editor/editor.api.js';
import type { Builds, Completion, Diagnostic, Hover, Machine, OutlineItem } from '../../../agent/core/conf/index.ts';

/** `companion`: another file, whose names this one uses; '' when there is none. */
export interface TextHelp {
  completions(
    text: string,
    line: number,
    column: number,
    companion: string,
    machines: readonly Machine[],
    builds: Builds,
  ): readonly Completion[];
  hover(text: string, line: number, column: number, builds: Builds): Hover | null;
  outline(text: string): readonly OutlineItem[];
}

/** The context of each open text. */
export const openTexts = new WeakMap<
  Monaco.editor.ITextModel,
  {
    readonly problems: readonly Diagnostic[];
    readonly companion: string;
    readonly machines: readonly Machine[];
    readonly builds: Builds;
  }
>();

/** A longer text does not fit beside the label. */
const MAX_INLINE_DETAIL = 36;

export function registerHelp(
  monaco: typeof Monaco,
  id: string,
  triggerCharacters: string[],
  { completions, hover, outline }: TextHelp,
): void {
  monaco.languages.registerCompletionItemProvider(id, {
    triggerCharacters,
    provideCompletionItems: (model, { lineNumber, column }) => {
      const word = model.getWordUntilPosition({ lineNumber, column });
      const range = {
        startLineNumber: lineNumber,
        startColumn: word.startColumn,
        endLineNumber: lineNumber,
        endColumn: column,
      };
      const { builds = [], companion = '', machines = [] } = openTexts.get(model) ?? {};
      return {
        suggestions: completions(model.getValue(), lineNumber, column, companion, machines, builds).map(
          ({ label, detail, insert, isSnippet, from }, index) => ({
            label,
            ...(detail.length > MAX_INLINE_DETAIL ? { documentation: detail } : { detail }),
            // Monaco indents the lines itself, in the style of the file.
            insertText: insert,
            ...(isSnippet && { insertTextRules: monaco.languages.CompletionItemInsertTextRule.InsertAsSnippet }),
            kind: insert.includes('{')
              ? monaco.languages.CompletionItemKind.Module
              : insert.endsWith(': ')
                ? monaco.languages.CompletionItemKind.Property
                : monaco.languages.CompletionItemKind.Value,
            // In the order of the language: the usual first.
            sortText: String(index).padStart(4, '0'),
            range:
              from === undefined
                ? range
                : { ...range, startColumn: from, endColumn: model.getLineMaxColumn(lineNumber) },
          }),
        ),
      };
    },
  });
  monaco.languages.registerDocumentSymbolProvider(id, {
    provideDocumentSymbols: (model) => outline(model.getValue()).map((item) => symbolOf(monaco, model, item)),
  });
  monaco.languages.registerHoverProvider(id, {
    provideHover: (model, { lineNumber, column }) => {
      const found = hover(model.getValue(), lineNumber, column, openTexts.get(model)?.builds ?? []);
      if (found === null) return null;
      return { contents: [{ value: `**${found.title}**` }, { value: found.body }], range: rangeOf(found.range) };
    },
  });
  monaco.languages.registerCodeActionProvider(id, {
    provideCodeActions: (model, range) => {
      const near = (openTexts.get(model)?.problems ?? []).filter(
        (found) => found.line <= range.endLineNumber && found.endLine >= range.startLineNumber,
      );
      const actions = near.flatMap(({ fix }): Monaco.languages.CodeAction[] => {
        if (fix === null) return [];
        const edits = fix.edits.map((edit) => ({
          resource: model.uri,
          versionId: model.getVersionId(),
          textEdit: { range: rangeOf(edit), text: edit.text },
        }));
        return [{ title: fix.title, kind: 'quickfix', isPreferred: true, edit: { edits } }];
      });
      return { actions, dispose: () => undefined };
    },
  });
}

function symbolOf(
  monaco: typeof Monaco,
  model: Monaco.editor.ITextModel,
  { name, detail, kind, line, endLine, children }: OutlineItem,
): Monaco.languages.DocumentSymbol {
  const end = Math.min(endLine, model.getLineCount());
  const range = new monaco.Range(line, 1, end, model.getLineMaxColumn(end));
  const kinds = {
    section: monaco.languages.SymbolKind.Module,
    node: monaco.languages.SymbolKind.Object,
    link: monaco.languages.SymbolKind.Interface,
  };
  return {
    name,
    detail,
    kind: kinds[kind],
    tags: [],
    range,
    selectionRange: new monaco.Range(line, 1, line, model.getLineMaxColumn(line)),
    children: children.map((child) => symbolOf(monaco, model, child)),
  };
}

interface MonacoRange {
  readonly startLineNumber: number;
  readonly startColumn: number;
  readonly endLineNumber: number;
  readonly endColumn: number;
}

export const rangeOf = (range: {
  readonly line: number;
  readonly column: number;
  readonly endLine: number;
  readonly endColumn: number;
}): MonacoRange => ({
  startLineNumber: range.line,
  startColumn: range.column,
  endLineNumber: range.endLine,
  endColumn: range.endColumn,
});

/** MarkerSeverity: Hint 1, Info 2, Warning 4, Error 8. */
const SEVERITY = { info: 2, warning: 4, error: 8 } as const;

/** `source`: the name of the file. */
export const markersOf = (found: readonly Diagnostic[], source: string) =>
  found.map((one) => ({
    ...rangeOf(one),
    severity: SEVERITY[one.severity],
    message: `${one.message}\n${one.why}`,
    source,
  }));
