/** Reads the hold that a repair has put on this node. */
import { join } from 'node:path';
import { HOLD_FILE, readHold, type Hold } from '../core/health/observation/hold.ts';
import { readFileOrNull } from './durable-file.ts';
import type { NodeLayout } from './layout.ts';

export const holdFile = ({ root }: Pick<NodeLayout, 'root'>): string => join(root || '/', HOLD_FILE);

export function findHold(layout: Pick<NodeLayout, 'root'>): Hold | null {
  const text = readFileOrNull(holdFile(layout));
  return text === null ? null : readHold(text.toString());
}
