/** Formats the problems of a cluster as plain text, for a terminal or the support bundle. Pure. */
import { USE_REPAIR } from '../../conf/repair-advice.ts';
import { visibleLine } from '../../visible-text.ts';
import { sourceOf, type Finding, type Remedy } from '../finding.ts';
import { listCheckRows } from './check-rows.ts';
import { distinct } from './names.ts';
import { listProblems, type Problem } from './problems.ts';
import { formatInstruction, listInstructions, type Instruction } from './remedy-lines.ts';
import type { AssessedCluster } from './shown.ts';

/** A terminal has no button for Repair. The command for details is left out where the remedy has others. */
function toPrintedRemedy({ fix, remedy }: Finding): Remedy {
  const { command, ...rest } = remedy ?? { text: '' };
  const hasCommands = (rest.steps ?? rest.commands) !== undefined;
  const needsRepair = fix === 'repair' && rest.text === '' && rest.byHand === undefined;
  return { ...rest, ...(needsRepair && { text: USE_REPAIR }), ...(!hasCommands && command && { command }) };
}

/** Problems with the same sentences share them, even if their steps differ. */
function identifyAdvice({ finding, key }: Problem): string {
  const { steps: _, action: __, ...sentences } = toPrintedRemedy(finding);
  return sentences.text === '' && sentences.byHand === undefined ? key : JSON.stringify(sentences);
}

const AS_ABOVE = 'As above.';

/** The steps and their confirmation always stay. */
function withoutRepeats(remedy: Remedy, isNew: (text: string) => boolean): Remedy {
  const { byHand, commands = [], doNot, text, ...rest } = remedy;
  const isTold = (sentences: string, own: readonly string[]): boolean => !isNew([sentences, ...own].join('\n'));
  const isTextTold = text !== '' && isTold(text, byHand === undefined ? commands : []);
  const isProcedureTold = byHand === undefined ? isTextTold : isTold(byHand, commands);
  return {
    ...rest,
    ...(doNot !== undefined && isNew(doNot) && { doNot }),
    text: isTextTold ? AS_ABOVE : text,
    ...(byHand !== undefined && { byHand: isProcedureTold ? AS_ABOVE : byHand }),
    ...(!isProcedureTold && { commands }),
  };
}

const formatCause = ({ cause, isFailure, quotes }: Problem): string[] => [
  `${isFailure ? 'Cause' : 'Warning'}: ${cause}`,
  ...quotes.map((quote) => `${sourceOf(quote)}: ${quote.text}`),
];

/**
 * Returns the lines of the errors and warnings, the most harmful first. Problems with the same advice share a block, and no block repeats
 * an effect or a piece of advice. `adviseMore` adds the instructions that only the caller knows.
 */
export function formatProblems(
  cluster: AssessedCluster,
  adviseMore: (findings: readonly Finding[]) => Instruction[] = () => [],
): string[][] {
  const told = new Set<string>();
  const isNew = (text: string): boolean => !told.has(text) && told.add(text).has(text);
  const problems = listProblems(cluster).filter(({ tone }) => tone !== 'quiet');
  return [...Map.groupBy(problems, identifyAdvice).values()].map((same) => {
    const remedies = same.map(({ finding }) => toPrintedRemedy(finding));
    const fixes = new Map(remedies.map(({ steps = [] }) => [JSON.stringify(steps), steps]));
    const remedy = withoutRepeats({ text: '', ...remedies[0], steps: [...fixes.values()].flat() }, isNew);
    const instructions = listInstructions(remedy, 'Action: ');
    const effects = same.flatMap((problem) => problem.effects).filter(isNew);
    return [
      ...distinct(same.flatMap(formatCause)),
      ...(effects.length === 0 ? [] : [`Effect: ${effects.join(' ')}`]),
      ...[...instructions, ...adviseMore(same.flatMap(({ findings }) => findings))].flatMap(formatInstruction),
    ].map(visibleLine);
  });
}

/** Returns one line for each of the six checks. No check has passed while the reading is incomplete. */
export const formatChecks = (cluster: AssessedCluster, isComplete = true): string[] =>
  listCheckRows(cluster, listProblems(cluster), null).map(({ state, status, title }) => {
    const passed = isComplete ? 'Passed' : 'Unknown (no fault so far)';
    return `${title}: ${state === 'passed' ? passed : status}`;
  });
