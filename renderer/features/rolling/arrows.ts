/** The path of an arrow from one card of the diagram to another. Pure: CSS pixels. */
import type { Place, Point } from '../../../agent/core/conf/diagram/network-layout.ts';

const FROM_CARD = 4;
/** An arrow within a row bends toward the links, and bends more the longer it is, so that two arrows keep their labels apart. */
const BEND = { least: 20, perPixel: 0.09, most: 72 };

/** A point on the edge that faces the links, beside the lines in its middle. */
const edgeOf = ({ height, isAbove, width, x, y }: Place, side: number): Point => ({
  x: x + width / 2 + side * width * 0.3,
  y: isAbove ? y + height + FROM_CARD : y - FROM_CARD,
});

/** Returns the path of a quadratic curve, and the place of its label. */
export function arrowBetween(from: Place, to: Place): { path: string; label: Point } {
  const direction = Math.sign(to.x - from.x);
  const start = edgeOf(from, direction || 1);
  const end = edgeOf(to, -direction || 1);
  const depth = Math.min(BEND.most, BEND.least + BEND.perPixel * Math.abs(end.x - start.x));
  const bend = from.isAbove !== to.isAbove ? 0 : from.isAbove ? depth : -depth;
  const control = { x: (start.x + end.x) / 2, y: (start.y + end.y) / 2 + bend };
  return {
    path: `M ${start.x} ${start.y} Q ${control.x} ${control.y} ${end.x} ${end.y}`,
    label: { x: control.x, y: (start.y + 2 * control.y + end.y) / 4 },
  };
}
