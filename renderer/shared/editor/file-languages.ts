/** The formats of files in /etc/pve, for the colours of the editor. */
import type * as Monaco from 'monaco-editor/editor/editor.api.js';

/** `settings`: sections and keys with values, as storage.cfg, guests, firewalls and ceph.conf have them. */
type FileLanguage = 'settings' | 'json' | 'corosync' | 'plaintext';

const JSON_FILES = new Set(['.members', '.version', '.vmlist', '.clusterlog']);

/** By the name, or else by the first character of the text. */
export function languageOf(path: string, text: string): FileLanguage {
  const name = path.split('/').at(-1) ?? '';
  if (/^corosync\.conf/.test(name)) return 'corosync';
  if (name.endsWith('.json') || JSON_FILES.has(name) || /^\s*[{[]\s*["{\]}]/.test(text)) return 'json';
  if (/\.(cfg|conf|fw|ini)$/.test(name)) return 'settings';
  return 'plaintext';
}

export function registerFileLanguages(monaco: typeof Monaco): void {
  monaco.languages.register({ id: 'settings' });
  monaco.languages.setLanguageConfiguration('settings', { comments: { lineComment: '#' } });
  monaco.languages.setMonarchTokensProvider('settings', {
    tokenizer: {
      root: [
        [/^\s*[#;].*$/, 'comment'],
        [/^\s*\[.*\]\s*$/, 'section'],
        // `dir: local` begins a section when the lines below it are indented; `cores: 4` is a setting.
        [/^(\s+)([\w.-]+)(\s+|\s*=\s*)(\d+\s*$)/, ['', 'key', 'delimiter', 'number']],
        [/^(\s+)([\w.-]+)(\s+|\s*=\s*|$)(.*)$/, ['', 'key', 'delimiter', 'value']],
        [/^([\w.-]+)(\s*[:=]\s*)(\d+\s*$)/, ['key', 'delimiter', 'number']],
        [/^([\w.-]+)(\s*[:=]\s*)(.*)$/, ['key', 'delimiter', 'value']],
        [/^.+$/, 'value'],
      ],
    },
  });
  monaco.languages.register({ id: 'json' });
  monaco.languages.setLanguageConfiguration('json', {
    brackets: [
      ['{', '}'],
      ['[', ']'],
    ],
  });
  monaco.languages.setMonarchTokensProvider('json', {
    tokenizer: {
      root: [
        [/"(?:[^"\\]|\\.)*"(?=\s*:)/, 'key'],
        [/"(?:[^"\\]|\\.)*"/, 'value'],
        [/-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/, 'number'],
        [/\b(?:true|false|null)\b/, 'section'],
        [/[{}[\],:]/, 'delimiter'],
      ],
    },
  });
}
