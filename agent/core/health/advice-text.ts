/** The advice of a finding for a place that has only text and no buttons: a refusal, a stored health check, and `--json`. */
import { USE_REPAIR } from '../conf/repair-advice.ts';
import { lowerFirst } from '../typography.ts';
import { inlineCommands, remedyText, type Finding } from './finding.ts';

type Advised = Pick<Finding, 'fix' | 'remedy'>;

/** The next step. Where Repair is all it takes, the remedy itself has no text. */
export const nextStepText = ({ fix, remedy }: Advised): string =>
  [remedy?.text, fix === 'repair' && USE_REPAIR].filter(Boolean).join(' ');

/** All sentences of the remedy, in the order in which the releases wrote them into its text. */
export function adviceText(found: Advised): string {
  const remedy = found.remedy && inlineCommands(found.remedy);
  const { byHand, doNot } = remedy ?? {};
  return [doNot, nextStepText({ ...found, remedy }), byHand && `By hand: ${lowerFirst(byHand)}`]
    .filter(Boolean)
    .join(' ');
}

/** Also the steps, with their confirmation. */
export function wholeAdvice(found: Advised): string {
  const { byHand: _, commands: __, doNot: ___, ...rest } = found.remedy ?? {};
  return remedyText({ ...rest, text: adviceText(found) });
}
