/** The commands of pvecm that show the cluster, its votes and its engine, and change them. */
import { BUNDLED, type EngineKind } from '../../core/conf/engines.ts';
import { counted } from '../../core/counted.ts';
import { Argument, type Command } from 'commander';
import { allFindings } from '../../core/health/checks/run-checks.ts';
import { authorOf } from '../../node/node.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { moveEngine, planMove } from '../../changes/move-engine/move.ts';
import { expectVotes } from '../../changes/engine/expect-votes.ts';
import { installProcedure } from '../../node/packages/install.ts';
import type { Verdict } from '../../core/health/verdict.ts';
import type { ArmedWatchdog } from '../../core/health/cluster/facts.ts';
import type { LastCheckup } from '../../inspect/full-check/last-checkup.ts';
import { armedWatchdog } from '../../pacemaker/fencing/own-sbd.ts';
import { isMajority } from '../../core/quorum/majority.ts';
import { WHO_WINS_LATER } from '../../core/quorum/tree-votes.ts';
import { rejectedConf } from '../../rpc/report.ts';
import { ownFacts, ownVerdict } from '../health/own-facts.ts';
import { adviseOnReturn } from '../../core/health/faults/return-advice.ts';
import { wholeAdvice } from '../../core/health/advice-text.ts';
import { visibleLine } from '../../core/visible-text.ts';
import { formatSetAside } from '../file-system/pvecm-set-aside.ts';
import { printedCheck, printedFinding } from '../health/printed-findings.ts';
import { dryRun } from '../members/pvecm-members.ts';
import { complain } from '../terminal.ts';
import {
  answer,
  downError,
  jsonOption,
  wholeNumberFrom,
  type JsonOption,
  type PvecmContext,
} from '../pvecm-context.ts';
import {
  formatAbsent,
  formatDate,
  formatDetours,
  formatRejectedConf,
  formatNodes,
  formatReadOnly,
  formatRefusal,
  formatStatus,
  formatWaiting,
  formatWaysOut,
  formatHealthProblem,
  formatUnused,
  heading,
} from '../pvecm-output.ts';

export function addClusterCommands(program: Command, context: PvecmContext): void {
  addStatusAndVotes(program, context);
  addEngineCommands(program, context);
}

function addStatusAndVotes(program: Command, context: PvecmContext): void {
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

  program
    .command('nodes')
    .description('list the cluster members')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      const seen = await context.look();
      const { status, trouble } = seen;
      if (status.state.kind === 'down') throw downError(seen);
      answer(options, status.members, `${formatNodes(status)}${formatAbsent(status)}${formatHealthProblem(trouble)}`);
    });

  program
    .command('expected')
    .description('set the expected votes, to regain quorum while nodes are down')
    .addArgument(new Argument('<votes>').argParser(wholeNumberFrom(1)))
    .addOption(dryRun)
    .addOption(jsonOption)
    .action(async (expectedVotes: number, options: JsonOption & { dryRun?: boolean }) => {
      const { quorum } = await context.clusterStatus();
      const changed = quorum.expectedVotes !== expectedVotes;
      if (options.dryRun !== true) await expectVotes(node, expectedVotes);
      const said =
        options.dryRun === true
          ? `The cluster currently expects ${counted(quorum.expectedVotes, 'vote')}. Nothing was changed.\n`
          : '';
      answer(options, { changed: changed && options.dryRun !== true, expectedVotes }, said);
      // Standard output stays empty, as with Proxmox VE.
      if (!isMajority(quorum.totalVotes, quorum.expectedVotes) && isMajority(quorum.totalVotes, expectedVotes))
        complain(`${WHO_WINS_LATER} ${RETURN_ONE_BY_ONE}\n`);
    });
}

const RETURN_ONE_BY_ONE =
  'Afterwards, start the missing nodes one at a time, and only with a working network to this node.';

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

const ENGINES = { corosync: 'corosync', bundled: BUNDLED } as const satisfies Record<string, EngineKind>;

function addEngineCommands(program: Command, context: PvecmContext): void {
  const { node } = context;
  program
    .command('move-engine')
    .description('switch all nodes to the other cluster engine; writes pause briefly')
    .addArgument(new Argument('<engine>', 'target engine').choices(Object.keys(ENGINES)))
    .option('--dry-run', 'show the plan without changing anything')
    .addOption(jsonOption)
    .action(async (engine: keyof typeof ENGINES, options: JsonOption & { dryRun?: boolean }) => {
      await context.clusterStatus();
      const to = ENGINES[engine];
      if (options.dryRun === true) {
        const plan = await planMove(node, to);
        return answer(
          options,
          plan,
          `${[...plan.notes, ...plan.sentences, ...answerLines(plan.dependents)].join('\n')}\n`,
        );
      }
      const plan = await moveEngine(node, { to, author: authorOf(node) }, context.watcher(options));
      answer(options, plan, `The cluster now uses the ${engine} engine, with corosync.conf version ${plan.version}.\n`);
    });

  program
    .command('install-corosync')
    .description("install the distribution's Corosync package on this node")
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      await installProcedure(node, context.watcher(options));
      const version = await node.packages.installedCorosync();
      answer(options, { version }, `Corosync ${version ?? ''} is installed on ${node.hostname}.\n`);
    });
}
