import { withFullStop } from '../typography.ts';

/** Why a change is refused. The editor shows the two parts in different places, and an apply as one text. */
export interface Objection {
  /** One sentence, or one clause, on what is wrong. */
  readonly problem: string;
  /** What to do instead. */
  readonly advice?: string;
}

export const objectionText = ({ advice, problem }: Objection): string =>
  advice === undefined ? problem : `${withFullStop(problem)} ${advice}`;
