/** The commands of pvecm by which nodes leave a cluster. */
import { Argument, type Command, Option } from 'commander';
import { checkGate } from '../../changes/check-gate.ts';
import { answerLines, answersAndWarnings, warningsIn } from '../../core/changes/dependents/answer-words.ts';
import {
  dissolveCluster,
  planDissolution,
  planLeavingAlone,
  planRemovalOf,
  removeNodes,
  standAlone,
} from '../../changes/remove/remove-node.ts';
import type { DependentAnswer } from '../../core/changes/dependents/change.ts';
import { leaveAlone } from '../../changes/remove/leave-alone.ts';
import { restoreFormerTree } from '../../changes/remove/former-tree.ts';
import { removedNodes } from '../../rollout/news/removed-nodes.ts';
import { nameOrId, nodeNamed } from '../../core/conf/named-node.ts';
import { archivedNodes, restoreFiles } from '../../changes/remove/traces.ts';
import type { RemovalPlan } from '../../changes/remove/plan.ts';
import { authorOf } from '../../node/node.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { LEAVE_ALONE, notListed } from '../../inspect/ways-out.ts';
import { eventLog } from '../../os/event-log.ts';
import { nodeLayout } from '../../os/layout.ts';
import {
  answer,
  downError,
  jsonOption,
  withoutQuorumWords,
  type JsonOption,
  type PvecmContext,
} from '../pvecm-context.ts';
import { formatDate } from '../pvecm-output.ts';
import { quote, quoteAll } from '../../core/shell-word.ts';
import { agreed, complain } from '../terminal.ts';

interface LeaveOptions extends JsonOption {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}
interface RemoveOptions extends LeaveOptions {
  readonly off?: boolean;
}

const dryRun = new Option('--dry-run', 'show the plan without changing anything');
const yes = new Option('--yes', 'do not ask for confirmation');

