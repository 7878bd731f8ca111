/** The layout of the ring. Pure: sizes in CSS pixels, angles in degrees, clockwise from the top. */
import type { QuorumStatus } from '../../electron/host/api.ts';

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

/** How much a node's card shows. */
export type Density = 'full' | 'compact' | 'mark';

export interface RingPosition extends Point {
  readonly angle: number;
}

export interface RingLayout {
  readonly box: Box;
  readonly centre: Point;
  /** Half the width and height of the ellipse on which the nodes are. */
  readonly radius: Point;
  readonly density: Density;
  readonly places: readonly RingPosition[];
  /** The middle of the text about the ring. */
  readonly text: Point;
  /** More marks than a ring has room for are in rows, without a line. */
  readonly isGrid: boolean;
}

export const CARD: Readonly<Record<Density, Size>> = {
  full: { width: 200, height: 106 },
  compact: { width: 144, height: 52 },
  mark: { width: 46, height: 26 },
};

const MAX_RADIUS: Point = { x: 360, y: 300 };
const MARGIN = 20;
/** Distances of a single card and of the text from the centre between them. */
const ABOVE_TEXT = 56;
const BELOW_CARD: Readonly<Record<Density, number>> = { full: 60, compact: 28, mark: 16 };
/** Room for the line itself at the edge of its box. */
const LINE = 8;
/** Distance between the lines of two links. */
export const BETWEEN_LINES = 7;
/** Smallest distance between two cards. */
const BETWEEN = 10;
/** Half the size of the text in the centre. */
const MIDDLE: Size = { width: 92, height: 52 };

const boxOf = (stage: Size): Box => ({ x: 0, y: 0, ...stage });

/** Places `count` nodes evenly, the first at the top, with the largest cards that do not overlap. */
export function layOut(count: number, stage: Size | Box, cards: readonly Density[] = ['full', 'compact']): RingLayout {
  const box = 'x' in stage ? stage : boxOf(stage);
  for (const density of cards) {
    const layout = withDensity(count, box, density);
    if (fits(layout)) return layout;
  }
  const ring = withDensity(count, box, 'mark');
  return hasRoomInRows(ring) ? inRows(ring) : inGrid(ring);
}

function withDensity(count: number, box: Box, density: Density): RingLayout {
  const card = CARD[density];
  const centre = { x: box.x + box.width / 2, y: box.y + box.height / 2 };
  const angles = Array.from({ length: count }, (_, index) => (index * 360) / count);
  const turns = angles.map((angle) => (angle * Math.PI) / 180);
  /** The largest radius at which neither a card nor the line leaves the box. */
  const most = (room: number, half: number, parts: readonly number[]): number =>
    Math.min((room - half) / Math.max(0.2, ...parts.map(Math.abs)), room - LINE);
  const x = most(box.width / 2 - MARGIN, card.width / 2, turns.map(Math.sin));
  const y = most(box.height / 2 - MARGIN, card.height / 2, turns.map(Math.cos));
  // A single card is just above the text in the centre.
  const radius =
    count === 1
      ? { x: ABOVE_TEXT, y: ABOVE_TEXT }
      : {
          x: Math.max(60, Math.min(MAX_RADIUS.x, x, y * 1.5)),
          y: Math.max(60, Math.min(MAX_RADIUS.y, y, x * 1.5)),
        };
  const text = count === 1 ? { x: centre.x, y: centre.y + BELOW_CARD[density] } : centre;
  const bare = { box, centre, radius, density, text, isGrid: false };
  return { ...bare, places: angles.map((angle) => place(bare, angle)) };
}

/** Distance between two rows of marks. */
const ROW = 36;

const ROW_COUNTS = [1, 2, 3, 4];

/** The fewest rows in which the marks have room beside each other; null when four are too few. The innermost row is the shortest. */
function rowsNeeded({ places, radius }: RingLayout): number | null {
  const roomIn = (rows: number): number => 2 * Math.PI * (Math.min(radius.x, radius.y) - (rows - 1) * ROW) * rows;
  return ROW_COUNTS.find((rows) => roomIn(rows) >= places.length * (CARD.mark.width + 2)) ?? null;
}

