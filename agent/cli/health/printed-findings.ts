/** Gives findings the fields and values that programs read from the `--json` of `pvecm status`, `doctor`, `probe` and `may-stop`. */
import { adviceText } from '../../core/health/advice-text.ts';
import { inlineCommands, worstFirst, type Finding } from '../../core/health/finding.ts';
import type { Check } from '../../core/health/checks/answers.ts';
import type { NetworkFinding } from '../../core/health/network/rules.ts';
import type { StopAnswer } from '../../core/may-stop/may-stop.ts';

const withEffects = (found: Finding): Finding[] => [
  found,
  ...(found.effects ?? []).flatMap(withEffects).filter(({ id }) => id !== found.id),
];

/** Programs read the whole advice from `remedy.text`. */
export const printedFinding = (found: Finding): Finding => ({
  ...found,
  remedy: found.remedy && { ...found.remedy, ...inlineCommands(found.remedy), text: adviceText(found) },
  ...(found.effects && { effects: found.effects.map(printedFinding) }),
});

/** Programs look for an id such as `node-absent` in the list itself, also when another finding explains it. */
export const printedFindings = (findings: readonly Finding[]): Finding[] =>
  worstFirst(findings.flatMap(withEffects)).map(printedFinding);

export const printedProblem = ({ cells, hosts, id, link, message, remedy, severity }: NetworkFinding) => ({
  rule: id,
  severity: severity === 'error' ? 'bad' : 'warn',
  link,
  hosts,
  cells,
  sentence: message,
  remedy: adviceText({ remedy }),
});

const WEIGHTS = { error: 'prevents', warning: 'costs', info: 'fact' } as const;

export const printedAnswer = ({ answer, findings, headline }: StopAnswer) => ({
  answer,
  headline,
  findings: findings.map(({ id, message, severity }) => ({ id, weight: WEIGHTS[severity], sentence: message })),
});

export const printedCheck = ({ answer, id, results }: Check) => ({
  id,
  answer,
  results: results.map((result) => ({
    answer: result.answer,
    subjects: result.subjects,
    message: result.message ?? null,
  })),
});
