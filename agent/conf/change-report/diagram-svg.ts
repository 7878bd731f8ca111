/** Draws the diagram of a change report. The classes are styled in html.ts. */
import { escapeUTF8 } from 'entities/escape';
import { formatLabel, measureColumns, type Diagram, type DiagramLabel } from './diagram.ts';

/** An upper bound for a character of the 12 px monospace font. */
const CHARACTER = 7.4;
const PADDING = 12;
const ROW = 44;
const BOX = 28;
const TOP = 50;

const text = (label: DiagramLabel, x: number, y: number): string =>
  `<text class="${label.mark ?? ''}" x="${x}" y="${y}">${escapeUTF8(formatLabel(label))}</text>`;

const box = (label: DiagramLabel, width: number, y: number): string =>
  `<rect class="${label.mark ?? ''}" x="1" y="${y - BOX / 2}" width="${width}" height="${BOX}" rx="6"/>${text(label, PADDING, y + 4)}`;

const widthOf = (characters: number): number => Math.ceil(characters * CHARACTER) + 2 * PADDING;

export function drawAsSvg(diagram: Diagram): string {
  const { links, nodes, qdevice } = diagram;
  const [nodeWidth = 0, ...linkWidths] = measureColumns(diagram).map(widthOf);
  const xOf = (column: number): number =>
    linkWidths.slice(0, column).reduce((sum, width) => sum + width + PADDING, nodeWidth + 3 * PADDING);
  const yOf = (row: number): number => TOP + row * ROW;
  const qdeviceWidth = qdevice === null ? 0 : widthOf(formatLabel(qdevice).length);
  const width = Math.max(xOf(links.length), qdeviceWidth + 2);
  const height = yOf(nodes.length - (qdevice === null ? 1 : 0)) + BOX;
  const buses = links.map(
    (link, column) =>
      `<path class="bus ${link.mark ?? ''}" d="M${xOf(column)} 22V${yOf(nodes.length - 1) + PADDING}"/>${text(link, xOf(column) - 4, 14)}`,
  );
  const rows = nodes.map((node, row) => {
    const y = yOf(row);
    const last = node.addresses.findLastIndex((address) => address !== null);
    const wire = last < 0 ? '' : `<path d="M${nodeWidth} ${y}H${xOf(last)}"/>`;
    const ports = node.addresses.map((address, column) =>
      address === null
        ? ''
        : `<circle class="${address.mark ?? ''}" cx="${xOf(column)}" cy="${y}" r="4.5"/>${text(address, xOf(column) + 9, y - 7)}`,
    );
    return wire + box(node, nodeWidth, y) + ports.join('');
  });
  return [
    `<svg role="img" aria-label="Nodes and links" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">`,
    ...buses,
    ...rows,
    ...(qdevice === null ? [] : [box(qdevice, qdeviceWidth, yOf(nodes.length))]),
    '</svg>',
  ].join('\n');
}
