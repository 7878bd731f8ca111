/** Chooses the most detailed node cards that fit into the diagram. Pure. */
import type { ConfAddress } from '../../agent/core/conf/model.ts';
import { shortNames } from './short-names.ts';
import {
  layOutNetwork,
  type NetworkLayout,
  type NetworkRequest,
} from '../../agent/core/conf/diagram/network-layout.ts';
import { shortenAddresses } from './short-addresses.ts';

export interface CardNode {
  readonly label: string;
  readonly addresses: readonly ConfAddress[];
}

interface Cards {
  /** The addresses on a card: those of all links, that of one link, or none. */
  readonly rows: 'all' | 'one' | 'none';
  /** The number of addresses side by side. */
  readonly columns: number;
  /** The number of lines below the addresses, for the state of a running node. */
  readonly lines: number;
  readonly layout: NetworkLayout;
  /** By node. */
  readonly names: readonly string[];
  /** By link and node; '' where a node has no address. */
  readonly addresses: readonly (readonly string[])[];
}

/** Lengths are in characters. */
const STYLES = [
  { rows: 'all', columns: 1, nameLength: 24, addressLength: 28 },
  { rows: 'all', columns: 1, nameLength: 14, addressLength: 15 },
  { rows: 'all', columns: 1, nameLength: 9, addressLength: 11 },
  { rows: 'all', columns: 2, nameLength: 20, addressLength: 15 },
  { rows: 'one', columns: 1, nameLength: 12, addressLength: 15 },
  { rows: 'one', columns: 1, nameLength: 9, addressLength: 8 },
  { rows: 'none', columns: 1, nameLength: 12, addressLength: 0 },
  { rows: 'none', columns: 1, nameLength: 8, addressLength: 0 },
  { rows: 'none', columns: 1, nameLength: 5, addressLength: 0 },
  { rows: 'none', columns: 1, nameLength: 3, addressLength: 0 },
] as const;

/** The average width of a character in a wide font. */
const NAME_CHARACTER = 8.4;
const SMALL_CHARACTER = 6.8;
const ROW_HEIGHT = 16;
const LINE_HEIGHT = 21;
/** By the number of lines. */
const LINE_WIDTHS = [0, 144, 178, 208];
/** The vote count and a change tag fit side by side on the upper edge. */
const MIN_CARD_WIDTH = 120;

/** A small cluster keeps its addresses when the stage has to scroll anyway. */
const MAX_SCROLLING_CARDS = 4;

/** The address of each node on a link, shortened; '' where a node has none. */
export function listAddresses(nodes: readonly CardNode[], link: number, maxLength: number): string[] {
  const all = nodes.map(({ addresses }) => addresses.find((entry) => entry.link === link)?.address ?? '');
  const present = all.filter((address) => address !== '');
  const short = shortenAddresses(present, maxLength);
  return all.map((address) => short[present.indexOf(address)] ?? '');
}

export function listNames(nodes: readonly CardNode[], maxLength: number): string[] {
  const names = nodes.map(({ label }) => label);
  // eslint-disable-next-line local/no-parsed-sentence -- The label of a card is the name of its node.
  const short = shortNames(names, maxLength);
  return names.map((name) => short.get(name) ?? name);
}

const longest = (texts: readonly string[]): number => Math.max(0, ...texts.map(({ length }) => length));

/**
 * A stage that is too low for any layout scrolls. Null if it is too narrow for the smallest cards. `maxLines`: a card gets as many of
 * these lines as fit, and at least one.
 */
export function chooseCards(
  nodes: readonly CardNode[],
  links: readonly number[],
  room: Omit<NetworkRequest, 'card' | 'links' | 'nodes'>,
  maxLines = 0,
): Cards | null {
  const linkRows = nodes.some(({ addresses }) => addresses.length > 0) ? links.length : 0;
  const withLines = (lines: number, rows: readonly Cards['rows'][]) =>
    STYLES.filter((style) => rows.includes(style.rows)).map((style) => ({ ...style, lines }));
  const styles = [
    ...withLines(maxLines, ['all']),
    ...(maxLines > 2 ? withLines(2, ['all']) : []),
    ...(maxLines > 1 ? withLines(2, ['one']) : []),
    ...withLines(Math.min(1, maxLines), ['all', 'one']).filter(({ rows }) => maxLines > 1 || rows === 'one'),
    ...withLines(0, ['none']),
  ].filter(({ rows }) => room.mayScroll !== true || rows === 'none' || nodes.length <= MAX_SCROLLING_CARDS);
  for (const { rows, columns, lines, nameLength, addressLength } of styles) {
    const names = listNames(nodes, nameLength);
    const isChip = rows === 'none';
    const addresses = isChip ? [] : links.map((link) => listAddresses(nodes, link, addressLength));
    const nameWidth = 38 + longest(names) * NAME_CHARACTER;
    const addressWidth = (rows === 'one' ? 32 : 14) + columns * (28 + longest(addresses.flat()) * SMALL_CHARACTER);
    const card = isChip
      ? { width: Math.ceil(10 + Math.max(2, longest(names)) * SMALL_CHARACTER), height: 24 }
      : {
          width: Math.ceil(Math.max(MIN_CARD_WIDTH, LINE_WIDTHS[lines] ?? 0, nameWidth, addressWidth)),
          height:
            36 +
            lines * LINE_HEIGHT +
            ROW_HEIGHT * (rows === 'all' ? Math.ceil(linkRows / columns) : Math.min(1, linkRows)),
        };
    const layout = layOutNetwork({ ...room, card, nodes: nodes.length, links: links.length });
    if (layout !== null) return { rows, columns, lines, layout, names, addresses };
  }
  return room.mayScroll === true ? null : chooseCards(nodes, links, { ...room, mayScroll: true }, maxLines);
}
