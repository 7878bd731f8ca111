/** The commands of pvecm that show the cluster, its votes and its engine, and change them. */
import { Argument, type Command } from 'commander';
import { allFindings } from '../health/cluster/rules.ts';
import type { EngineKind } from '../node/engine-preference.ts';
import { authorOf } from '../this-node/node.ts';
import { moveEngine, planMove } from '../changes/move-engine/move.ts';
import { expectVotes } from '../changes/engine/expect-votes.ts';
import { installProcedure } from '../this-node/packages/install.ts';
import { rejectedConf } from '../rpc/report.ts';
import { manual } from './manual.ts';
import { ownFacts } from './own-facts.ts';
import { dryRun } from './pvecm-members.ts';
import { answer, downError, jsonOption, wholeNumberFrom, type JsonOption, type PvecmContext } from './pvecm-context.ts';
import {
  formatAbsent,
  formatDetours,
  formatRejectedConf,
  formatNodes,
  formatReadOnly,
  formatRefusal,
  formatStatus,
  formatWaiting,
  formatTrouble,
  formatUnused,
} from './pvecm-output.ts';

export function addClusterCommands(program: Command, context: PvecmContext): void {
  addStatusAndVotes(program, context);
  addEngineCommands(program, context);
}

function addStatusAndVotes(program: Command, context: PvecmContext): void {
  const { node } = context;
  const show = program
    .command('status')
    .description('show quorum, votes and members')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      const seen = await context.look();
      const { guestsWaiting, status, tree, trouble, unusedDatabase } = seen;
      const rejected = rejectedConf(node);
      const findings = allFindings(ownFacts(node, seen));
      const found = { ...status, rejectedConf: rejected, trouble, findings, unusedDatabase, guestsWaiting };
      if (status.state.kind === 'down') {
        if (options.json === true) answer(options, found, '');
        throw downError(seen);
      }
      const text = [
        formatStatus(status, new Date()),
        formatAbsent(status),
        formatDetours(status),
        formatTrouble(trouble),
        formatWaiting(guestsWaiting),
        formatReadOnly(tree, trouble),
        formatUnused(unusedDatabase),
        formatRefusal(tree?.confRefused),
        formatRejectedConf(rejected, node.hostname),
      ];
      answer(options, found, text.join(''));
    });

  manual(show, {
    Notes: [
      'On a node that is not in the ring it says why, and what helps: no key, another program on the port, an address that is gone, a process that does not answer. The app shows the same sentence, and with --json it is in "trouble".',
      'It also checks the machine, as a change of the cluster does: that it has the name of its node, that the names in corosync.conf resolve, that it has its addresses, and that no disk with its files or logs is full or read-only. A node may be in the ring with such a fault; "trouble" then has the part "machine". The log of the node has the same sentences after each start.',
      'With --json, "findings" lists these faults one by one, and those of the cluster that this node can see, such as a link that is down. Each has "id", "severity" (error, warning or info), "message", "nodes", "evidence" and "remedy".',
      'Ends with 1 while the engine of this node does not run or does not answer; with --json the document is printed then too.',
    ],
  });

  program
    .command('nodes')
    .description('list the members')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      const seen = await context.look();
      const { status, trouble } = seen;
      if (status.state.kind === 'down') throw downError(seen);
      answer(options, status.members, `${formatNodes(status)}${formatAbsent(status)}${formatTrouble(trouble)}`);
    });

  const expected = program
    .command('expected')
    .description('tell the cluster to expect this many votes')
    .addArgument(new Argument('<votes>').argParser(wholeNumberFrom(1)))
    .addOption(dryRun)
    .addOption(jsonOption)
    .action(async (expectedVotes: number, options: JsonOption & { dryRun?: boolean }) => {
      const { quorum } = await context.clusterStatus();
      const changed = quorum.expectedVotes !== expectedVotes;
      if (options.dryRun !== true) await expectVotes(node, expectedVotes);
      const said =
        options.dryRun === true ? `The cluster expects ${quorum.expectedVotes} votes. Nothing was changed.\n` : '';
      answer(options, { changed: changed && options.dryRun !== true, expectedVotes }, said);
    });
  manual(expected, {
    Notes: [
      'Use it when the missing nodes are down for good or for long, and never while they may run: both parts would then have quorum. It holds until they are back, also while corosync.conf changes. What this part writes prevails then; what the others wrote meanwhile is set aside, and the log of their nodes names the file. It also lets nodes whose database was restored count for the file system again; see pmxcfs(8).',
    ],
  });
}

const ENGINES = { corosync: 'corosync', bundled: 'totem' } as const satisfies Record<string, EngineKind>;

function addEngineCommands(program: Command, context: PvecmContext): void {
  const { node } = context;
  const move = program
    .command('move-engine')
    .description('move the whole cluster to the other engine, with one short stop of writes')
    .addArgument(new Argument('<engine>', 'the engine to move to').choices(Object.keys(ENGINES)))
    .option('--dry-run', 'say what would be done, and do nothing')
    .addOption(jsonOption)
    .action(async (engine: keyof typeof ENGINES, options: JsonOption & { dryRun?: boolean }) => {
      await context.clusterStatus();
      const to = ENGINES[engine];
      if (options.dryRun === true) {
        const plan = await planMove(node, to);
        return answer(options, plan, `${[...plan.notes, ...plan.sentences].join('\n')}\n`);
      }
      const plan = await moveEngine(node, { to, author: authorOf(node) }, context.watcher(options));
      answer(options, plan, `The cluster runs on the engine ${engine}, with corosync.conf version ${plan.version}.\n`);
    });
  manual(move, {
    Notes: [
      '/etc/pve stays mounted; writes wait for some seconds. corosync.conf is rewritten for the other engine where it has to be.',
      'If the new engine does not carry the whole cluster in time, every node goes back by its own clock. A node that was away changes its engine when it returns.',
    ],
  });

  program
    .command('install-corosync')
    .description("install the distribution's package of Corosync on this node, unless it is there")
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      await installProcedure(node, context.watcher(options));
      const version = await node.packages.installedCorosync();
      answer(options, { version }, `Corosync ${version ?? ''} is installed on ${node.hostname}.\n`);
    });
}
