/** `pvecm rolling`: updates or reboots the nodes one after the other. The nodes lead the run, and the command only follows it. */
import { InvalidArgumentError, type Command } from 'commander';
import { beginRolling, rollingCalls } from '../../changes/rolling/calls.ts';
import { readLease } from '../../changes/rolling/leadership.ts';
import { authorOf, type Node } from '../../node/node.ts';
import { Peers } from '../../node/peers/peers.ts';
import { readRun } from '../../node/rolling-run.ts';
import { whyNotWritable } from '../../node/wait-for.ts';
import { updateId } from '../../core/rolling/next-step.ts';
import { USUAL_PATIENCE_S, type RollingRequest } from '../../core/rolling/plan.ts';
import { isUnderWay, type Run } from '../../core/rolling/run.ts';
import { planText, runText, stateWords } from '../../core/rolling/words.ts';
import { TURN_MS } from '../../rollout/wait-turn.ts';
import { lastLinesScript, readUpgrade, stateScript } from '../../core/updates/upgrade.ts';
import { answer, jsonOption, wholeNumberFrom, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { agreed, complain, print } from '../terminal.ts';

const EXIT_PAUSED = 3;
/** The command was interrupted, and the run goes on. */
const EXIT_UNDER_WAY = 4;
const POLL_MS = 500;
const OUTPUT_MS = 3_000;
const STATUS_LINES = 15;

interface FollowOptions extends JsonOption {
  readonly detach?: boolean;
}

interface ChoiceOptions extends FollowOptions {
  readonly copyDisks?: string[];
  readonly migrate?: string[];
  readonly shutDown?: string[];
}

interface BeginOptions extends ChoiceOptions {
  readonly skip?: string[];
  readonly hold?: boolean;
  readonly accept?: string[];
  readonly patience: number;
  readonly plan?: boolean;
  readonly yes?: boolean;
}

interface ResumeOptions extends ChoiceOptions {
  readonly leave?: string[];
  readonly accept?: boolean;
  readonly skip?: boolean;
}

/** Reads a list with commas. The option may be repeated. */
function list(text: string, before: readonly string[] = []): string[] {
  const words = text.split(',').map((word) => word.trim());
  if (words.includes('')) throw new InvalidArgumentError('It must be a comma-separated list, such as 100,101.');
  return [...before, ...words];
}

const following = (command: Command): Command =>
  command.option('--detach', 'return without waiting for completion').addOption(jsonOption);

const choosing = (command: Command): Command =>
  command
    .option('--copy-disks <guests>', 'migrate these guests with their local disks, such as 100,101 or all', list)
    .option(
      '--shut-down <guests>',
      'shut down these guests or services while their node is drained; "all" selects all that cannot be migrated',
      list,
    )
    .option(
      '--migrate <guests>',
      'migrate these guests even though parts of their configuration cannot be checked',
      list,
    );

export function addRollingCommands(program: Command, context: PvecmContext): void {
  const { node } = context;
  const calls = rollingCalls(node);
  const group = program
    .command('rolling')
    .description('update or reboot the nodes one at a time while the guests keep running');
  const kinds = [
    ['update', 'drain, update and reboot each node, then migrate its guests back'],
    ['reboot', 'drain and reboot each node, then migrate its guests back'],
  ] as const;
  for (const [kind, description] of kinds) {
    const command = choosing(group.command(`${kind} [nodes...]`).description(description))
      .option('--skip <nodes>', 'skip these nodes', list)
      .option('--accept <keys>', 'proceed despite these blockers reported in the plan, such as remove:PACKAGE', list)
      .option('--hold', 'pause before each reboot, for maintenance on the drained node')
      .option(
        '--patience <seconds>',
        'pause if a step makes no progress for this long',
        wholeNumberFrom(1),
        USUAL_PATIENCE_S,
      )
      .option('--plan', 'show the plan without changing anything')
      .option('--yes', 'do not ask for confirmation');
    following(command).action((nodes: string[], options: BeginOptions) => begin(context, kind, nodes, options));
  }
  group
    .command('status')
    .description('show the status of the current or last rolling update or reboot')
    .option('--follow', 'wait until the rolling update or reboot pauses or finishes')
    .addOption(jsonOption)
    .action(async (options: JsonOption & { readonly follow?: boolean }) => {
      await context.clusterStatus();
      const run = await calls.rollingRun();
      if (run === null) return answer(options, { run, leader: null }, 'No rolling update or reboot has run yet.\n');
      await (options.follow === true ? follow(context, run, options) : status(context, run, options));
    });
  const resume = choosing(
    group
      .command('resume')
      .description('resume a paused rolling update or reboot; without options, retry the current step'),
  )
    .option('--leave <guests>', 'leave these guests where they are', list)
    .option('--accept', 'continue despite the problem that caused the pause')
    .option('--skip', "migrate the current node's guests back and continue with the next node");
  following(resume).action(async (options: ResumeOptions) => {
    const { accept: accepts = false, copyDisks = [], leave = [], shutDown = [], skip: skipsNode = false } = options;
    await context.clusterStatus();
    const asked = { accepts, copyDisks, leave, migrate: options.migrate, shutDown, skipsNode };
    await follow(context, await calls.resumeRolling(asked, authorOf(node)), options);
  });
  const abort = group
    .command('abort')
    .description('abort the rolling update or reboot, migrate the guests back and revert the temporary settings');
  following(abort).action(async (options: FollowOptions) => {
    await context.clusterStatus();
    await follow(context, await calls.abortRolling(authorOf(node)), options, 'aborted');
  });
}

async function begin(context: PvecmContext, kind: Run['kind'], nodes: string[], options: BeginOptions): Promise<void> {
  const { node } = context;
  const { copyDisks = [], hold: holds = false, json, patience: patienceS, shutDown = [], skip = [] } = options;
  const request: RollingRequest = {
    kind,
    nodes,
    skip,
    copyDisks,
    migrate: options.migrate,
    shutDown,
    holds,
    patienceS,
    accepts: options.accept ?? [],
  };
  await context.clusterStatus();
  const plan = await rollingCalls(node).planRolling(request);
  if (options.plan === true || !plan.isPossible) {
    if (!plan.isPossible) context.exitCode = 1;
    return answer(options, { changed: false, ...plan }, `${planText(plan)}\nNothing was changed.\n`);
  }
  if (json !== true) print(`${planText(plan)}\n`);
  if (options.yes !== true && json !== true && process.stdin.isTTY && !(await agreed('Begin?'))) {
    context.exitCode = 1;
    return print('Nothing was changed.\n');
  }
  const { signal } = context.watcher(options);
  const waiting = { signal, say: (line: string) => complain(`${line}\n`), withinMs: TURN_MS };
  const run = await beginRolling(node, { ...request, author: authorOf(node), plan }, waiting);
  if (json !== true)
    complain(
      'The rolling update or reboot continues on the nodes after this command exits. Run "pvecm rolling status" on any node to follow its progress.\n',
    );
  await follow(context, run, options);
}

/** The lines that the update of the node in turn has printed after `from`, or its last ones. */
async function updateOutput(node: Node, run: Run, from: number | 'last'): Promise<readonly string[]> {
  if (run.turn?.phase !== 'update') return [];
  const id = updateId(run, run.turn);
  const script = from === 'last' ? lastLinesScript(id, STATUS_LINES) : stateScript(id, from);
  const ran = await new Peers(node).run(run.turn.node, script).catch(() => null);
  const upgrade = readUpgrade(ran?.stdout ?? '');
  return upgrade.ok ? upgrade.value.lines : [];
}

async function status({ node }: PvecmContext, run: Run, options: JsonOption): Promise<void> {
  const leader = isUnderWay(run) ? (await readLease(node.tree, run.id)).leader : null;
  const output = await updateOutput(node, run, 'last');
  const readOnly = run.outcome === null ? await whyNotWritable(node) : null;
  const more = [
    ...(leader === null ? [] : [`${leader} is coordinating the rolling update or reboot.`]),
    ...(readOnly === null ? [] : [`This state may be outdated: ${readOnly}.`]),
    ...(output.length === 0 ? [] : ['Last lines of the update output:', ...output.map((line) => `  ${line}`)]),
  ];
  answer(options, { run, leader, output }, runText(run) + more.map((line) => `${line}\n`).join(''));
}

/** `wanted`: the outcome for which the exit code is 0. */
async function follow(context: PvecmContext, begun: Run, options: FollowOptions, wanted = 'done'): Promise<void> {
  const { node } = context;
  const { signal } = context.watcher(options);
  const tell = (line: string): void => void (options.json === true || complain(`${line}\n`));
  const shown = { words: '', update: '', lines: 0, atMs: 0 };
  const showOutput = async (run: Run): Promise<void> => {
    const update = run.turn === null ? '' : `${run.turn.node} ${run.turn.attempt}`;
    const from = update === shown.update ? shown.lines : 0;
    const lines = options.json === true ? [] : await updateOutput(node, run, from);
    for (const line of lines) tell(`  ${line}`);
    Object.assign(shown, { update, lines: from + lines.length, atMs: node.clock.monotonic() });
    // One answer has only a part of a long output.
    if (lines.length > STATUS_LINES && !signal.aborted) await showOutput(run);
  };
  let run: Run = begun;
  const goesOn = (): boolean => isUnderWay(run);
  while (goesOn() && options.detach !== true && !signal.aborted) {
    if (stateWords(run) !== shown.words) tell((shown.words = stateWords(run)));
    await node.clock.sleep(POLL_MS, signal);
    // pmxcfs restarts during an update of this node.
    const read = await readRun(node.tree).catch(() => null);
    if (read?.run === null) throw new Error(read.fault ?? 'the record of the rolling update or reboot was removed');
    const next = read?.run ?? run;
    if (next.id !== run.id)
      throw new Error('the rolling update or reboot has ended, and another one has started: see "pvecm log"');
    const isOver = next.turn?.phase !== 'update' || next.pause !== null;
    if (isOver || node.clock.monotonic() - shown.atMs >= OUTPUT_MS) await showOutput(run);
    run = next;
  }
  answer(options, { run }, runText(run));
  if (run.outcome !== null) context.exitCode = run.outcome.kind === wanted ? 0 : 1;
  else if (run.pause !== null) context.exitCode = EXIT_PAUSED;
  else if (options.detach !== true) context.exitCode = EXIT_UNDER_WAY;
}
