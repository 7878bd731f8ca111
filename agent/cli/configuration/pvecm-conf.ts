/** `pvecm conf`: checks a corosync.conf, applies it on every node with automatic rollback, and shows what was applied. */
import { statSync } from 'node:fs';
import { type Command, Option } from 'commander';
import { plannedChanges } from '../../core/conf/index.ts';
import {
  endedApplies,
  openApply,
  planConf,
  RefusedByNode,
  startApply,
  WORDS_OF,
} from '../../changes/edit-conf/apply.ts';
import { checkGate } from '../../changes/check-gate.ts';
import { confirmApply, NotKept, rollBackApply, type Ending } from '../../changes/edit-conf/end-apply.ts';
import { readApplyHealth } from '../../changes/edit-conf/health/apply-health.ts';
import { testPlannedLinks } from '../../changes/edit-conf/test-links.ts';
import { wholeNumber } from '../../core/conf/model.ts';
import { versionOf } from '../../core/conf/read-model.ts';
import { describeLosses, type Loss } from '../../core/health/baseline/compare.ts';
import { refuseQuorumLoss } from '../../core/probe/changed-paths.ts';
import { quote } from '../../core/shell-word.ts';
import { messageOf } from '../../core/result.ts';
import { capitalize, withoutFullStop } from '../../core/typography.ts';
import { allFacts, unreadRecords } from '../../rollout/store.ts';
import { readTreeConf } from '../../node/conf-write.ts';
import { authorOf, type Node } from '../../node/node.ts';
import type { ApplyPlan, PlanRequest } from '../../rpc/api.ts';
import {
  answer,
  EXIT_USAGE,
  jsonOption,
  wholeNumberFrom,
  type JsonOption,
  type PvecmContext,
} from '../pvecm-context.ts';
import { formatHealth, formatPlan } from '../../core/changes/edit-conf/plan-text.ts';
import { formatHistory, formatOpen } from '../pvecm-output.ts';
import { agreed, complain, print } from '../terminal.ts';
import { readConfFile, STDIN } from './conf-file.ts';
import { dialectOption, profileOption } from './conf-target.ts';
import { addCheck } from './pvecm-conf-check.ts';
import { compareFiles, formatOption, type CompareOptions } from './pvecm-conf-compare.ts';
import { addInstallCommands } from './pvecm-conf-install.ts';

const SECOND = 1000;
const DEFAULT_CONFIRM_S = 60;

interface KeepOptions extends JsonOption {
  readonly acceptLoss?: readonly string[];
}

interface ApplyOptions extends KeepOptions {
  readonly confirmWithin?: number;
  readonly yes?: boolean;
  readonly dryRun?: boolean;
  readonly allowQuorumLoss?: boolean;
}

export function addConfCommands(program: Command, context: PvecmContext): void {
  const { node } = context;
  const conf = program.command('conf').description('validate, compare, apply and roll back corosync.conf');
  const within = new Option(
    '--confirm-within <seconds>',
    `roll back on every node unless the change is confirmed within this time (default: ${DEFAULT_CONFIRM_S})`,
  ).argParser(wholeNumberFrom(5, 3600));
  const yes = new Option(
    '--yes',
    'do not prompt; without --confirm-within, keep the change if the health check passes',
  );
  const acceptLoss = new Option(
    '--accept-loss <key>',
    'keep the change even if the health check reports this finding, for example link:1 (repeatable)',
  ).argParser((key, earlier: readonly string[] | undefined) => [...(earlier ?? []), key]);
  const allowQuorumLoss = new Option(
    '--allow-quorum-loss',
    'apply although the network test shows a loss of quorum, to test the rollback',
  );

  addCheck(conf, context);

  conf
    .command('apply <file>')
    .description('apply a corosync.conf on every node, with automatic rollback unless it is confirmed')
    .addOption(within)
    .addOption(yes)
    .addOption(allowQuorumLoss)
    .addOption(acceptLoss)
    .option('--dry-run', 'show the plan without changing anything')
    .addOption(jsonOption)
    .action(async (file: string, options: ApplyOptions) => apply(context, requestFrom(file), options));

  conf
    .command('confirm')
    .description('keep the pending change if the health check passes')
    .addOption(acceptLoss)
    .addOption(jsonOption)
    .action(async (options: KeepOptions) => {
      await context.clusterStatus();
      const kept = await tryToKeep(node, options);
      if (kept instanceof NotKept)
        throw new Error(`${kept.message}${overrideHint(kept.health.losses, 'pvecm conf confirm')}`);
      answer(options, { outcome: 'confirmed', ...kept }, `${kept.words}\n`);
    });

  conf
    .command('revert [version]')
    .description('roll back the pending change; with a version, restore that version of the file')
    .addOption(within)
    .addOption(yes)
    .addOption(allowQuorumLoss)
    .addOption(acceptLoss)
    .addOption(jsonOption)
    .action(async (version: string | undefined, options: ApplyOptions) => {
      await context.clusterStatus();
      if (version !== undefined) return apply(context, await earlierFile(node, version), options);
      const ending = await rollBack(context, options);
      answer(options, { outcome: 'reverted', ...ending }, `${ending.words}\n`);
    });

  addInstallCommands(conf, context);

  conf
    .command('history')
    .description('list the applied changes with their author and result')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      await context.clusterStatus();
      const open = await openApply(node);
      const ended = await endedApplies(node);
      answer(options, { open, ended }, `${open === null ? '' : formatOpen(open)}${formatHistory(ended)}`);
      for (const path of await unreadRecords(node.tree))
        complain(`${node.paths.mount}/${path} is not listed: it is damaged, or was written by a newer agent.\n`);
    });

  conf
    .command('diff [file] [new-file]')
    .description(
      'compare the corosync.conf versions on the nodes; with one file, show the plan for applying it; with two files, compare them without a cluster (- for standard input)',
    )
    .addOption(formatOption)
    .addOption(dialectOption)
    .addOption(profileOption)
    .addOption(jsonOption)
    .action(
      async (file: string | undefined, newFile: string | undefined, options: CompareOptions, command: Command) => {
        if (file !== undefined && newFile !== undefined) {
          context.exitCode = compareFiles(file, newFile, options, node);
          return;
        }
        if ([options.format, options.dialect, options.profile].some((option) => option !== undefined))
          command.error('error: --format, --dialect and --profile require two files', { exitCode: EXIT_USAGE });
        if (file === undefined) return compareNodes(context, options);
        await context.clusterStatus();
        const plan = await testPlannedLinks(node, await planConf(node, requestFrom(file)));
        requireQuorum(plan);
        answer(options, plan, formatPlan(plan));
      },
    );
}

