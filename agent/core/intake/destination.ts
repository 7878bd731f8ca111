/** Decides where the app shows what it was given. The content decides, and the place of the drop only breaks a tie. Pure. */
import { decodeText } from '../text-encoding.ts';
import { HEAD_BYTES, kindOf } from './packing.ts';
import { describeMarkup } from './plain-text.ts';
import { recognizeText } from './recognize.ts';
import type { SortedFiles } from './sort-files.ts';

export type Destination = 'conf' | 'capture' | 'logs';

/**
 * Whether the editor opens this single file as it is, so that it can be saved in place. `start`: its first MiB. A corosync.conf may be
 * empty or too damaged to be recognized, so the editor also takes an unknown text that was meant for it.
 */
export function isForEditor(name: string, start: Uint8Array, wanted: Destination | undefined): boolean {
  if (!['text', 'binary'].includes(kindOf(start.subarray(0, HEAD_BYTES)))) return false;
  const text = decodeText(start);
  const { hasLogLines, kind } = recognizeText(text);
  if (kind === null) return wanted === 'conf' || /corosync.*\.conf$/i.test(name);
  return kind === 'conf' && describeMarkup(text) === null && (wanted === 'conf' || !hasLogLines);
}

/** The readers that have something to show, the one to show first. `isAdding`: a corosync.conf is meant for an open capture. */
export function listDestinations(
  { captures, confs, excerpts, hasSupportBundle }: SortedFiles,
  hasLogs: boolean,
  wanted: Destination | undefined,
  isAdding = false,
): Destination[] {
  const hasCapture = captures.length + excerpts.length + (isAdding ? confs.length : 0) > 0;
  const found: Destination[] = [...(hasCapture ? ['capture' as const] : []), ...(hasLogs ? ['logs' as const] : [])];
  // Beside logs or status output, a corosync.conf names the nodes.
  if (found.length === 0) return confs.length > 0 ? ['conf'] : [];
  return wanted === 'logs' || (hasSupportBundle && wanted !== 'capture') ? found.reverse() : found;
}
