/** Draws the diagram of a change report with the layout and the link colors of the app. The classes are styled in html.ts. */
import { escapeUTF8 } from 'entities/escape';
import { LINK_COLORS } from '../diagram/link-colors.ts';
import { layOutRing, pathOf, placeLinkNumbers, traceLink, type DiagramLayout } from '../diagram/ring-layout.ts';
import { drawAsText, formatLabel, measureColumns, type Diagram, type DiagramLabel } from './diagram.ts';

/** An upper bound for a character of the 12 px monospace font. */
const CHARACTER = 7.4;
const PADDING = 10;
const ROW = 18;
const WIDTH = 860;
const HEIGHTS = [340, 440, 560, 720];

const text = (label: DiagramLabel, x: number, y: number, style = ''): string =>
  `<text class="${label.mark ?? ''} ${style}" x="${Math.round(x)}" y="${Math.round(y)}">${escapeUTF8(formatLabel(label))}</text>`;

const colorOf = (link: number): string => `link-${link % LINK_COLORS.length}`;

const drawNumber = (link: number, x: number, y: number): string =>
  `<g class="number ${colorOf(link)}" transform="translate(${Math.round(x)} ${Math.round(y)})"><rect x="-7" y="-7" width="14" height="14" rx="4"/><text y="4">${link}</text></g>`;

/** `center`: the lines in the center of the ring. */
function fitRing(diagram: Diagram, center: readonly DiagramLabel[]): { layout: DiagramLayout; height: number } | null {
  const { links, nodes } = diagram;
  const [name = 0] = measureColumns(diagram);
  const address = Math.max(
    0,
    ...nodes.flatMap(({ addresses }) => addresses.map((label) => (label ? formatLabel(label).length + 3 : 0))),
  );
  const card = { width: Math.max(name, address) * CHARACTER + 2 * PADDING, height: (links.length + 1) * ROW + PADDING };
  const total = {
    width: Math.max(0, ...center.map((label) => formatLabel(label).length)) * CHARACTER,
    height: center.length * ROW,
  };
  for (const height of HEIGHTS) {
    const stage = { width: WIDTH, height };
    const layout = layOutRing({
      stage,
      card,
      total,
      nodes: nodes.length,
      links: links.length,
      gap: 16,
      maySquare: false,
    });
    if (layout !== null) return { layout, height };
  }
  return null;
}

/** Returns HTML. As in the app, a table replaces a ring that has no room. */
export function drawDiagram(diagram: Diagram): string {
  const { links, nodes, qdevice } = diagram;
  const center = [...links, ...(qdevice === null ? [] : [qdevice])];
  const fitted = nodes.length === 0 ? null : fitRing(diagram, center);
  if (fitted === null) return `<pre class="grid">${escapeUTF8(drawAsText(diagram).join('\n'))}</pre>`;
  const { height, layout } = fitted;
  const numbers = placeLinkNumbers(layout);
  const lines = links.map(({ link, mark }, index) => {
    const at = numbers[index];
    const line = `<path class="${colorOf(link)} ${mark === 'removed' ? 'gone' : ''}" d="${pathOf(traceLink(layout, index, 0, 1))}"/>`;
    return { line, number: at ? drawNumber(link, at.x, at.y) : '' };
  });
  const cards = nodes.map((node, place) => {
    const { x, y } = layout.places[place] ?? layout.center;
    const { width, height: tall } = layout.card;
    const left = x - width / 2;
    const top = y - tall / 2;
    const addresses = node.addresses.map((address, row) => {
      const baseline = top + (row + 2) * ROW;
      return address === null
        ? ''
        : drawNumber(links[row]?.link ?? 0, left + PADDING + 7, baseline - 4) +
            text(address, left + PADDING + 20, baseline);
    });
    const box = `<rect class="${node.mark ?? ''}" x="${Math.round(left)}" y="${Math.round(top)}" width="${Math.round(width)}" height="${tall}" rx="8"/>`;
    return box + text(node, left + PADDING, top + ROW, 'name') + addresses.join('');
  });
  return [
    `<svg role="img" aria-label="Nodes and links" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}">`,
    ...lines.map(({ line }) => line),
    ...lines.map(({ number }) => number),
    ...cards,
    ...center.map((label, row) =>
      text(label, layout.center.x, layout.center.y + (row + 0.75 - center.length / 2) * ROW, 'middle'),
    ),
    '</svg>',
  ].join('\n');
}