const requestFrom = (file: string): PlanRequest => ({
  text: readConfFile(file),
  baseDigest: null,
  editedMs: file === STDIN ? null : statSync(file).mtimeMs,
});

function requireQuorum({ quorumLoss, warnings }: ApplyPlan): void {
  if (quorumLoss !== undefined)
    throw new Error([`Nothing was changed. ${refuseQuorumLoss(quorumLoss)}`, ...warnings].join('\n'));
}

/** Shows the plan, asks, applies, and asks for the confirmation. */
async function apply(context: PvecmContext, request: PlanRequest, options: ApplyOptions): Promise<void> {
  const { node } = context;
  await context.clusterStatus();
  const untested = await planConf(node, request).catch((error: unknown) => {
    throw error instanceof RefusedByNode ? new Error(`${messageOf(error)}. Nothing was changed.`) : error;
  });
  const plan = await testPlannedLinks(node, untested);
  if (options.allowQuorumLoss !== true) requireQuorum(plan);
  if (options.dryRun === true) return answer(options, plan, formatPlan(plan));
  if (options.json !== true) print(formatPlan(plan));
  if (options.yes !== true) {
    context.exitCode = 1;
    if (process.stdin.isTTY !== true)
      return complain('pvecm: standard input is not a terminal: read the plan above and add --yes\n');
    if (!(await agreed(`Apply this change? ${capitalize(WORDS_OF[plan.method])}.`)))
      return print('Nothing was changed.\n');
    context.exitCode = 0;
    // The question may have been open for a long time.
    await checkGate(node, 'start');
  }
  const confirmWithinMs = (options.confirmWithin ?? DEFAULT_CONFIRM_S) * SECOND;
  const { text, baseDigest, method } = plan;
  const applyRequest = { text, baseDigest, method, author: authorOf(node), confirmWithinMs };
  await startApply(node, applyRequest, context.watcher(options));
  const { confirmed, health } = await confirmOrRollBack(context, plan, options, confirmWithinMs);
  if (options.json === true) answer(options, { plan, confirmed, health }, '');
}

