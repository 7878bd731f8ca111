/** Formats a change report as one HTML file that runs no script and loads nothing. */
import { escapeUTF8 as escape } from 'entities/escape';
import { LINK_COLORS } from '../diagram/link-colors.ts';
import type { ChangeReport } from './change-report.ts';
import { drawDiagram } from './diagram-svg.ts';
import { outlineReport, type Item, type Section } from './outline.ts';

const STYLE = `
:root { color-scheme: light dark; --page: #fff; --text: #1b1f27; --muted: #555e6e; --line: #c9ced8; --panel: #f5f6f9;
  --good: #14692f; --warn: #855600; --bad: #b3261e; --added: #3451d1; --changed: #8a2d9c }
@media screen and (prefers-color-scheme: dark) {
  :root { --page: #14171d; --text: #e4e7ee; --muted: #a3abba; --line: #414958; --panel: #1d212a;
    --good: #6fd58e; --warn: #e9b955; --bad: #ff8c84; --added: #8ea6ff; --changed: #dd9bec }
}
body { max-width: 860px; margin: 40px auto; padding: 0 24px; background: var(--page); color: var(--text);
  font: 15px/1.5 system-ui, sans-serif; overflow-wrap: anywhere }
h1 { margin: 0; font-size: 24px }
h2 { margin: 28px 0 8px; padding-bottom: 4px; border-bottom: 1px solid var(--line); font-size: 16px; break-after: avoid }
p { margin: 4px 0; color: var(--muted) }
ul { margin: 0; padding-left: 20px }
li { margin: 6px 0 }
small { display: block; color: var(--muted); font-size: 13px }
.tag { margin-left: 6px; padding: 0 8px; border: 1px solid; border-radius: 10px; font-size: 12px; white-space: nowrap }
pre { margin: 0; padding: 12px; border-radius: 6px; background: var(--panel); font: 13px/1.45 ui-monospace, monospace; white-space: pre-wrap }
figure { margin: 0; overflow-x: auto }
svg { color: var(--text); font: 12px ui-monospace, monospace }
svg { max-width: 100%; height: auto }
svg text, svg circle { fill: currentColor }
svg rect { fill: var(--panel); stroke: var(--line) }
svg path { fill: none; stroke: currentColor; stroke-width: 2 }
svg .gone { stroke-dasharray: 2 6 }
svg .name { font-weight: 600 }
svg .middle, svg .number { text-anchor: middle }
svg .number rect, svg .bar { fill: var(--page); stroke: currentColor }
${LINK_COLORS.map(([light], link) => `.link-${link} { color: ${light} }`).join(' ')}
@media screen and (prefers-color-scheme: dark) {
  ${LINK_COLORS.map(([, dark], link) => `.link-${link} { color: ${dark} }`).join(' ')}
}
.grid { white-space: pre; width: max-content }
svg rect.added, svg rect.removed, svg rect.changed { stroke: currentColor }
svg .removed { stroke-dasharray: 4 3 }
.added, svg .added { color: var(--added) }
.removed, svg .removed, svg .changed { color: var(--changed) }
.good { color: var(--good) }
.warn { color: var(--warn) }
.bad { color: var(--bad) }
.quiet { color: var(--muted) }
`;

const DIFF_CLASSES: Readonly<Record<string, string>> = { '+': 'added', '-': 'removed', '@': 'quiet' };

const formatItem = ({ detail, tag, text }: Item): string =>
  `<li>${escape(text)}${tag ? ` <span class="tag ${tag.tone}">${tag.text}</span>` : ''}${detail ? `<small>${escape(detail)}</small>` : ''}</li>`;

function formatDiffLine(line: string): string {
  const name = DIFF_CLASSES[line.charAt(0)];
  return name === undefined ? escape(line) : `<span class="${name}">${escape(line)}</span>`;
}

function formatSection(section: Section): string {
  if (section.kind === 'list') return `<ul>\n${section.items.map(formatItem).join('\n')}\n</ul>`;
  if (section.kind === 'diagram') return `<figure tabindex="0">${drawDiagram(section.diagram)}</figure>`;
  return `<pre>${section.lines.map((line) => (section.kind === 'diff' ? formatDiffLine(line) : escape(line))).join('\n')}</pre>`;
}

export function formatAsHtml(report: ChangeReport): string {
  const { sections, summary, title } = outlineReport(report);
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escape(title)}</title>
<style>${STYLE}</style>
</head>
<body>
<main>
<h1>${escape(title)}</h1>
<p>${escape(summary)}</p>
${sections.map((section) => `<h2>${section.title}</h2>\n${formatSection(section)}`).join('\n')}
</main>
</body>
</html>
`;
}
