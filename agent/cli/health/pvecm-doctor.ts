/** `pvecm doctor`: examines all nodes, and prints what is wrong, the worst first. */
import type { Command } from 'commander';
import { listed } from '../../core/conf/named-node.ts';
import { nextStepText } from '../../core/health/advice-text.ts';
import { uncheckedWords, verdictWords, type Checkup } from '../../core/health/full-check/checkup.ts';
import { withEffects, type Finding } from '../../core/health/finding.ts';
import { listAcknowledgements } from '../../core/health/past-events.ts';
import { formatRemedy } from '../../core/health/presenter/remedy-lines.ts';
import { acknowledge } from '../../node/acknowledged.ts';
import { messageOf } from '../../core/result.ts';
import { inLines, visibleLine } from '../../core/visible-text.ts';
import { checkCluster, type CommandCheckup } from './check-cluster.ts';
import { printedFindings } from './printed-findings.ts';
import { answer, EXIT_USAGE, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { complain } from '../terminal.ts';

const EXIT_CODES: Readonly<Record<Checkup['verdict'], number>> = { healthy: 0, warning: 1, error: 1, incomplete: 3 };
const LABELS: Readonly<Record<Finding['severity'], string>> = { error: 'Error', warning: 'Warning', info: 'Note' };

export function addDoctorCommand(program: Command, context: PvecmContext): void {
  program
    .command('doctor')
    .description('run a health check on all nodes and suggest fixes')
    .option('--acknowledge', 'first acknowledge the warnings about past events, such as a fencing')
    .addOption(jsonOption)
    .action(async (options: JsonOption & { acknowledge?: boolean }) => {
      try {
        if (options.acknowledge === true) await acknowledgeEvents(context);
        const checkup = inLines(await checkCluster(context.node, await context.look()));
        answer(options, { ...checkup, findings: printedFindings(checkup.findings) }, checkupText(checkup));
        context.exitCode = EXIT_CODES[checkup.verdict];
      } catch (error) {
        complain(`pvecm: ${messageOf(error)}\n`);
        context.exitCode = EXIT_USAGE;
      }
    });
}

async function acknowledgeEvents(context: PvecmContext): Promise<void> {
  const { node } = context;
  const { findings } = await checkCluster(node, await context.look());
  const all = findings.flatMap(withEffects).filter(({ events = [] }) => events.length > 0);
  if (all.length === 0) return;
  await acknowledge(node.tree, all.flatMap(listAcknowledgements), node.clock.now()).catch((error: unknown) => {
    throw new Error(`cannot store the acknowledgement in /etc/pve: ${messageOf(error)}`);
  });
  // Standard output is the result of the health check, which may be JSON.
  for (const { lead } of all) complain(`Acknowledged: ${visibleLine(lead)}\n`);
}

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
  ...(quote === undefined ? [] : [`  ${quote.tool} on ${quote.node}: ${quote.text}`]),
  ...evidence.map(({ node, text }) => `  ${node}: ${text}`),
  ...effects.map((effect) => `  Effect: ${effect.message}`),
  ...formatRemedy(remedy && { ...remedy, text: nextStepText({ ...found, remedy }) }, 'Fix: ').map(
    (line) => `  ${line}`,
  ),
  ...(fault === undefined ? [] : [`  See "${fault}" in man pvecm.`]),
];

export function checkupText(checkup: CommandCheckup): string {
  const { examined, findings, silent, status } = checkup;
  const gaps = uncheckedWords(checkup);
  const lacking = silent.length === 0 ? '' : ` ${listed(silent.map(({ name }) => name))} did not respond.`;
  return [
    `${verdictWords(checkup)}. Examined ${examined.length} of ${examined.length + silent.length} nodes.${lacking}`,
    // The findings explain every other status.
    ...(status === undefined
      ? []
      : [`Status: ${status.label}.${status.level === 'good' ? ` ${status.headline}` : ''}`]),
    ...findings.flatMap(findingLines),
    ...(gaps.length === 0 ? [] : ['', 'Not checked:', ...gaps.map((line) => `  ${line}`)]),
    '',
  ].join('\n');
}
