/** Removes what mail, forums and terminals add to copied text. Every line keeps its number. Pure. */

/** No tool prints a longer line that matters, and the limit keeps every pattern fast. */
const MAX_LINE = 2_000;

const QUOTE = /^(?:[ \t]*(?:>|&gt;))+ ?/;
const TAG =
  /(?<!Set: \S+ )\[\/?(?:i?code|quote|spoiler|[biu]|font|size|color)(?:=[^\]\n]{0,80})?\]|<\/?(?:pre|code|tt|b|strong|p)>|<br ?\/?>|\{(?:code|noformat)(?::\w+)?\}/gi;
const FENCE = /^[ \t]*(?:```+|~~~+)[\w-]*$|^[ \t]*`+|`+$/g;
// eslint-disable-next-line no-control-regex -- Color codes begin with ESC.
const INVISIBLE = /\u001b\[[0-9;?]*[A-Za-z]|[\ufeff\u200b]/g;
/** Markdown may escape any punctuation, and ends a line with a backslash. */
const MARKDOWN_ESCAPE = /\\([!-/:-@[-`{-~]|$)/g;
const BOLD = /(?<![*\w])\*\*(?=[^\s*])([^*]+)(?<=\S)\*\*(?!\*)/g;
const ENTITY = /&(?:(lt|gt|amp|quot|apos|nbsp)|#(\d{2,3})|#x([\da-f]{2}));/gi;
const ENTITIES: Readonly<Record<string, string>> = { lt: '<', gt: '>', amp: '&', quot: '"', apos: "'", nbsp: ' ' };

const decodeEntity = (_whole: string, name?: string, decimal?: string, hexadecimal = ''): string =>
  ENTITIES[name?.toLowerCase() ?? ''] ??
  String.fromCharCode(decimal ? Number(decimal) : Number.parseInt(hexadecimal, 16));

/** XML has its own entities, and a file may have any character in a comment. */
const withPlainPunctuation = (line: string): string =>
  /^\s*(?:<[a-z][\w-]* |#)/.test(line)
    ? line
    : line
        .replace(ENTITY, decodeEntity)
        .replace(/[‘’]/g, "'")
        .replace(/[“”]/g, '"')
        .replace(/ [–—] /g, ' - ')
        .replace(BOLD, '$1');

const splitLines = (text: string): string[] => text.split(/\r{1,3}\n|\r|\n/);

/** The lines keep their indentation. */
export const toPlainLines = (text: string): string[] =>
  splitLines(text).map(
    (line) =>
      line &&
      withPlainPunctuation(line.slice(0, MAX_LINE))
        .replace(INVISIBLE, '')
        .replace(/[\u00a0\u2007\u202f]/g, ' ')
        .replace(TAG, '')
        .trimEnd()
        .replace(MARKDOWN_ESCAPE, '$1')
        .replace(QUOTE, '')
        .replace(FENCE, '')
        .trimEnd(),
  );

/** Names the markup around a text, as in "The text is quoted"; null without any. A comment of a file may mention such markup. */
export function describeMarkup(text: string): string | null {
  const lines = splitLines(text)
    .map((line) => line.slice(0, MAX_LINE).trim())
    .filter((line) => line !== '' && !line.startsWith('#'));
  if (lines.filter((line) => QUOTE.test(line)).length > lines.length / 2) return 'quoted with ">"';
  if (lines.some((line) => /^(?:```|~~~)/.test(line))) return 'in a Markdown code block';
  return lines.some((line) => /\[code[=\]]|^<(?:pre|code)>/i.test(line)) ? 'in the code tags of a forum' : null;
}

/** Removes the indentation that all lines share. The first line of a copy has often lost its own. */
export function dedent(lines: readonly string[]): string[] {
  const depths = lines.slice(1).flatMap((line) => (line === '' ? [] : line.length - line.trimStart().length));
  const shared = depths.reduce((least, depth) => Math.min(least, depth), Infinity);
  return lines.map((line, index) => (index === 0 ? line.trimStart() : line.slice(shared)));
}