export function addRemovalCommands(program: Command, context: PvecmContext): void {
  const { node } = context;
  program
    .command('delnode')
    .description('remove online or dead nodes from the cluster')
    .addArgument(new Argument('<node...>', 'node name or ID; several nodes are removed in one change of corosync.conf'))
    .option('--off', 'confirm that the nodes are permanently powered off, even though their addresses still respond')
    .addOption(yes)
    .addOption(dryRun)
    .addOption(jsonOption)
    .action(async (nodes: string[], options: RemoveOptions) => {
      const { members } = await context.clusterStatus();
      const local = members.find((one) => one.local);
      const own = nodes.find((word) => word === local?.name || word === String(local?.nodeId));
      if (own !== undefined)
        throw new Error(
          `${own} is this node. Run "pvecm leave" here, or "pvecm delnode ${quote(own)}" on another node.`,
        );
      const plan = await planRemovalOf(node, nodes);
      if (options.dryRun === true) return show(options, plan);
      const isOff = options.off === true;
      if (needsAgreement(plan, isOff)) {
        const word = plan.regainsQuorum === true ? '--off' : '--yes';
        if (!(await isAgreed(plan, options, `pvecm delnode ${quoteAll(nodes)} ${word}`))) return;
        // The question may have been open for a long time.
        await checkGate(node, 'start');
      } else warnOfLeftovers(plan);
      // The manual of pvecm says: "If the operation succeeds no output is returned".
      const quiet = { ...node, hostname: node.hostname, log: eventLog(nodeLayout(), 'cluster', true) };
      const traces = await removeNodes(
        quiet,
        { nodes, author: authorOf(node), isOff },
        context.watcher({ json: true }),
      );
      answer(options, { changed: true, node: nodes[0], nodes, traces }, '');
    });

  program
    .command('leave')
    .description('make this node standalone without reinstalling it; it keeps its files and guests')
    .option('--alone', 'leave without quorum: do not notify the cluster, and disable shared storage on this node')
    .addOption(yes)
    .addOption(dryRun)
    .addOption(jsonOption)
    .action(async (options: LeaveOptions & { readonly alone?: boolean }) => {
      if (node.leftCluster() !== null) {
        const sentence = `${node.hostname} becomes standalone, keeping its own files and guests.`;
        if (options.dryRun === true) return showAnswers(options, [sentence], await planLeavingAlone(node, 'removed'));
        await standAlone(node, context.watcher(options));
      } else if (options.alone === true || notListed(node) !== null) {
        if (!(await leaveUntold(context, options))) return;
      } else {
        const { members } = await clusterToLeave(context);
        const plan = members.length > 1 ? await planRemovalOf(node, [node.hostname]) : null;
        if (options.dryRun === true)
          return plan === null
            ? showAnswers(options, ['This is the last node.'], await planDissolution(node))
            : show(options, plan);
        if (plan === null) warn(warningsIn(await planDissolution(node)));
        if (!(await isAgreed(plan, options, 'pvecm leave --yes'))) return;
        if (options.yes !== true) await checkGate(node, 'start');
        if (plan === null) await dissolveCluster(node, authorOf(node), context.watcher(options));
        else
          await removeNodes(
            node,
            { nodes: [node.hostname], author: authorOf(node), isOff: false },
            context.watcher(options),
          );
      }
      answer(
        options,
        { changed: true },
        `${node.hostname} is now standalone. It can join a cluster with "pvecm add".\n`,
      );
    });

  program
    .command('dissolve <cluster>')
    .description('make all nodes standalone; each keeps its files and guests')
    .addOption(yes)
    .addOption(dryRun)
    .addOption(jsonOption)
    .action(async (name: string, options: LeaveOptions) => {
      const { clusterName } = await context.clusterStatus();
      if (name !== clusterName) throw new Error(`this node is in the cluster ${clusterName}, not in ${name}`);
      const dependents = await planDissolution(node);
      if (options.dryRun === true)
        return showAnswers(
          options,
          [`The cluster ${name} will be dissolved, and all nodes become standalone.`],
          dependents,
        );
      for (const line of answerLines(dependents)) complain(`${line}\n`);
      if (!(await isAgreed(null, options, `pvecm dissolve ${quote(name)} --yes`))) return;
      await dissolveCluster(node, authorOf(node), context.watcher(options));
      answer(options, { changed: true }, `The cluster ${name} was dissolved.\n`);
    });

  addRestoreTree(program, context);

  program
    .command('removed')
    .description('list removed nodes and their archived files')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      await context.clusterStatus();
      const archived = await archivedNodes(node.tree);
      const nodes = (await removedNodes(node.tree)).map((one) => ({ ...one, hasFiles: archived.includes(one.name) }));
      const lines = nodes.map(({ nodeId, name, by, atMs, hasFiles }) => {
        const files = hasFiles ? `; to restore its files: pvecm restore-files ${name}` : '';
        return `${String(nodeId).padStart(10)} ${name}: removed by ${by}, ${formatDate(new Date(atMs))}${files}\n`;
      });
      answer(options, nodes, lines.length === 0 ? 'No nodes have been removed.\n' : lines.join(''));
    });

  program
    .command('restore-files')
    .description("restore a removed node's archived files to /etc/pve/nodes")
    .addArgument(new Argument('<name>', 'name of the removed node'))
    .option('--to <node>', 'restore only its guests, and assign them to this node')
    .addOption(jsonOption)
    .action(async (name: string, options: JsonOption & { readonly to?: string }) => {
      const { members } = await context.clusterStatus();
      const member = options.to === undefined ? null : nodeNamed(members, options.to);
      if (member?.ok === false) throw new Error(member.error);
      const target = member === null ? undefined : nameOrId(member.value);
      const left = await restoreFiles(node.tree, name, target);
      const words =
        target === undefined
          ? `The files of ${name} were restored to /etc/pve/nodes/${name}.`
          : `The guests of ${name} now belong to ${target}. They were not started.`;
      const rest =
        left.length === 0
          ? ''
          : ` These files were not restored and remain in the archive, because their path or VMID is in use: ${left.join(', ')}`;
      answer(options, { changed: true, left }, `${words}${rest}\n`);
    });
}

/** Rejects with the ways out when the cluster cannot be told. */
async function clusterToLeave(context: PvecmContext): Promise<EngineStatus> {
  const seen = await context.look();
  if (seen.status.state.kind === 'down')
    throw downError({ ...seen, waysOut: [...new Set([...seen.waysOut, LEAVE_ALONE])] });
  const status = await context.clusterStatus();
  if (!status.quorum.quorate) throw new Error(withoutQuorumWords(seen));
  return status;
}

