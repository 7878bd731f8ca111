/** Formats a change report as Markdown. The diagram is text, because ticket systems drop inline images. */
import type { ChangeReport } from './change-report.ts';
import { drawAsText } from './diagram.ts';
import { outlineReport, type Item, type Section } from './outline.ts';

/** Also breaks up links and mentions, which need no markup. An underscore inside a word is no emphasis. */
const MARKUP = /[\\`*[\]<>&|~$#@]|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])|:(?=\/\/)|(?<=www)\.|^[-+=]|(?<=^\d+)[.)]/giu;

const escape = (text: string): string => text.trim().replace(MARKUP, '\\$&');

function fence(language: string, lines: readonly string[]): string[] {
  const runs = lines.flatMap((line) => line.match(/`+/g) ?? []);
  const mark = '`'.repeat(runs.reduce((longest, run) => Math.max(longest, run.length + 1), 3));
  return [mark + language, ...lines, mark];
}

const formatItem = ({ detail, tag, text }: Item): string =>
  `- ${escape(text)}${tag ? ` **(${tag.text})**` : ''}${detail ? `  \n  ${escape(detail)}` : ''}`;

function formatSection(section: Section): string[] {
  if (section.kind === 'list') return section.items.map(formatItem);
  if (section.kind === 'diagram') return fence('text', drawAsText(section.diagram));
  return fence(section.kind === 'diff' ? 'diff' : 'text', section.lines);
}

export function formatAsMarkdown(report: ChangeReport): string {
  const { sections, summary, title } = outlineReport(report);
  const body = sections.flatMap((section) => ['', `## ${section.title}`, '', ...formatSection(section)]);
  return `${[`# ${escape(title)}`, '', escape(summary), ...body].join('\n')}\n`;
}
