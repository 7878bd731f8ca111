/** The answer of may-stop in the whole sentences that the page and `--json` have. */
import { findingText } from '../agent/core/health/finding.ts';
import type { StopAnswer } from '../agent/core/may-stop/may-stop.ts';

export const describeStopAnswer = ({ findings, headline }: StopAnswer): string =>
  `${headline}.\n${findings.map((found) => `  ${findingText(found)}\n`).join('')}`;