const rowsOf = (layout: RingLayout): number => rowsNeeded(layout) ?? 1;

function hasRoomInRows(layout: RingLayout): boolean {
  const rows = rowsNeeded(layout);
  const { x, y } = layout.radius;
  return layout.places.length <= 1 || (rows !== null && Math.min(x, y) - rows * ROW > MIDDLE.width);
}

/** Half the height of the text above the marks, and its distance to them. */
const HALF_TEXT = 45;
const HEADING = 64;

function inGrid(layout: RingLayout): RingLayout {
  const { centre, box, places } = layout;
  const column = CARD.mark.width + 8;
  const most = Math.max(1, Math.floor((box.width - 2 * MARGIN) / column));
  const columns = Math.min(most, Math.ceil(Math.sqrt(places.length * 1.6)));
  const rows = Math.ceil(places.length / columns);
  const row = Math.min(ROW, (box.height - 2 * MARGIN - HALF_TEXT - HEADING) / rows);
  const top = centre.y + (HALF_TEXT + HEADING - rows * row) / 2;
  return {
    ...layout,
    isGrid: true,
    text: { x: centre.x, y: top - HEADING },
    places: places.map(({ angle }, index) => ({
      angle,
      x: centre.x + ((index % columns) - (columns - 1) / 2) * column,
      y: top + (Math.floor(index / columns) + 0.5) * row,
    })),
  };
}

/** Marks that have no room beside each other are in several rows, each inside of the one before. */
function inRows(layout: RingLayout): RingLayout {
  const rows = rowsOf(layout);
  return { ...layout, places: layout.places.map(({ angle }, index) => place(layout, angle, (index % rows) * ROW)) };
}

const place = (ring: Omit<RingLayout, 'places'>, angle: number, inwards = 0): RingPosition => ({
  angle,
  ...pointAt(ring, angle, inwards),
});

function pointAt({ centre, radius }: Pick<RingLayout, 'centre' | 'radius'>, angle: number, inwards = 0): Point {
  const turn = (angle * Math.PI) / 180;
  return {
    x: centre.x + (radius.x - inwards) * Math.sin(turn),
    y: centre.y - (radius.y - inwards) * Math.cos(turn),
  };
}

function fits({ box, places, centre, density }: RingLayout): boolean {
  const { width, height } = CARD[density];
  const apart = places.every((one, index) =>
    places
      .slice(index + 1)
      .every((other) => Math.abs(one.x - other.x) >= width + BETWEEN || Math.abs(one.y - other.y) >= height + BETWEEN),
  );
  if (places.length === 1) return density !== 'full' || box.height >= 2 * ABOVE_TEXT + height + BETWEEN;
  const roomy = places.every(
    ({ x, y }) =>
      Math.abs(x - centre.x) - width / 2 >= MIDDLE.width || Math.abs(y - centre.y) - height / 2 >= MIDDLE.height,
  );
  return apart && roomy;
}

/** Room for the words between two parts of a divided cluster. */
export const STRAIT = 116;

/** Room for the legend below the parts. */
const FOOT = 24;

/** A box for each part of a divided cluster: the first at the left, the others below each other at the right. */
export function divide(counts: readonly number[], stage: Size): Box[] {
  const [first = 0, ...others] = counts;
  if (others.length === 0) return [boxOf(stage)];
  const share = Math.min(0.64, Math.max(0.5, first / (first + Math.max(...others))));
  const room = stage.width - STRAIT - 2 * MARGIN;
  const left = room * share;
  const whole = stage.height - 2 * MARGIN - FOOT;
  const height = Math.min(whole, left * 1.3);
  const top = MARGIN + (whole - height) / 2;
  const each = (height - MARGIN * (others.length - 1)) / others.length;
  return [
    { x: MARGIN, y: top, width: left, height },
    ...others.map((_, index) => ({
      x: MARGIN + left + STRAIT,
      y: top + index * (each + MARGIN),
      width: room - left,
      height: each,
    })),
  ];
}

