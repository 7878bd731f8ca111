/** Gives findings the fields and values that programs read from `pvecm status --json`, `pvecm probe --json` and `pvecm may-stop --json`. */
import type { Check } from '../../core/health/checks/check.ts';
import type { NetworkFinding } from '../../core/health/network/rules.ts';
import type { StopAnswer } from '../../core/may-stop/may-stop.ts';

export const printedProblem = ({ cells, hosts, id, link, message, remedy, severity }: NetworkFinding) => ({
  rule: id,
  severity: severity === 'error' ? 'bad' : 'warn',
  link,
  hosts,
  cells,
  sentence: message,
  remedy: remedy?.text ?? '',
});

const WEIGHTS = { error: 'prevents', warning: 'costs', info: 'fact' } as const;

export const printedAnswer = (said: StopAnswer) => ({
  ...said,
  findings: said.findings.map(({ id, message, severity }) => ({ id, weight: WEIGHTS[severity], sentence: message })),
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
