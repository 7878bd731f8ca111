/** Formats the answers of pvesh as Proxmox VE does (pve-common, CLIFormatter.pm and Format.pm). Pure. */
import { visibleLine } from '../../core/visible-text.ts';

export const OUTPUT_FORMATS = ['text', 'json', 'json-pretty', 'yaml'] as const;

export type Row = Readonly<Record<string, string | number>>;

/** Numbers are aligned to the right, and flags and texts to the left. */
export type Column = 'text' | 'number' | 'bytes' | 'duration' | 'fraction';

export interface Style {
  readonly format: (typeof OUTPUT_FORMATS)[number];
  readonly hasBorder: boolean;
  readonly hasHeader: boolean;
  readonly isHumanReadable: boolean;
  readonly isUtf8: boolean;
}

/** `columns`: in the order in which the text shows them. */
export function formatAnswer(
  answer: number | readonly Row[],
  columns: Readonly<Record<string, Column>>,
  style: Style,
): string {
  const { format } = style;
  if (typeof answer === 'number') return `${format === 'yaml' ? '--- ' : ''}${answer}\n`;
  if (format === 'text') return answer.length === 0 ? '' : table(answer, columns, style);
  const rows = answer.map((row) => Object.entries(row).sort(([a], [b]) => (a < b ? -1 : 1)));
  if (format === 'json') return `${JSON.stringify(rows.map(Object.fromEntries))}\n`;
  if (rows.length === 0) return format === 'yaml' ? '--- []\n' : '[]\n';
  if (format === 'yaml')
    return `---\n${rows.map((row) => `- ${row.map(([key, value]) => `${key}: ${yaml(value)}\n`).join('  ')}`).join('')}`;
  const objects = rows.map((row) => row.map(([key, value]) => `      "${key}" : ${JSON.stringify(value)}`).join(',\n'));
  return `[\n${objects.map((one) => `   {\n${one}\n   }`).join(',\n')}\n]\n`;
}

/** Quotes every text that YAML could read as something else. A string of JSON is one of YAML too. */
function yaml(value: string | number): string {
  if (typeof value === 'number') return String(value);
  if (value === '') return "''";
  const isWord =
    /^[a-z][\w./,;-]*(?: [\w./,;-]+)*$/i.test(value) && !/^(?:y|n|yes|no|on|off|true|false|null)$/i.test(value);
  return isWord || /^\d+(?:\.\d+){3}$/.test(value) ? value : JSON.stringify(value);
}

/** The left end, the line, the crossing and the right end of each rule. */
const RULES = {
  utf8: { top: '┌─┬┐', head: '╞═╪╡', middle: '├─┼┤', bottom: '└─┴┘', bar: '│' },
  ascii: { top: '+-++', head: '+=++', middle: '+-++', bottom: '+-++', bar: '|' },
} as const;

function table(rows: readonly Row[], columns: Readonly<Record<string, Column>>, style: Style): string {
  const { hasBorder, hasHeader, isHumanReadable, isUtf8 } = style;
  const names = Object.keys(columns);
  const kinds = Object.values(columns);
  const keyOf = (row: Row): string => String(row[names[0] ?? ''] ?? '');
  const cells = rows
    .toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
    .map((row) => names.map((name) => cell(row[name], isHumanReadable ? columns[name] : 'text')));
  const widths = names.map((name, at) =>
    cells.reduce((most, row) => Math.max(most, row[at]?.length ?? 0), name.length),
  );
  const padded = (row: readonly string[]): string[] =>
    row.map((text, at) => (kinds[at] === 'text' ? text.padEnd(widths[at] ?? 0) : text.padStart(widths[at] ?? 0)));
  const shown = [...(hasHeader ? [names] : []), ...cells];
  if (!hasBorder) return shown.map((row) => `${[...padded(row).slice(0, -1), row.at(-1)].join(' ')}\n`).join('');
  const { bar, bottom, head, middle, top } = RULES[isUtf8 ? 'utf8' : 'ascii'];
  const rule = ([left, line = '', crossing, right]: string): string =>
    `${left}${widths.map((width) => line.repeat(width + 2)).join(crossing)}${right}\n`;
  const above = (at: number): string => rule(at === 0 ? top : at === 1 && hasHeader ? head : middle);
  return `${shown.map((row, at) => `${above(at)}${bar} ${padded(row).join(` ${bar} `)} ${bar}\n`).join('')}${rule(bottom)}`;
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
const TIMES = [
  ['w', 604_800, Infinity],
  ['d', 86_400, 7],
  ['h', 3_600, 24],
  ['m', 60, 60],
  ['s', 1, 60],
] as const;

function cell(value: string | number | undefined, column: Column | undefined): string {
  if (typeof value !== 'number') return visibleLine(value ?? '');
  if (column === 'fraction') return `${(value * 100).toFixed(2)}%`;
  if (column === 'bytes') {
    const power = value < 1024 ? 0 : Math.floor(Math.log2(value) / 10);
    return `${(value / 1024 ** power).toFixed(2)} ${UNITS[power]}`;
  }
  if (column !== 'duration') return String(value);
  const parts = TIMES.map(([unit, seconds, most]) => `${Math.floor(value / seconds) % most}${unit}`);
  return parts.filter((part) => !part.startsWith('0')).join(' ') || '0s';
}
