/** The choices for auto_tie_breaker_node and for the tie_breaker of a QDevice. Pure. */
import type { DraftRing } from './draft-ring.ts';

/** `current` is listed too, even if it names no node. */
export function listTieBreakers({ nodes }: DraftRing, current: string): { value: string; text: string }[] {
  const options = [
    { value: 'lowest', text: 'Lowest node ID' },
    { value: 'highest', text: 'Highest node ID' },
    ...nodes.flatMap(({ index, label, nodeId }) =>
      index === null || nodeId === null ? [] : { value: String(nodeId), text: label },
    ),
  ];
  return options.some(({ value }) => value === current) ? options : [{ value: current, text: current }, ...options];
}
