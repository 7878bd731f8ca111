/** Places the nodes on a ring that fills the stage, for the app and for exports. Pure: all lengths are CSS pixels. */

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

interface RingRequest {
  readonly stage: Size;
  readonly nodes: number;
  readonly links: number;
  readonly card: Size;
  /** The smallest distance between two cards. */
  readonly gap: number;
  /** The vote total in the center. */
  readonly total: Size;
  /** The ring may become almost a rectangle, which holds more nodes. */
  readonly maySquare: boolean;
}

interface Shape {
  readonly center: Point;
  readonly radius: Point;
  /** 2 gives an ellipse, and higher values a rounded rectangle. */
  readonly exponent: number;
}

export interface DiagramLayout extends Shape {
  readonly card: Size;
  /** The center of each card. `turn` is its position on the ring, clockwise from 0 at the top to 1. */
  readonly places: readonly (Point & { readonly turn: number })[];
  /** For each link, the horizontal and vertical distance of its line from the card centers. */
  readonly insets: readonly Point[];
  /** The cards would hide the lines, which therefore run inside them. */
  readonly hasLinesInside: boolean;
}

const MARGIN: Point = { x: 14, y: 10 };
const SAMPLES = 240;
const MAX_RADIUS: Point = { x: 420, y: 300 };

const BADGE = 16;

function pointAt({ center, radius, exponent }: Shape, turn: number, inset: Point = { x: 0, y: 0 }): Point {
  const sin = Math.sin(2 * Math.PI * turn);
  const cos = Math.cos(2 * Math.PI * turn);
  const scale = (Math.abs(sin) ** exponent + Math.abs(cos) ** exponent) ** (-1 / exponent);
  return { x: center.x + (radius.x - inset.x) * sin * scale, y: center.y - (radius.y - inset.y) * cos * scale };
}

const overlaps = (a: Point, b: Point, distance: Size): boolean =>
  Math.abs(a.x - b.x) < distance.width && Math.abs(a.y - b.y) < distance.height;

/** Equal distances measured in card sizes: wide cards stand closer together on the left and right than at the top. */
function spreadByCards(shape: Shape, fractions: readonly number[], pitch: Size): number[] {
  const lengths = [0];
  for (let sample = 1; sample <= SAMPLES; sample += 1) {
    const from = pointAt(shape, (sample - 1) / SAMPLES);
    const to = pointAt(shape, sample / SAMPLES);
    const step = Math.max(Math.abs(to.x - from.x) / pitch.width, Math.abs(to.y - from.y) / pitch.height);
    lengths.push((lengths.at(-1) ?? 0) + step);
  }
  return fractions.map((fraction) => {
    const wanted = fraction * (lengths.at(-1) ?? 0);
    const after = lengths.findIndex((length) => length > wanted);
    const [from = 0, to = 1] = lengths.slice(after - 1);
    return (after - 1 + (wanted - from) / (to - from)) / SAMPLES;
  });
}

/** The largest ring on which neither a card at these turns nor a line leaves the stage. */
function fitShape(
  { stage, card, maxAspect }: RingRequest & { readonly maxAspect: number },
  exponent: number,
  turns: readonly number[],
  band: number,
): Shape {
  const units = turns.map((turn) => pointAt({ center: { x: 0, y: 0 }, radius: { x: 1, y: 1 }, exponent }, turn));
  /** Each side ends at `reach * radius + extra` from the center, for the lines and for the outermost card. */
  const limits = (size: number, reachOf: (unit: Point) => number) => [
    { reach: 1, extra: band / 2 },
    { reach: Math.max(0, ...units.map(reachOf)), extra: size / 2 },
  ];
  const sides = limits(card.width, ({ x }) => Math.abs(x));
  const tops = limits(card.height, ({ y }) => -y);
  const bottoms = limits(card.height, ({ y }) => y);
  const width = Math.min(...sides.map(({ reach, extra }) => (stage.width / 2 - MARGIN.x - extra) / reach));
  const height = Math.min(
    ...tops.flatMap((top) =>
      bottoms.map((bottom) => (stage.height - 2 * MARGIN.y - top.extra - bottom.extra) / (top.reach + bottom.reach)),
    ),
  );
  const radius = {
    x: Math.min(MAX_RADIUS.x, width, height * maxAspect),
    y: Math.min(MAX_RADIUS.y, height, exponent > 2 ? Infinity : width * 1.1),
  };
  const extent = (side: typeof tops): number => Math.max(...side.map(({ reach, extra }) => reach * radius.y + extra));
  return { center: { x: stage.width / 2, y: (stage.height + extent(tops) - extent(bottoms)) / 2 }, radius, exponent };
}

function tryLayout(
  request: RingRequest & { readonly maxAspect: number },
  exponent: number,
  phase: number,
  isEven: boolean,
): DiagramLayout | null {
  const { card, gap, links, nodes, total } = request;
  const pitch = { width: card.width + gap, height: card.height + gap };
  const spacing = links <= 4 ? 7 : request.stage.height < 320 ? 3 : 5;
  const band = Math.max(0, links - 1) * spacing;
  const fractions = Array.from({ length: nodes }, (_, index) => ((index + phase + nodes) / nodes) % 1);
  const rough = fitShape(request, exponent, fractions, band);
  if (!(rough.radius.x > 0 && rough.radius.y > 0)) return null;
  const turns = isEven ? fractions : spreadByCards(rough, fractions, pitch);
  const shape = fitShape(request, exponent, turns, band);
  const places = turns.map((turn) => ({ ...pointAt(shape, turn), turn }));
  const collides = (distance: Size): boolean =>
    places.some((place, index) => places.slice(index + 1).some((other) => overlaps(place, other, distance)));
  const toTotal = { width: (card.width + total.width) / 2, height: (card.height + total.height) / 2 };
  if (collides(pitch) || places.some((place) => overlaps(place, shape.center, toTotal))) return null;

  const hasLinesInside = request.maySquare && collides({ width: card.width + 22, height: card.height + 22 });
  const first = hasLinesInside ? { x: card.width / 2 + 12, y: card.height / 2 + 9 } : { x: -band / 2, y: -band / 2 };
  const free = { x: shape.radius.x - first.x - band, y: shape.radius.y - first.y - band };
  if (2 * free.x < total.width || 2 * free.y < total.height) return null;
  const insets = Array.from({ length: links }, (_, index) => ({
    x: first.x + index * spacing,
    y: first.y + index * spacing,
  }));
  return { ...shape, card, places, insets, hasLinesInside };
}