/** The way of the token from one node of the ring to the next. */
export interface Hop {
  /** Indexes of places. */
  readonly from: number;
  readonly to: number;
  /** The line, so many pixels inside of the middle one. */
  line(inwards: number): readonly Point[];
}

/** Degrees between two points of a line. */
const STEP = 3;
/** Distance of the ring from the card of a node that it leaves out. */
const CLEARANCE = 14;

/** The ring through the places that are `live`. It passes the others on their inner side. */
export function hops(layout: RingLayout, live: readonly boolean[]): Hop[] {
  const { places } = layout;
  const living = places.flatMap((_, index) => (live[index] === true ? [index] : []));
  if (living.length < 2 || layout.isGrid) return [];
  const depths = depthsAround(
    layout,
    places.filter((_, index) => live[index] !== true),
  );
  const inwardsAt = (angle: number): number => {
    const position = (((angle % 360) + 360) % 360) / STEP;
    const before = Math.floor(position);
    const part = position - before;
    const a = depths[before % depths.length] ?? 0;
    const b = depths[(before + 1) % depths.length] ?? 0;
    return a + (b - a) * part;
  };
  return living.map((from, index) => {
    const to = living[(index + 1) % living.length] ?? from;
    const start = places[from]?.angle ?? 0;
    const sweep = ((places[to]?.angle ?? 0) - start + 360) % 360 || 360;
    const steps = Math.ceil(sweep / STEP);
    const angles = Array.from({ length: steps + 1 }, (_, step) => start + (sweep * step) / steps);
    return {
      from,
      to,
      line: (inwards) => angles.map((angle) => pointAt(layout, angle, inwardsAt(angle) + inwards)),
    };
  });
}

/** How far inside of the ellipse the ring runs, every few degrees, to pass these places smoothly. */
function depthsAround(layout: RingLayout, avoided: readonly RingPosition[]): readonly number[] {
  const { radius, density } = layout;
  const { width, height } = CARD[density];
  const length = 360 / STEP;
  // Among many marks the ring runs inside of all of them.
  if (density === 'mark') return Array.from({ length }, () => rowsOf(layout) * ROW - ROW / 2 + BETWEEN);
  if (avoided.length === 0) return Array.from({ length }, () => 0);
  const deepest = 0.6 * Math.min(radius.x, radius.y);
  const needed = Array.from({ length }, (_, index) => {
    let depth = 0;
    for (let tried = 0; tried <= deepest; tried += 4) {
      const { x, y } = pointAt(layout, index * STEP, tried);
      const isInside = avoided.some(
        (one) =>
          Math.abs(x - one.x) < width / 2 + CLEARANCE + BETWEEN_LINES &&
          Math.abs(y - one.y) < height / 2 + CLEARANCE + BETWEEN_LINES,
      );
      if (isInside) depth = tried + 4;
    }
    return depth;
  });
  // Even, and wider where there is more room between the nodes.
  const smooth = Math.max(4, 2 * Math.round(length / layout.places.length / 6));
  const around = (values: readonly number[], index: number, reach: number): number[] =>
    Array.from({ length: 2 * reach + 1 }, (_, step) => values[(index + step - reach + length) % length] ?? 0);
  // The widest need within the reach of the average, so that the average is never too little.
  const wide = needed.map((_, index) => Math.max(...around(needed, index, smooth)));
  const average = (values: readonly number[]): number[] =>
    values.map((_, index) => around(values, index, smooth / 2).reduce((sum, one) => sum + one, 0) / (smooth + 1));
  return average(average(wide));
}

/** The part of the ellipse around one place, halfway to its neighbours. */
export function around(layout: RingLayout, index: number): readonly Point[] {
  const half = 180 / layout.places.length;
  const angle = layout.places[index]?.angle ?? 0;
  const steps = Math.ceil((2 * half) / STEP);
  return Array.from({ length: steps + 1 }, (_, step) => pointAt(layout, angle - half + (2 * half * step) / steps));
}

