/** `pvecm doctor`: examines all nodes, and prints what is wrong, the worst first. */
import type { Command } from 'commander';
import { listed } from '../../core/conf/named-node.ts';
import { nextStepText } from '../../core/health/advice-text.ts';
import { uncheckedWords, verdictWords, type Checkup } from '../../core/health/full-check/checkup.ts';
import { NOT_LASTING, type Finding } from '../../core/health/finding.ts';
import { messageOf } from '../../core/result.ts';
import { inLines } from '../../core/visible-text.ts';
import { checkCluster } from './check-cluster.ts';
import { printedFindings } from './printed-findings.ts';
import { answer, EXIT_USAGE, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { complain } from '../terminal.ts';

const EXIT_CODES: Readonly<Record<Checkup['verdict'], number>> = { healthy: 0, warning: 1, error: 1, incomplete: 3 };
const LABELS: Readonly<Record<Finding['severity'], string>> = { error: 'Error', warning: 'Warning', info: 'Note' };

export function addDoctorCommand(program: Command, context: PvecmContext): void {
  program
    .command('doctor')
    .description('run a health check on all nodes and suggest fixes')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      try {
        const checkup = inLines(await checkCluster(context.node, await context.look()));
        answer(options, { ...checkup, findings: printedFindings(checkup.findings) }, checkupText(checkup));
        context.exitCode = EXIT_CODES[checkup.verdict];
      } catch (error) {
        complain(`pvecm: ${messageOf(error)}\n`);
        context.exitCode = EXIT_USAGE;
      }
    });
}

const labelled = (label: string, text = ''): string[] => (text === '' ? [] : [`  ${label}: ${text}`]);

const findingLines = ({
  effects = [],
  evidence,
  fault,
  message,
  quote,
  remedy,
  severity,
  ...found
}: Finding): string[] => [
  '',
  `${LABELS[severity]}: ${message}`,
  ...(quote === undefined ? [] : labelled(`${quote.tool} on ${quote.node}`, quote.text)),
  ...evidence.map(({ node, text }) => `  ${node}: ${text}`),
  ...effects.map((effect) => `  Effect: ${effect.message}`),
  ...labelled('Caution', remedy?.doNot),
  ...labelled('Fix', remedy === null ? '' : nextStepText({ ...found, remedy })),
  ...labelled('By hand', remedy?.byHand),
  ...(remedy?.command === undefined ? [] : [`  Run: ${remedy.command}`]),
  ...(remedy?.confirmation === undefined ? [] : [`  Confirm this first: ${remedy.confirmation}`]),
  ...(remedy?.steps ?? []).map(({ command, node }) => `  Run on ${node}: ${command}`),
  ...(remedy?.isTemporary ? [`  ${NOT_LASTING}`] : []),
  ...(fault === undefined ? [] : [`  See "${fault}" in man pvecm.`]),
];

export function checkupText(checkup: Checkup): string {
  const { examined, findings, silent } = checkup;
  const gaps = uncheckedWords(checkup);
  const lacking = silent.length === 0 ? '' : ` ${listed(silent.map(({ name }) => name))} did not respond.`;
  return [
    `${verdictWords(checkup)}. Examined ${examined.length} of ${examined.length + silent.length} nodes.${lacking}`,
    ...findings.flatMap(findingLines),
    ...(gaps.length === 0 ? [] : ['', 'Not checked:', ...gaps.map((line) => `  ${line}`)]),
    '',
  ].join('\n');
}