/** The roundest layout in which nothing overlaps; null if there is none. */
export function layOutRing(request: RingRequest): DiagramLayout | null {
  // Two nodes stand side by side. More nodes begin at the top, or on both sides of it.
  const phases = request.nodes === 2 ? [-0.5, 0] : [0, -0.5];
  for (const exponent of request.maySquare ? [2, 2.5, 3.2, 4.5, 7, 14] : [2, 2.5, 3.2])
    for (const phase of phases)
      for (const isEven of request.nodes <= 6 ? [true, false] : [false]) {
        const tryAspect = (maxAspect: number) => tryLayout({ ...request, maxAspect }, exponent, phase, isEven);
        const layout = (request.nodes <= 4 ? tryAspect(1.6) : null) ?? tryAspect(exponent === 2 ? 2.4 : Infinity);
        if (layout !== null) return layout;
      }
  return null;
}

/** The line of the link at `index` between two turns, clockwise. */
export function traceLink(layout: DiagramLayout, index: number, from: number, to: number): Point[] {
  const sweep = to > from ? to - from : to - from + 1;
  const steps = Math.ceil((sweep * SAMPLES) / 1.5);
  return Array.from({ length: steps + 1 }, (_, step) =>
    pointAt(layout, from + (sweep * step) / steps, layout.insets[index]),
  );
}

/** A line from each card across all links. Empty where the links run through the cards. */
export const traceStubs = (layout: DiagramLayout): Point[][] =>
  layout.hasLinesInside ? layout.places.map((place) => [place, pointAt(layout, place.turn, layout.insets.at(-1))]) : [];

/** A point on each link's line for its number, clear of the cards and the other numbers; null if there is none. */
export function placeLinkNumbers(layout: DiagramLayout): (Point | null)[] {
  const toCard = { width: (layout.card.width + BADGE) / 2 + 4, height: (layout.card.height + BADGE) / 2 + 2 };
  const clearance = layout.hasLinesInside ? toCard : { width: toCard.width + 4, height: toCard.height + 10 };
  const taken: Point[] = [];
  let start = layout.hasLinesInside ? 0 : (layout.places[0]?.turn ?? 0);
  return layout.insets.map((inset) => {
    for (let sample = 0; sample < 2 * SAMPLES; sample += 1) {
      const turn = start + sample / (2 * SAMPLES);
      const point = pointAt(layout, turn, inset);
      if (layout.places.some((place) => overlaps(point, place, clearance))) continue;
      if (taken.some((other) => overlaps(point, other, { width: BADGE + 2, height: BADGE + 2 }))) continue;
      taken.push(point);
      start = turn;
      return point;
    }
    return null;
  });
}

/** A line between two nodes that are no neighbors. It takes the shorter way, inside the cards between them. */
export function traceChord(layout: DiagramLayout, index: number, from: number, to: number): Point[] {
  const { card, hasLinesInside, insets, radius } = layout;
  const clockwise = (to - from + 1) % 1;
  const sweep = clockwise <= 0.5 ? clockwise : clockwise - 1;
  const own = insets[index] ?? { x: 0, y: 0 };
  const band = (insets.at(-1)?.x ?? 0) - (insets[0]?.x ?? 0);
  const clearance = hasLinesInside ? { x: 0, y: 0 } : { x: card.width / 2, y: card.height / 2 };
  const depthOn = (axis: keyof Point): number =>
    Math.min(0.62 * radius[axis], clearance[axis] + band + 14 + 110 * Math.abs(sweep));
  const start = pointAt(layout, from, own);
  const end = pointAt(layout, to, own);
  const middle = pointAt(layout, from + sweep / 2, { x: own.x + depthOn('x'), y: own.y + depthOn('y') });
  const steps = 48;
  // This is the parabola through the three points.
  return Array.from({ length: steps + 1 }, (_, step) => {
    const t = step / steps;
    const blend = (axis: keyof Point): number =>
      (1 - t) * (1 - 2 * t) * start[axis] + 4 * t * (1 - t) * middle[axis] + t * (2 * t - 1) * end[axis];
    return { x: blend('x'), y: blend('y') };
  });
}

/** The point at this fraction of the part of a line that no card covers. */
export function findVisiblePoint(
  { card, places }: DiagramLayout,
  line: readonly Point[],
  fraction = 0.5,
): Point | undefined {
  const covered = { width: card.width / 2 + 4, height: card.height / 2 + 4 };
  const visible = line.filter((point) => !places.some((place) => overlaps(point, place, covered)));
  const points = visible.length > 0 ? visible : line;
  return points[Math.floor(points.length * fraction)];
}

/** An SVG path through the points. */
export const pathOf = (points: readonly Point[]): string =>
  `M ${points.map(({ x, y }) => `${x.toFixed(1)} ${y.toFixed(1)}`).join(' L ')}`;
