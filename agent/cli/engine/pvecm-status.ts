/** `pvecm status`: the quorum, the members, and the verdict as this node sees it. */
import type { Command } from 'commander';
import { allFindings } from '../../core/health/checks/run-checks.ts';
import type { Verdict } from '../../core/health/verdict.ts';
import type { ArmedWatchdog } from '../../core/health/cluster/facts.ts';
import type { LastCheckup } from '../../inspect/full-check/last-checkup.ts';
import { armedWatchdog } from '../../pacemaker/fencing/own-sbd.ts';
import { rejectedConf } from '../../rpc/report.ts';
import { ownFacts, ownVerdict } from '../health/own-facts.ts';
import { adviseOnReturn } from '../../core/health/faults/return-advice.ts';
import { wholeAdvice } from '../../core/health/advice-text.ts';
import { visibleLine } from '../../core/visible-text.ts';
import { formatSetAside } from '../file-system/pvecm-set-aside.ts';
import { printedCheck, printedFinding } from '../health/printed-findings.ts';
import { answer, downError, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import {
  formatAbsent,
  formatDate,
  formatDetours,
  formatRejectedConf,
  formatReadOnly,
  formatRefusal,
  formatStatus,
  formatWaiting,
  formatWaysOut,
  formatHealthProblem,
  formatUnused,
  heading,
} from '../pvecm-output.ts';

export function addStatusCommand(program: Command, context: PvecmContext): void {
  const { node } = context;
  program
    .command('status')
    .description('show quorum, votes and membership')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      const seen = await context.look();
      const { guestsWaiting, status, tree, trouble, unusedDatabase } = seen;
      const rejected = rejectedConf(node);
      const facts = ownFacts(node, seen);
      const findings = allFindings(facts).map(printedFinding);
      const { contest } = facts.cluster;
      const assessed = await ownVerdict(node, seen);
      const { checkup, health: verdict, refusing } = assessed;
      const watchdog = status.quorum.totalVotes < status.quorum.quorum ? await armedWatchdog() : null;
      const { headline, label, level, survives } = verdict;
      const checks = verdict.checks.map(printedCheck);
      const examined = checkup && { ...checkup, findings: checkup.findings.map(printedFinding) };
      const judged = { verdict: { level, label, headline, survives }, checks, checkup: examined, watchdog };
      const found = { ...status, rejectedConf: rejected, trouble, findings, unusedDatabase, guestsWaiting, ...judged };
      if (status.state.kind === 'down') {
        if (options.json === true) answer(options, found, '');
        throw downError(seen);
      }
      const text = [
        formatStatus(status, new Date()),
        formatAbsent(status),
        formatDetours(status),
        formatHealthProblem(trouble),
        formatWaiting(guestsWaiting),
        formatReadOnly(tree, trouble),
        formatUnused(unusedDatabase),
        formatRefusal(tree?.confRefused),
        formatRejectedConf(rejected, node.hostname),
        formatWaysOut(seen.waysOut),
        formatVerdict(verdict, checkup, watchdog),
        contest === undefined ? '' : `${visibleLine(adviseOnReturn(contest))}\n`,
        formatSetAside(seen.setAside ?? []),
        ...refusing.map((one) => `${visibleLine(`${one.message} ${wholeAdvice(one)}`.trim())}\n`),
      ];
      answer(options, found, text.join(''));
    });
}

/** It comes last, because programs read the lines of corosync-quorumtool by their place. */
function formatVerdict(
  { headline, label, level, unverified }: Verdict,
  checkup: LastCheckup | null,
  watchdog: ArmedWatchdog | null,
): string {
  const made = checkup === null ? '' : `the health check of ${formatDate(new Date(checkup.atMs))}`;
  const more =
    (checkup?.findings.length ?? 0) > 0
      ? ' Run "pvecm doctor" for details.'
      : level === 'good' && unverified.length > 0
        ? ' Run "pvecm doctor" to check all nodes now.'
        : '';
  const lines = [
    label,
    headline,
    ...(watchdog === null
      ? []
      : [
          `If this node has had quorum at any time since it started, ${watchdog.by} resets the node ${watchdog.timeoutS} s after quorum is lost.`,
        ]),
    checkup === null
      ? 'No health check has been run yet. Run "pvecm doctor".'
      : checkup.isOld
        ? `This status includes results from ${made}, which is outdated. Run "pvecm doctor" to repeat the check.`
        : `This includes ${made}.${more}`,
  ];
  return `\n${heading('Verdict')}${lines.map((line) => `${visibleLine(line)}\n`).join('')}`;
}
