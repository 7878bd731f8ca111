/**
 * Lays out a cluster as a network diagram, for the app and for exports: one bar for each link, with the nodes above and below the bars.
 * Pure: all lengths are CSS pixels.
 */

export interface Size {
  readonly width: number;
  readonly height: number;
}

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** `x` and `y` are the upper left corner. */
export type Box = Point & Size;

/** The card of a node. `isAbove`: it stands above the bars. */
export type Place = Box & { readonly isAbove: boolean };

export interface NetworkRequest {
  readonly stage: Size;
  readonly nodes: number;
  /** The number of bars. */
  readonly links: number;
  readonly card: Size;
  /** The height of the vote summary above the nodes. */
  readonly summaryHeight: number;
  /** The place after the last node is shown, for the button that adds a node. */
  readonly hasNodeSlot?: boolean;
  /** One more bar follows the others, for the button that adds a link. */
  readonly hasLinkSlot?: boolean;
  /** The grid has a place for one more node, so that its arrival moves no other. */
  readonly hasSparePlace?: boolean;
  /** The layout leaves this height free at the bottom, if the stage has enough. */
  readonly footroom?: number;
  /** The layout may be higher than the stage. */
  readonly mayScroll?: boolean;
}

/** The places that nodes fill in reading order: first those above the bars, and then those below them. */
export interface Grid {
  readonly card: Size;
  /** The number of places above the bars, and below them. */
  readonly columns: number;
  readonly lowerColumns: number;
  /** With two tiers, a side has two rows, and the lines of the outer one pass between the cards of the inner one. */
  readonly tiers: 1 | 2;
  readonly left: number;
  readonly pitch: number;
  /** The lower row is shifted by this distance. Otherwise two lines would meet, and look like a cable between their nodes. */
  readonly shift: number;
  readonly summaryTop: number;
  readonly barsTop: number;
  readonly barHeight: number;
  readonly barGap: number;
  /** The distance between the bars and the nearest cards. */
  readonly stub: number;
}

export interface NetworkLayout {
  readonly grid: Grid;
  readonly places: readonly Place[];
  readonly bars: readonly Box[];
  /** Null also while the grid is full. */
  readonly nodeSlot: Box | null;
  readonly linkSlot: Box | null;
  /** The distance between the lines of one node. It is 0 where they have no room, and share one line. */
  readonly portSpacing: number;
  /** The lower edge, with its margin. */
  readonly bottom: number;
}

const MARGIN = 12;
const MAX_IN_ONE_ROW = 4;
/** The first nodes of a new file stand in one row. */
const MIN_COLUMNS_WITH_SLOT = 3;
const MAX_GAP = 32;
const MIN_SHIFT = 36;
/** A bar has room for its subnet, priority and state. */
const MIN_BAR_WIDTH = 440;
/** The lines of a small card stay close together, so that they are not taken for those of its neighbor. */
const PORT_SPACING = { small: 6, large: 18 };
const MIN_PORT_SPACING = 4;
/** Each distance grows from its first to its second value, as far as the stage has room. */
const SUMMARY_GAP = [8, 32] as const;
const STUB = [14, 44] as const;
const BAR_GAP = [4, 12] as const;

const isChip = ({ height }: Size): boolean => height < 40;
const measureTier = (card: Size): number => card.height + (isChip(card) ? 8 : 14);
/** An alarm hangs below its card. */
const measureMargin = (card: Size): number => (isChip(card) ? 8 : 14);
const countBars = ({ hasLinkSlot, links }: NetworkRequest): number => links + Number(hasLinkSlot === true);
const countPlaces = ({ hasSparePlace, nodes }: NetworkRequest): number => nodes + Number(hasSparePlace === true);

