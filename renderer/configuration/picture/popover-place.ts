/** Finds a place for the popover of a part. Pure. */
import type { Box, Point, Size } from '../../../agent/core/conf/diagram/ring-layout.ts';

export interface Surroundings {
  readonly window: Size;
  /** The part that is edited. */
  readonly anchor: Box;
  readonly voteTotal: Box;
  readonly diagram: Box;
}

const MARGIN = 8;
/** The total grows by a line when it shows a state. */
const TOTAL_MARGIN = 14;
const STEP = 8;

/** Distances between two boxes on both axes; negative where they overlap. */
const measureGaps = (a: Box, b: Box): Point => ({
  x: Math.max(a.x, b.x) - Math.min(a.x + a.width, b.x + b.width),
  y: Math.max(a.y, b.y) - Math.min(a.y + a.height, b.y + b.height),
});

function measureOverlap(a: Box, b: Box, margin = 0): number {
  const { x, y } = measureGaps(a, b);
  return Math.max(0, margin - x) * Math.max(0, margin - y);
}

function rate(popover: Box, { anchor, diagram, voteTotal, window }: Surroundings): number {
  const gaps = measureGaps(popover, anchor);
  const offCenter = Math.hypot(
    popover.x + popover.width / 2 - anchor.x - anchor.width / 2,
    popover.y + popover.height / 2 - anchor.y - anchor.height / 2,
  );
  const consequences = { x: diagram.x, y: diagram.y + diagram.height, width: diagram.width, height: window.height };
  return (
    1000 * measureOverlap(popover, voteTotal, TOTAL_MARGIN) +
    measureOverlap(popover, anchor, MARGIN) +
    measureOverlap(popover, consequences) / 50 +
    Math.hypot(Math.max(0, gaps.x), Math.max(0, gaps.y)) +
    offCenter / 4
  );
}

/**
 * The upper left corner of a popover close to its part. The vote total stays visible, and where possible also the part and the
 * consequences below the diagram. A popover at `current` stays there while it covers neither the total nor the edge of the window.
 */
export function placePopover(size: Size, around: Surroundings, current: Point | null = null): Point {
  const maxX = Math.max(MARGIN, around.window.width - size.width - MARGIN);
  const maxY = Math.max(MARGIN, around.window.height - size.height - MARGIN);
  const isInside = current !== null && current.x <= maxX && current.y <= maxY;
  if (isInside && measureOverlap({ ...current, ...size }, around.voteTotal) === 0) return current;
  let best = { x: MARGIN, y: MARGIN, cost: Infinity };
  for (let x = maxX; x >= MARGIN; x -= STEP)
    for (let y = MARGIN; y <= maxY; y += STEP) {
      const cost = rate({ x, y, width: size.width, height: size.height }, around);
      if (cost < best.cost) best = { x, y, cost };
    }
  return { x: best.x, y: best.y };
}
