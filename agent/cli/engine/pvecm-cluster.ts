/** The commands of pvecm that change the expected votes and the engine. */
import { BUNDLED, type EngineKind } from '../../core/conf/engines.ts';
import { counted } from '../../core/counted.ts';
import { Argument, type Command } from 'commander';
import { authorOf } from '../../node/node.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { moveEngine, planMove } from '../../changes/move-engine/move.ts';
import { expectVotes } from '../../changes/engine/expect-votes.ts';
import { installProcedure } from '../../node/packages/install.ts';
import { isMajority } from '../../core/quorum/majority.ts';
import { WHO_WINS_LATER } from '../../core/quorum/tree-votes.ts';
import { dryRun } from '../members/pvecm-members.ts';
import { complain } from '../terminal.ts';
import { answer, jsonOption, wholeNumberFrom, type JsonOption, type PvecmContext } from '../pvecm-context.ts';

export function addClusterCommands(program: Command, context: PvecmContext): void {
  addExpectedCommand(program, context);
  addEngineCommands(program, context);
}

function addExpectedCommand(program: Command, context: PvecmContext): void {
  const { node } = context;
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
