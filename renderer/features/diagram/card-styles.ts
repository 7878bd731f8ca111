/** Chooses the most detailed node cards that fit into the diagram. Pure. */
import type { ConfAddress } from '../../../agent/core/conf/model.ts';
import { shortNames } from './short-names.ts';
import {
  fillGrid,
  layOutNetwork,
  type NetworkLayout,
  type NetworkRequest,
} from '../../../agent/core/conf/diagram/network-layout.ts';
import { shortenAddresses } from './short-addresses.ts';

export interface CardNode {
  readonly label: string;
  readonly addresses: readonly ConfAddress[];
}

interface CardStyle {
  /** The addresses on a card: those of all links, that of one link, or none. */
  readonly rows: 'all' | 'one' | 'none';
  /** The number of addresses side by side. */
  readonly columns: number;
  /** The number of lines below the addresses, for the state of a running node. */
  readonly lines: number;
  /** Lengths are in characters. */
  readonly nameLength: number;
  readonly addressLength: number;
}

export interface Cards extends CardStyle {
  /** The number of nodes for which the style and the grid were chosen. */
  readonly chosenFor: number;
  readonly layout: NetworkLayout;
  /** By node. */
  readonly names: readonly string[];
  /** By link and node; '' where a node has no address. */
  readonly addresses: readonly (readonly string[])[];
}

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
const IPV4_LENGTH = 15;
const ROW_HEIGHT = 16;
const LINE_HEIGHT = 21;
/** By the number of lines. */
const LINE_WIDTHS = [0, 140, 178, 208];
/** The vote count and a change tag fit side by side on the upper edge. */
const MIN_CARD_WIDTH = 120;

/** A small cluster keeps its addresses, even if the stage then has to scroll. */
const MAX_SCROLLING_CARDS = 5;
/** A grid that has lost more nodes than this looks empty. */
const MAX_VACATED = 2;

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

function measureCard(nodes: readonly CardNode[], links: readonly number[], style: CardStyle) {
  const { rows, columns, lines, nameLength, addressLength } = style;
  const names = listNames(nodes, nameLength);
  if (rows === 'none')
    return {
      names,
      addresses: [],
      card: { width: Math.ceil(10 + Math.max(2, longest(names)) * SMALL_CHARACTER), height: 24 },
    };
  const addresses = links.map((link) => listAddresses(nodes, link, addressLength));
  const linkRows = nodes.some((node) => node.addresses.length > 0) ? links.length : 0;
  const nameWidth = 38 + longest(names) * NAME_CHARACTER;
  // One long name that cannot be shortened is cut off, so that the other nodes keep their addresses.
  const characters = Math.min(longest(addresses.flat()), Math.max(IPV4_LENGTH, addressLength));
  const addressWidth = (rows === 'one' ? 32 : 14) + columns * (28 + characters * SMALL_CHARACTER);
  const card = {
    width: Math.ceil(Math.max(MIN_CARD_WIDTH, LINE_WIDTHS[lines] ?? 0, nameWidth, addressWidth)),
    height:
      36 + lines * LINE_HEIGHT + ROW_HEIGHT * (rows === 'all' ? Math.ceil(linkRows / columns) : Math.min(1, linkRows)),
  };
  return { names, addresses, card };
}

/** `nodes` counts the places, which hosts that are joining need too. */
type Room = Omit<NetworkRequest, 'card'>;

/** Puts the nodes on the cards and places that were chosen earlier. Null if they no longer fit there. */
export function keepCards(kept: Cards, nodes: readonly CardNode[], links: readonly number[], room: Room): Cards | null {
  const { addresses, card, names } = measureCard(nodes, links, kept);
  const { bottom, grid } = kept.layout;
  if (card.width > grid.card.width || card.height !== grid.card.height || room.nodes < kept.chosenFor - MAX_VACATED)
    return null;
  const layout = fillGrid(grid, { ...room, mayScroll: bottom > room.stage.height });
  return layout && { ...kept, layout, names, addresses };
}

/**
 * A stage that is too low for any layout scrolls. Null if it is too narrow for the smallest cards. `maxLines`: a card gets as many of
 * these lines as fit, and at least one. With `former`, smaller cards in their former rows are better than larger ones in other rows.
 */
export function chooseCards(
  nodes: readonly CardNode[],
  links: readonly number[],
  room: Room,
  maxLines = 0,
  former: NetworkLayout | null = null,
): Cards | null {
  const withLines = (lines: number, rows: readonly Cards['rows'][]) =>
    STYLES.filter((style) => rows.includes(style.rows)).map((style) => ({ ...style, lines }));
  const cards = [
    ...withLines(maxLines, ['all']),
    ...(maxLines > 2 ? withLines(2, ['all']) : []),
    ...(maxLines > 1 ? withLines(2, ['one']) : []),
    ...withLines(Math.min(1, maxLines), ['all', 'one']).filter(({ rows }) => maxLines > 1 || rows === 'one'),
  ];
  const chips = withLines(0, ['none']);
  const rounds: readonly (readonly [readonly CardStyle[], mayScroll: boolean, keepsRows?: boolean])[] = [
    [former === null ? [] : cards, false, true],
    [cards, false],
    [room.nodes <= MAX_SCROLLING_CARDS ? withLines(Math.min(1, maxLines), ['one']) : [], true],
    [chips, false],
    [chips, true],
  ];
  // The button that adds a node gives up its place before the cards lose anything.
  const spares = room.hasNodeSlot === true ? [true, false] : [room.hasSparePlace === true];
  for (const [styles, mayScroll, keepsRows] of rounds)
    for (const style of styles) {
      const { addresses, card, names } = measureCard(nodes, links, style);
      for (const hasSparePlace of spares) {
        const layout = layOutNetwork({ ...room, card, hasSparePlace, mayScroll });
        const hasMoved = layout?.places.some(({ isAbove }, index) => isAbove !== former?.places[index]?.isAbove);
        if (layout !== null && !(keepsRows && hasMoved))
          return { ...style, chosenFor: room.nodes, layout, names, addresses };
      }
    }
  return null;
}
