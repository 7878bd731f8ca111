/** cluster.fw and host.fw for Monaco: colours and folding here, the rest from agent/core/firewall/conf. */
import type * as Monaco from 'monaco-editor/editor/editor.api.js';
import { firewallCompletions, firewallHover, firewallOutline } from '../../../agent/core/firewall/conf/index.ts';
import { registerHelp } from './text-help.ts';

/** The names of the languages in Monaco are those of the files. */
export function registerFirewallLanguages(monaco: typeof Monaco): void {
  for (const file of ['cluster.fw', 'host.fw', 'guest.fw'] as const) {
    monaco.languages.register({ id: file });
    monaco.languages.setLanguageConfiguration(file, {
      comments: { lineComment: '#' },
      autoClosingPairs: [
        { open: '[', close: ']' },
        { open: '(', close: ')' },
      ],
      wordPattern: /[^\s[\](),#|]+/,
    });
    monaco.languages.setMonarchTokensProvider(file, {
      ignoreCase: true,
      tokenizer: {
        root: [
          [/#.*$/, 'comment'],
          [/^\s*\[[^\]]*\]/, 'section'],
          // A rule that is switched off.
          [/^\s*\|[^#]*/, 'comment'],
          [/^(\s*)(\w+)(\s*:\s*)(\d+)/, ['', 'key', 'delimiter', 'number']],
          [/^(\s*)(\w+)(\s*:)/, ['', 'key', 'delimiter']],
          [/^\s*(?:in|out|forward|group)(?=\s)/, 'key'],
          [/--?[a-z][a-z-]*(?=\s)/, 'key'],
          [/\d[\d.,:/-]*/, 'number'],
          [/[^\s#]+/, 'value'],
        ],
      },
    });
    monaco.languages.registerFoldingRangeProvider(file, {
      provideFoldingRanges: (model) =>
        firewallOutline(model.getValue()).map(({ line, endLine }) => ({ start: line, end: endLine })),
    });
    registerHelp(monaco, file, [' ', '[', '+', ':'], {
      completions: (text, line, column, cluster) => firewallCompletions(text, line, column, { file, cluster }),
      hover: (text, line, column) => firewallHover(text, line, column, file),
      outline: firewallOutline,
    });
  }
}