const words = ({ x, y }: Point): string => `${x.toFixed(1)} ${y.toFixed(1)}`;

/** An SVG path through the points. */
export const pathOf = (points: readonly Point[]): string => `M ${points.map(words).join(' L ')}`;

/** Relative radius of the bend of a chord, which keeps it away from the text in the centre. */
const OUTWARDS = 0.8;

/** The size of the words on a chord: "links 0 and 1 down". */
const CHORD_LABEL: Size = { width: 116, height: 18 };
/** The places along a chord that its words try, from 0 to 1. */
const LABEL_PLACES = [0.5, 0.42, 0.58, 0.34, 0.66, 0.26, 0.74, 0.18, 0.82];

/**
 * An SVG path inside the ring between two places, and a point on it for its words. That is null when they would cover the text in
 * the centre, a card, or the words at `taken`.
 */
export function chord(
  layout: RingLayout,
  a: RingPosition,
  b: RingPosition,
  taken: readonly Point[],
): { path: string; label: Point | null } {
  const sweep = (b.angle - a.angle + 360) % 360;
  const between = sweep <= 180 ? a.angle + sweep / 2 : a.angle + sweep / 2 + 180;
  const bend = pointAt(layout, between, (1 - OUTWARDS) * Math.min(layout.radius.x, layout.radius.y));
  const along = (t: number): Point => ({
    x: (1 - t) ** 2 * a.x + 2 * t * (1 - t) * bend.x + t ** 2 * b.x,
    y: (1 - t) ** 2 * a.y + 2 * t * (1 - t) * bend.y + t ** 2 * b.y,
  });
  const obstacles = [
    { ...layout.text, width: 2 * MIDDLE.width, height: 2 * MIDDLE.height },
    ...layout.places.map(({ x, y }) => ({ x, y, ...CARD[layout.density] })),
    ...taken.map((point) => ({ ...point, ...CHORD_LABEL })),
  ];
  const isFree = ({ x, y }: Point): boolean =>
    obstacles.every(
      (one) =>
        2 * Math.abs(x - one.x) >= one.width + CHORD_LABEL.width ||
        2 * Math.abs(y - one.y) >= one.height + CHORD_LABEL.height,
    );
  return { path: `M ${words(a)} Q ${words(bend)} ${words(b)}`, label: LABEL_PLACES.map(along).find(isFree) ?? null };
}

/** The token's positions over time, each with a part of the whole round. It is slow at the nodes. */
export function round(ring: readonly Hop[]): { readonly at: Point; readonly offset: number }[] {
  return ring.flatMap((hop, index) => {
    const line = hop.line(0);
    const lengths = line.map((point, step) => {
      const before = line[step - 1] ?? point;
      return Math.hypot(point.x - before.x, point.y - before.y);
    });
    const whole = lengths.reduce((sum, length) => sum + length, 0);
    let gone = 0;
    return line.map((at, step) => {
      gone += lengths[step] ?? 0;
      // The inverse of the smooth step 3t² - 2t³.
      const time = 0.5 - Math.sin(Math.asin(1 - 2 * Math.min(1, gone / whole)) / 3);
      return { at, offset: Math.min(1, (index + time) / ring.length) };
    });
  });
}

export interface VoteBar {
  readonly present: boolean;
  /** The vote that reaches the quorum. */
  readonly enough: boolean;
}

/** With more votes than this only the text is shown. */
const MAX_BARS = 12;

/** Present votes first, then missing ones. */
export function voteBars({
  totalVotes,
  expectedVotes,
  quorum,
}: Pick<QuorumStatus, 'totalVotes' | 'expectedVotes' | 'quorum'>): VoteBar[] {
  const length = Math.max(expectedVotes, totalVotes);
  if (length > MAX_BARS || quorum === 0) return [];
  return Array.from({ length }, (_, index) => ({ present: index < totalVotes, enough: index === quorum - 1 }));
}
