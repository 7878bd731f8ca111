/**
 * Text of files and of other nodes, fit to be shown. A terminal obeys control characters, and one mark for right-to-left
 * text turns the words around it, which are ours. Both are written as JSON writes them (`\u001b`), so that a JSON
 * document stays the same to who parses it. Lines and tabs stay.
 */
const HIDDEN =
  // eslint-disable-next-line no-control-regex -- they are what is looked for
  /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

export const visibleText = (text: string): string =>
  text.replace(HIDDEN, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** The same for a name or another text that must stay on its line. */
export const visibleLine = (text: string): string => visibleText(text).replaceAll('\n', '\\n').replaceAll('\t', '\\t');

/** A copy of plain data in which every text stays on its line. */
export function inLines<T>(data: T): T {
  const copy = (value: unknown): unknown => {
    if (typeof value === 'string') return visibleLine(value);
    if (Array.isArray(value)) return value.map(copy);
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, copy(one)]));
  };
  return copy(data) as T;
}
