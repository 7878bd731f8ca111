/** Says that this node runs guests: written with the first one. Without it the node has no service for guests. */
import { join } from 'node:path';
import * as z from 'zod/mini';
import { bootId } from './boot-id.ts';
import { readFileOrNull, replaceFile } from './durable-file.ts';
import type { NodeLayout } from './layout.ts';

/** Raised when an older agent would misread the note. */
const FORMAT = 1;

const note = z.object({
  format: z.literal(FORMAT),
  /** The life of the machine in which the first guest came: there is nothing to start at its boot (boot-id.ts). */
  boot: z.string(),
});

/** build/units/ringmaster-guests.service looks for it too. */
const fileIn = ({ home }: Pick<NodeLayout, 'home'>): string => join(home, 'guests.json');

export function readGuestsNote(layout: Pick<NodeLayout, 'home'>): z.infer<typeof note> | null {
  const text = readFileOrNull(fileIn(layout))?.toString('utf8');
  try {
    return text === undefined ? null : note.parse(JSON.parse(text));
  } catch {
    // The guests of a damaged note, or of a newer one, are not forgotten.
    return { format: FORMAT, boot: '' };
  }
}

export function noteGuests(layout: Pick<NodeLayout, 'home' | 'run'>): void {
  if (readGuestsNote(layout) === null)
    replaceFile(fileIn(layout), `${JSON.stringify({ format: FORMAT, boot: bootId(layout) })}\n`);
}