/** Resolves to false when nothing was done. */
async function leaveUntold(context: PvecmContext, options: LeaveOptions): Promise<boolean> {
  const { node } = context;
  const { members } = (await context.look()).status;
  if (node.engine.status()?.quorum.quorate === true)
    throw new Error(
      'this node has quorum and can notify the cluster that it is leaving: run "pvecm leave" without --alone',
    );
  const isListed = notListed(node) === null;
  const name = members.find(({ local }) => local)?.name ?? node.hostname;
  const sentences = [
    `${node.hostname} becomes standalone. The cluster is not notified, and the other nodes are not changed.`,
    `This node keeps /etc/pve/nodes/${node.hostname}. The files of other nodes are moved to a backup in ${node.paths.tree}. No disks are deleted.`,
    'Shared storages are disabled on this node, because the cluster may still be using them.',
    'Only this node is checked. It has no quorum, so the results are based on files that may be outdated.',
  ];
  const warnings = isListed
    ? [
        `If this host is a clone of ${name}, rename it first. Otherwise it would keep the guests of ${name}, and each guest would run on both hosts.`,
        `If this host is not a clone, run "pvecm delnode ${quote(name)}" on a cluster node afterwards.`,
      ]
    : [
        'If this host is a cluster node whose host name and IP address were changed, restore the name and address instead. Otherwise the host will lose its guest configurations.',
      ];
  const as = isListed ? 'member' : 'stranger';
  const dependents = await planLeavingAlone(node, as);
  const text = planText({ dependents, sentences, warnings });
  if (options.dryRun === true) {
    answer(options, { changed: false, sentences, warnings, dependents }, text);
    return false;
  }
  // With their titles: a warning may only say that a check is skipped.
  const warned = answerLines(dependents.filter(({ verdict }) => verdict === 'warns'));
  if (options.yes === true) for (const line of warned) complain(`${line}\n`);
  else if (!(await agrees(text, `pvecm leave${isListed ? ' --alone' : ''} --yes`))) return false;
  await leaveAlone(node, nodeLayout(), as, context.watcher(options));
  return true;
}

function addRestoreTree(program: Command, { node, watcher }: PvecmContext): void {
  program
    .command('restore-tree')
    .description("restore a standalone host's /etc/pve and guests to their state before it joined a cluster")
    .addArgument(new Argument('[copy]', 'saved copy to restore (default: the one from the latest join)'))
    .addOption(jsonOption)
    .action(async (copy: string | undefined, options: JsonOption) => {
      const restored = await restoreFormerTree(node, copy ?? null, watcher(options));
      answer(options, { changed: true, copy: restored }, `/etc/pve was restored from ${restored}.\n`);
    });
}

export const SHARED_STORAGE_WARNING =
  'The node keeps its access to shared storage. Two clusters must never use the same storage: their VMIDs would collide. Revoke that access first.';

const planText = ({
  dependents,
  sentences,
  warnings,
}: Pick<RemovalPlan, 'dependents' | 'sentences' | 'warnings'>): string =>
  [...sentences, ...answersAndWarnings(dependents, warnings)].map((line) => `${line}\n`).join('');

/** --yes and --off are the answer to the warning about guests. */
const warnOfLeftovers = (plan: RemovalPlan | null): void =>
  warn(warningsIn(plan?.dependents?.filter(({ id }) => id !== 'guests') ?? []));

function warn(warnings: readonly string[]): void {
  for (const words of warnings) complain(`warning: ${words}\n`);
}

const show = (options: JsonOption, plan: RemovalPlan): void =>
  answer(options, { changed: false, ...plan }, planText(plan));

const showAnswers = (options: JsonOption, sentences: readonly string[], dependents: readonly DependentAnswer[]): void =>
  answer(options, { changed: false, sentences, dependents }, planText({ dependents, sentences, warnings: [] }));

/**
 * Tells whether a person must agree first. The guests of the nodes may have to be migrated before the removal, which is impossible
 * for a dead node. Absent nodes with most of the votes may go on as the cluster, unless they are off.
 */
function needsAgreement({ guests, mayGoOnElsewhere, nodes = [], regainsQuorum }: RemovalPlan, isOff: boolean): boolean {
  const isDead = regainsQuorum === true || (isOff && nodes.every(({ state }) => state === 'absent'));
  return (guests.length > 0 && !isDead) || (mayGoOnElsewhere === true && !isOff);
}

/**
 * Shows the plan and asks for agreement, unless --yes was given. `command`: the command line with --yes, for a shell without a
 * terminal.
 */
async function isAgreed(plan: RemovalPlan | null, options: LeaveOptions, command: string): Promise<boolean> {
  if (options.yes === true) {
    warnOfLeftovers(plan);
    return true;
  }
  const text = plan === null ? `warning: ${SHARED_STORAGE_WARNING}\n` : planText(plan);
  return agrees(
    text,
    command,
    plan?.mayGoOnElsewhere === true ? 'Are the nodes to be removed permanently powered off?' : undefined,
  );
}

async function agrees(text: string, command: string, question = 'Continue?'): Promise<boolean> {
  complain(text);
  if (process.stdin.isTTY !== true)
    throw new Error(`standard input is not a terminal: read the warnings above, and then run: ${command}`);
  return agreed(question);
}