/** Centres an upper row of `wanted` cards. Null if the stage is too narrow. */
function fitColumns(request: NetworkRequest, wanted: number, tiers: 1 | 2) {
  const { card, links, nodes, stage } = request;
  const minGap = tiers === 2 ? 8 + 5 * Math.min(2, Math.max(0, links - 1)) : card.width < 100 ? 4 : 8;
  const minPitch = (card.width + minGap) / tiers;
  const overhang = countPlaces(request) < 2 * wanted ? 0 : Math.min(MIN_SHIFT, minPitch / 2);
  const room = stage.width - 2 * MARGIN - card.width - (wanted - 1) * minPitch - overhang;
  if (room < 0) return null;
  const pitch = minPitch + Math.min((MAX_GAP - minGap) / tiers, room / (wanted + 1));
  const width = card.width + (wanted - 1) * pitch;
  const shift = overhang === 0 ? pitch / 2 : Math.min(pitch / 2, stage.width - 2 * MARGIN - width);
  const left = Math.min((stage.width - width) / 2, stage.width - MARGIN - width - (overhang === 0 ? 0 : shift));
  const further = nodes > wanted || tiers === 2 ? 0 : Math.floor((stage.width - MARGIN - left - width) / pitch);
  const columns = wanted + further;
  const isLowerFull = left + shift + (columns - 1) * pitch + card.width <= stage.width - MARGIN + 1;
  return { columns, lowerColumns: isLowerFull ? columns : columns - 1, left, pitch, shift };
}

function planGrid(request: NetworkRequest, wanted: number, tiers: 1 | 2): Grid | null {
  const { card, footroom = 0, hasNodeSlot, mayScroll, nodes, stage, summaryHeight } = request;
  const horizontal = fitColumns(request, wanted, tiers);
  if (horizontal === null) return null;
  const bars = countBars(request);
  const barHeight = bars > 4 ? 20 : 24;
  const rowHeight = card.height + (tiers - 1) * measureTier(card);
  const countRows = (places: number): number => (places > horizontal.columns ? 2 : 1);
  const rows = countRows(countPlaces(request));
  const measureGaps = (at: 0 | 1): number => SUMMARY_GAP[at] + rows * STUB[at] + Math.max(0, bars - 1) * BAR_GAP[at];
  const free =
    stage.height - measureMargin(card) - summaryHeight - rows * rowHeight - bars * barHeight - measureGaps(0);
  if (free < 0 && mayScroll !== true) return null;

  const unused = Math.max(0, rows - countRows(nodes + Number(hasNodeSlot === true))) * (rowHeight + STUB[0]);
  const spare = Math.max(0, free - Math.max(0, footroom - unused));
  const growth = Math.min(spare, measureGaps(1) - measureGaps(0));
  const grow = ([least, most]: readonly [number, number]): number =>
    Math.floor(least + ((most - least) * growth) / (measureGaps(1) - measureGaps(0)));
  const stub = grow(STUB);
  // A single row leaves room for a second one where it can.
  const rest = spare - growth;
  const lowest = rows === 1 && rest >= rowHeight + stub ? rest - rowHeight - stub : rest;
  const summaryTop = Math.floor(Math.min(lowest, (rest + unused) * 0.42));
  const barsTop = summaryTop + summaryHeight + grow(SUMMARY_GAP) + rowHeight + stub;
  return { ...horizontal, card, tiers, summaryTop, barsTop, barHeight, barGap: grow(BAR_GAP), stub };
}

