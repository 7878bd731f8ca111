/** The ways in which people and their programs change a text when they copy it. Pure. */
import type { Chance } from '../../../electron/simulator/chance.ts';

type Copy = (text: string, chance: Chance) => string;

const eachLine = (text: string, change: (line: string) => string): string => text.split('\n').map(change).join('\n');

/** A terminal shows a tab as spaces. */
const expandTabs = (line: string): string =>
  line.split('\t').reduce((done, part) => `${done.padEnd(done.length + 8 - (done.length % 8))}${part}`);

function wrapWords(line: string, width: number): string {
  const cut = line.lastIndexOf(' ', width);
  if (line.trimEnd().length <= width || line.slice(0, Math.max(0, cut)).trim() === '') return line.trimEnd();
  return `${line.slice(0, cut).trimEnd()}\n${wrapWords(line.slice(cut).trimStart(), width)}`;
}

const isPrompt = (line: string): boolean => line.startsWith('root@');

export const COPIES: Readonly<Record<string, Copy>> = {
  'without blank lines': (text) => text.replace(/^\s*\n/gm, ''),
  'double-spaced': (text) => text.replaceAll('\n', '\n\n'),
  quoted: (text) => eachLine(text, (line) => `> > ${line}`),
  'with Markdown escapes': (text) => text.replace(/[!-/:-@[-`{-~]/g, '\\$&'),
  'as HTML': (text) => `<pre>${text.replace(/[&<>']/g, (sign) => `&#${sign.charCodeAt(0)};`)}</pre>`,
  'from a word processor': (text) => text.replace(/'([^'\n]*)'/g, '‘$1’').replace(/^( *)\* /gm, '$1• '),
  'wrapped by a mail program': (text, chance) => {
    const width = 68 + chance.below(12);
    return eachLine(text, (line) => (isPrompt(line) ? line : wrapWords(expandTabs(line), width)));
  },
  'wrapped by a terminal': (text) =>
    eachLine(text, (line) =>
      isPrompt(line)
        ? line
        : expandTabs(line)
            .trimEnd()
            .replace(/.{80}(?=.)/g, '$&\n'),
    ),
  'in lower case': (text) => text.toLowerCase(),
  'in upper case': (text) => text.toUpperCase(),
};

export const withoutPrompts = (text: string): string => text.replace(/^root@.*\n/gm, '');

/** Cuts off the end or the beginning, or replaces some lines by a mark. */
export function shorten(text: string, chance: Chance): string {
  const lines = text.split('\n');
  const from = chance.below(lines.length);
  const rest = lines.slice(from + 1 + chance.below(6));
  const copies = [lines.slice(0, from), lines.slice(from), [...lines.slice(0, from), '[...]', ...rest]];
  return copies[chance.below(copies.length)]?.join('\n') ?? '';
}
