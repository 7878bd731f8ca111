/** The texts that a draft has had on Topology, where no text editor keeps them. Pure. */

export interface Trail {
  readonly texts: readonly string[];
  /** The index of the present text. */
  readonly at: number;
}

export const NO_TRAIL: Trail = { texts: [], at: 0 };
const MAX_STEPS = 200;

/** Empty if the text has been edited elsewhere since. An undo would then change lines that the user is not looking at. */
export const listEarlier = ({ at, texts }: Trail, present: string): readonly string[] =>
  texts[at] === present ? texts.slice(0, at) : [];

export function record(trail: Trail, before: string, after: string): Trail {
  const texts = [...listEarlier(trail, before), before, after].slice(-MAX_STEPS);
  return before === after ? trail : { texts, at: texts.length - 1 };
}

/** `by` is -1 to undo, and 1 to redo. Null if there is no such step. */
export const travel = ({ at, texts }: Trail, present: string, by: number): Trail | null =>
  texts[at] === present && texts[at + by] !== undefined ? { texts, at: at + by } : null;
