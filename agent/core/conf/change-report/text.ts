/** Formats a change report for a terminal. */
import type { ChangeReport } from './change-report.ts';
import { drawAsText } from './diagram.ts';
import { outlineReport, type Section } from './outline.ts';

function formatSection(section: Section): string[] {
  if (section.kind === 'diagram') return drawAsText(section.diagram).map((line) => `  ${line}`.trimEnd());
  if (section.kind !== 'list') return [...section.lines];
  return section.items.flatMap(({ detail, tag, text }) => [
    `  ${text}${tag ? ` [${tag.text}]` : ''}`,
    ...(detail ? [`    ${detail}`] : []),
  ]);
}

export function formatAsText(report: ChangeReport): string {
  const { sections, summary, title } = outlineReport(report);
  // The caller has the previous file at hand.
  const shown = sections.filter(({ kind }) => kind !== 'file');
  return `${[title, summary, ...shown.flatMap((section) => ['', `${section.title}:`, ...formatSection(section)])].join('\n')}\n`;
}