/** Null if the grid has no place for one of the nodes. */
export function fillGrid(grid: Grid, request: Omit<NetworkRequest, 'card'>): NetworkLayout | null {
  const { barGap, barHeight, barsTop, card, columns, left, lowerColumns, pitch, shift, stub, tiers } = grid;
  const { hasLinkSlot, hasNodeSlot, links, mayScroll, nodes, stage } = request;
  const barsBottom = barsTop + Math.max(0, countBars({ ...request, card }) * (barHeight + barGap) - barGap);
  const placeAt = (index: number): Place => {
    const isAbove = index < columns;
    const onSide = isAbove ? index : index - columns;
    const inFirstRow = Math.ceil((isAbove ? columns : lowerColumns) / tiers);
    const isFirstRow = tiers === 1 || onSide < inFirstRow;
    const column = isFirstRow ? onSide * tiers : 2 * (onSide - inFirstRow) + 1;
    const distance = stub + (tiers === 2 && isFirstRow === isAbove ? measureTier(card) : 0);
    const y = isAbove ? barsTop - distance - card.height : barsBottom + distance;
    return { ...card, x: Math.round(left + column * pitch + (isAbove ? 0 : shift)), y, isAbove };
  };
  const isOnStage = ({ height, y }: Box): boolean =>
    mayScroll === true || y + height + measureMargin(card) <= stage.height;
  const places = Array.from({ length: nodes }, (_, index) => placeAt(index));
  const vacant = columns + lowerColumns - nodes;
  if (vacant < 0 || !places.every(isOnStage) || (mayScroll !== true && barsBottom > stage.height)) return null;
  const nodeSlot = hasNodeSlot === true && vacant > 0 && isOnStage(placeAt(nodes)) ? placeAt(nodes) : null;
  const boxes = [...places, ...(nodeSlot === null ? [] : [nodeSlot])];

  const from = Math.max(MARGIN, Math.round(Math.min(left - 24, (stage.width - MIN_BAR_WIDTH) / 2)));
  const to = Math.min(
    stage.width - MARGIN,
    Math.max(stage.width - from, ...boxes.map(({ width, x }) => x + width + 24)),
  );
  const barAt = (index: number): Box => ({
    x: from,
    y: barsTop + index * (barHeight + barGap),
    width: to - from,
    height: barHeight,
  });
  const between = tiers === 2 ? 2 * pitch - card.width - 8 : Infinity;
  const spacing = Math.min(between, card.width - 16, Math.max(shift / 2, shift - 24)) / Math.max(1, links - 1);
  return {
    grid,
    places,
    bars: Array.from({ length: links }, (_, index) => barAt(index)),
    nodeSlot,
    linkSlot: hasLinkSlot === true ? barAt(links) : null,
    portSpacing:
      spacing < MIN_PORT_SPACING ? 0 : Math.min(PORT_SPACING[isChip(card) ? 'small' : 'large'], Math.floor(spacing)),
    bottom: Math.max(barsBottom, ...boxes.map(({ height, y }) => y + height)) + measureMargin(card),
  };
}

/** The simplest layout that fits; null if there is none. */
export function layOutNetwork(request: NetworkRequest): NetworkLayout | null {
  const { hasNodeSlot, nodes } = request;
  const all = countPlaces(request);
  const shown = hasNodeSlot === true ? Math.max(all, MIN_COLUMNS_WITH_SLOT) : nodes;
  const oneRow = [shown, nodes, all].map((columns) => [columns, 1] as const);
  const twoRows = ([1, 2] as const).map((tiers) => [Math.ceil(all / 2), tiers] as const);
  for (const [columns, tiers] of nodes <= MAX_IN_ONE_ROW ? [...oneRow, ...twoRows] : [...twoRows, ...oneRow]) {
    const grid = planGrid(request, Math.max(1, columns), tiers);
    const layout = grid && fillGrid(grid, request);
    if (layout !== null) return layout;
  }
  return null;
}

/** The vertical line between a card and a bar. It passes behind the bars between them. */
export interface PortLine {
  readonly x: number;
  readonly cardY: number;
  readonly barY: number;
  /** A point that neither a card nor a bar covers, for a sign. */
  readonly signY: number;
}

/** `place` and `bar` are indexes into the layout. */
export function tracePort(layout: NetworkLayout, place: number, bar: number): PortLine | null {
  const { bars, linkSlot, places, portSpacing } = layout;
  const { stub } = layout.grid;
  const card = places[place];
  const own = bars[bar];
  if (card === undefined || own === undefined) return null;
  const x = Math.round(card.x + card.width / 2 + (bar - (bars.length - 1) / 2) * portSpacing);
  if (card.isAbove) return { x, cardY: card.y + card.height, barY: own.y, signY: (bars[0] ?? own).y - stub / 2 };
  const last = linkSlot ?? bars.at(-1) ?? own;
  return { x, cardY: card.y, barY: own.y + own.height, signY: last.y + last.height + stub / 2 };
}