/** Every node runs the file. `confirmed`: it was confirmed here. */
async function confirmOrRollBack(
  context: PvecmContext,
  plan: ApplyPlan,
  options: ApplyOptions,
  confirmWithinMs: number,
): Promise<{ confirmed: boolean; health: Ending['health'] }> {
  const { node } = context;
  const say = (words: string): void => void (options.json === true || print(`${words}\n`));
  const runs = `Version ${plan.version} is running on all online nodes.`;
  const seconds = confirmWithinMs / SECOND;
  if (options.yes === true && options.confirmWithin !== undefined) {
    say(`${runs} Run "pvecm conf confirm" within ${seconds} s on any node, or every node rolls back.`);
    return { confirmed: false, health: null };
  }
  if (options.yes !== true) {
    say(runs);
    const health = await readApplyHealth(node);
    if (health !== null) say(`${formatHealth(health)}${describeLosses(health.losses)}`.trimEnd());
    const leftMs = node.onTrial()?.leftMs ?? confirmWithinMs;
    if (
      !(await agreed(`Keep the changes? Otherwise every node rolls back in ${Math.round(leftMs / SECOND)} s.`, leftMs))
    ) {
      const ending = await rollBack(context, options);
      say(ending.words);
      return { confirmed: false, health: ending.health };
    }
  }
  const kept = await tryToKeep(node, options);
  if (!(kept instanceof NotKept)) {
    say(options.yes === true ? `${runs} ${kept.words}` : kept.words);
    return { confirmed: true, health: kept.health };
  }
  const { losses } = kept.health;
  if (options.yes !== true) throw new Error(`${kept.message}${overrideHint(losses, 'pvecm conf confirm')}`);
  const reason = `the health check found unexpected problems: ${describeLosses(losses)}`;
  // Without quorum nobody can ask for the rollback.
  const { words } = await rollBackApply(node, authorOf(node), {
    reason: withoutFullStop(reason),
    cause: { code: 'other' },
  }).catch(() => ({
    words: 'Each node rolls back automatically when the confirmation period ends; see "pvecm status".',
  }));
  throw new Error(
    `version ${plan.version} was not confirmed, because ${reason} ${words}${overrideHint(losses, 'the apply')}`,
  );
}

/** Prints the health before and after, whether or not the change is kept. */
async function tryToKeep(node: Node, { acceptLoss = [], json = false }: KeepOptions): Promise<Ending | NotKept> {
  await checkGate(node, 'keep');
  const result = await confirmApply(node, authorOf(node), acceptLoss).catch((error: unknown) => {
    if (error instanceof NotKept) return error;
    throw error;
  });
  if (!json && result.health !== null) print(formatHealth(result.health));
  return result;
}

/** The exit code is 1 when the cluster is not as healthy as before the apply. */
async function rollBack(context: PvecmContext, { json = false }: JsonOption): Promise<Ending> {
  const ending = await rollBackApply(context.node, authorOf(context.node));
  if (ending.health === null || ending.health.losses.length === 0) return ending;
  if (!json) print(formatHealth(ending.health));
  context.exitCode = 1;
  return ending;
}

const overrideHint = (losses: readonly Loss[], command: string): string =>
  losses.every(({ canOverride }) => canOverride)
    ? ` To keep the change anyway, run ${command} with ${losses.map(({ key }) => `--accept-loss ${quote(key)}`).join(' ')}`
    : '';

/** The file of an earlier version, as a change to the present one. */
async function earlierFile(node: Node, version: string): Promise<PlanRequest> {
  const wanted = wholeNumber(version);
  for (const one of await endedApplies(node)) {
    const text = one.fromVersion === wanted ? one.before : one.version === wanted ? one.after : null;
    if (text === null) continue;
    const present = await readTreeConf(node);
    return { text, baseDigest: node.digest(present ?? ''), editedMs: null };
  }
  throw new Error(`version ${version} is not in the history; see "pvecm conf history"`);
}

/** Compares each node's file and running version with the tree's file. The exit code is 1 when they differ. */
async function compareNodes(context: PvecmContext, options: JsonOption): Promise<void> {
  const { node } = context;
  const { members } = await context.clusterStatus();
  const tree = await readTreeConf(node);
  if (tree === null) throw new Error('there is no corosync.conf in /etc/pve');
  const digest = node.digest(tree);
  const version = versionOf(tree);
  const facts = await allFacts(node.tree);
  const nodes = members.map((member) => {
    const { disk = null, running = null } = facts.get(member.nodeId) ?? {};
    const same = disk?.digest === digest && (running === version || member.state === 'absent');
    return { nodeId: member.nodeId, name: member.name, state: member.state, disk, running, same };
  });
  const local = node.files.readConf();
  const differences =
    local === null || local === tree ? [] : plannedChanges(tree, local).map(({ sentence }) => sentence);
  const lines = nodes.map(({ name, nodeId, state, disk, running, same }) => {
    const has = disk === null ? 'unknown on disk' : `version ${disk.version ?? 'none'} on disk`;
    const other = disk !== null && disk.digest !== digest && disk.version === version ? ' (different contents)' : '';
    const runs = state === 'absent' ? 'offline' : `runs version ${running ?? 'unknown'}`;
    return `  ${same ? ' ' : '!'} ${name ?? `node ${nodeId}`}: ${has}${other}, ${runs}\n`;
  });
  const text = [
    `The file in /etc/pve has version ${version ?? 'none'}.\n`,
    ...lines,
    ...differences.map((sentence) => `On this node: ${sentence}\n`),
  ];
  answer(options, { version, digest, nodes, differences }, text.join(''));
  context.exitCode = nodes.every(({ same }) => same) ? 0 : 1;
}
