/** The nodes and links of a change with what differs. As text they are a grid, with a row for each node and a column for each link. */
import { counted } from '../../counted.ts';
import { pairNodes } from '../difference.ts';
import type { ChangeMark } from '../line-changes.ts';
import { linksOf, model, type ConfNode, type CorosyncConf } from '../model.ts';
import type { ConfDocument } from '../syntax.ts';

export interface DiagramLabel {
  /** A changed one reads `old → new`. */
  readonly text: string;
  readonly mark: ChangeMark | null;
}

export interface Diagram {
  readonly links: readonly (DiagramLabel & { readonly link: number })[];
  /** `addresses` follows `links`, and has null where the node is not on that link. */
  readonly nodes: readonly (DiagramLabel & { readonly addresses: readonly (DiagramLabel | null)[] })[];
  readonly qdevice: DiagramLabel | null;
}

function compare(before: string | null, after: string | null): DiagramLabel | null {
  if (after === null) return before === null ? null : { text: before, mark: 'removed' };
  if (before === null) return { text: after, mark: 'added' };
  return before === after ? { text: after, mark: null } : { text: `${before} → ${after}`, mark: 'changed' };
}

const addressOf = (node: ConfNode | null, link: number): string | null =>
  node?.addresses.find((address) => address.link === link)?.address ?? null;

function describeNode(node: ConfNode | null): string | null {
  if (node === null) return null;
  const facts = [
    ...(node.nodeId === null ? [] : [`ID ${node.nodeId}`]),
    ...(node.votes === 1 ? [] : [counted(node.votes, 'vote')]),
  ];
  return `${node.name ?? node.addresses[0]?.address ?? 'Node'}${facts.length === 0 ? '' : ` (${facts.join(', ')})`}`;
}

function describeLink(before: ConfDocument, after: ConfDocument, link: number): DiagramLabel | null {
  const [was, is] = [before, after].map((document) =>
    linksOf(document).includes(link)
      ? String(
          model(document).totem.interfaces.findLast(({ linkNumber }) => linkNumber === link)?.priority ?? 'default',
        )
      : null,
  );
  const priority = compare(was ?? null, is ?? null);
  return (
    priority && { ...priority, text: `Link ${link}${priority.text === 'default' ? '' : `, priority ${priority.text}`}` }
  );
}

const describeQDevice = ({ quorum: { device } }: CorosyncConf): string | null =>
  device === null ? null : `QDevice ${device.host} (${device.algorithm}, ${counted(device.votes, 'vote')})`;

export function buildDiagram(before: ConfDocument, after: ConfDocument): Diagram {
  const links = [...new Set([...linksOf(before), ...linksOf(after)])].sort((a, b) => a - b);
  return {
    links: links.flatMap((link) => {
      const label = describeLink(before, after, link);
      return label === null ? [] : { ...label, link };
    }),
    nodes: pairNodes(before, after).flatMap((pair) => {
      const label = compare(describeNode(pair.before), describeNode(pair.after));
      const addresses = links.map((link) => compare(addressOf(pair.before, link), addressOf(pair.after, link)));
      return label === null ? [] : { ...label, addresses };
    }),
    qdevice: compare(describeQDevice(model(before)), describeQDevice(model(after))),
  };
}

/** Color alone would be lost in print and in plain text. */
export const formatLabel = ({ mark, text }: DiagramLabel): string =>
  mark === 'added' ? `+ ${text}` : mark === 'removed' ? `− ${text}` : text;

/** The length of the longest label in the column of the nodes, and then in that of each link. */
export function measureColumns({ links, nodes }: Diagram): number[] {
  const widest = (labels: readonly (DiagramLabel | null | undefined)[]): number =>
    Math.max(0, ...labels.map((label) => (label ? formatLabel(label).length : 0)));
  return [widest(nodes), ...links.map((link, index) => widest([link, ...nodes.map((node) => node.addresses[index])]))];
}

export function drawAsText(diagram: Diagram): string[] {
  const { links, nodes, qdevice } = diagram;
  const widths = measureColumns(diagram).map((width) => width + 5);
  const row = (cells: readonly string[], filler: string): string =>
    cells
      .map((cell, column) => (column === cells.length - 1 ? cell : cell.padEnd(widths[column] ?? 0, filler)))
      .join('')
      .trimEnd();
  const buses = row(['', ...links.map(() => '│')], ' ');
  const rows = nodes.flatMap((node) => {
    const cells = node.addresses.map((address) => (address === null ? '│' : `● ${formatLabel(address)} `));
    return [buses, row([`${formatLabel(node)} `, ...cells], '─')];
  });
  return [row(['', ...links.map(formatLabel)], ' '), ...rows, ...(qdevice === null ? [] : ['', formatLabel(qdevice)])];
}
