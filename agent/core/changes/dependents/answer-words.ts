/** Words the answers of the dependents for a terminal, and for a list of checks. Pure. */
import { listed } from '../../conf/named-node.ts';
import type { Check } from '../../procedure.ts';
import type { DependentAnswer } from './change.ts';

export const warningsIn = (answers: readonly DependentAnswer[]): string[] =>
  answers.filter(({ verdict }) => verdict === 'warns').map(({ detail }) => detail);

const unconcernedIn = (answers: readonly DependentAnswer[]): string =>
  listed(answers.filter(({ verdict }) => verdict === 'unconcerned').map(({ title }) => title));

/** A line for each answer, and one for all that are not concerned. */
export function answerLines(answers: readonly DependentAnswer[] = []): string[] {
  const lines = answers
    .filter(({ verdict }) => verdict !== 'unconcerned')
    .map(({ detail, title, verdict }) => `${verdict === 'warns' ? 'warning: ' : ''}${title}: ${detail}`);
  return unconcernedIn(answers) === '' ? lines : [...lines, `Not affected: ${unconcernedIn(answers)}.`];
}

/** A plan's `warnings` have those of the dependents too, for programs that know no others. Each is printed once. */
export const answersAndWarnings = (
  answers: readonly DependentAnswer[] | undefined,
  warnings: readonly string[],
): string[] => [
  ...answerLines(answers),
  ...warnings.filter((one) => !warningsIn(answers ?? []).includes(one)).map((one) => `warning: ${one}`),
];

const STATES = { follows: 'pass', warns: 'warn', refuses: 'fail' } as const;

/** For a plan that consists of checks. */
export const answerChecks = (answers: readonly DependentAnswer[]): Check[] =>
  answers.flatMap(({ detail, id, title, verdict }) =>
    verdict === 'unconcerned' ? [] : { id: `${id}-${verdict}`, title, state: STATES[verdict], detail },
  );
