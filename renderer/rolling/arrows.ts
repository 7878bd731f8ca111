/** The way of an arrow from one card of the ring to another. Pure: CSS pixels. */
import type { Point, Size } from '../../agent/core/conf/diagram/ring-layout.ts';

/** `x` and `y` are its middle. */
export type Card = Point & Size;

/** An arrow keeps this far from the words in the middle of the ring, and from the cards. */
const FROM_MIDDLE = 96;
const FROM_CARD = 8;

/** The point at which the line from the card's middle to `aim` leaves the card. */
function edgeOf({ height, width, x, y }: Card, aim: Point): Point {
  const dx = aim.x - x;
  const dy = aim.y - y;
  const part = Math.min(1, (width / 2 + FROM_CARD) / Math.abs(dx), (height / 2 + FROM_CARD) / Math.abs(dy));
  return { x: x + dx * part, y: y + dy * part };
}

/** Returns the path of a quadratic curve, and the place of its label. */
export function arrowBetween(from: Card, to: Card, centre: Point): { path: string; label: Point } {
  const half = { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 };
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const normal = { x: (from.y - to.y) / length, y: (to.x - from.x) / length };
  const distance = (half.x - centre.x) * normal.x + (half.y - centre.y) * normal.y;
  // The curve reaches half of the way to its control point.
  const bend = 2 * (distance < 0 ? -1 : 1) * Math.max(0, FROM_MIDDLE - Math.abs(distance));
  const control = { x: half.x + normal.x * bend, y: half.y + normal.y * bend };
  const start = edgeOf(from, control);
  const end = edgeOf(to, control);
  return {
    path: `M ${start.x} ${start.y} Q ${control.x} ${control.y} ${end.x} ${end.y}`,
    label: { x: (start.x + 2 * control.x + end.x) / 4, y: (start.y + 2 * control.y + end.y) / 4 },
  };
}
