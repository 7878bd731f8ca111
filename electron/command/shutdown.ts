/** `ringmaster shutdown` and `ringmaster start`: the whole cluster. The nodes do the work, and the commands follow it. */
import type { Command } from 'commander';
import { messageOf } from '../../agent/core/result.ts';
import { quoteAll } from '../../agent/core/shell-word.ts';
import { until } from '../../agent/os/wait.ts';
import { withoutFullStop } from '../../agent/core/typography.ts';
import type { ConnectionState, ProcedurePlan, ShutdownView } from '../host/api.ts';
import { followOperation } from './follow-operation.ts';
import { whyNotRead } from './logins.ts';
import { secondsFrom, withLoginOptions, type LoginOptions } from './options.ts';
import { EXIT, print, printJson, progress } from './output.ts';
import { Session } from './session.ts';
import { deleteKeys, loadKeys, saveKeys } from './shutdown-keys.ts';
import { withLogin } from './targets.ts';

interface Options extends LoginOptions {
  readonly yes?: boolean;
  /** Seconds. */
  readonly killAfter?: number;
  readonly skipMissing?: boolean;
  readonly confirmOff?: readonly string[];
  readonly json?: boolean;
}

const EXIT_CODES = {
  off: EXIT.ok,
  started: EXIT.ok,
  incomplete: EXIT.warning,
  undone: EXIT.warning,
  refused: EXIT.critical,
  unknown: EXIT.unknown,
} as const;

/** A node that powers off or boots passes through these states of its connection. */
const NEEDS_NO_ACTION: readonly ConnectionState['kind'][] = ['connecting', 'connected', 'unreachable'];

type Follower = Pick<Session, 'api' | 'connect' | 'files' | 'snapshot'>;
type Answer = ShutdownView['answers'][number];

interface Outcome {
  readonly outcome: keyof typeof EXIT_CODES;
  readonly message: string;
}

export function addShutdownCommands(program: Command): void {
  const shutdown = program
    .command('shutdown')
    .description('shut down all guests and resources, and power off all nodes')
    .argument('<target...>', 'the cluster')
    .option('--yes', 'shut it down; without it, only the plan is printed')
    .option(
      '--kill-after <seconds>',
      'power off a guest that takes longer (default: keep waiting)',
      secondsFrom(10, 7200),
    )
    .option('--json', 'print JSON');
  withLoginOptions(shutdown, '0 all nodes have powered off, 1 undone, 2 refused, 3 unknown.').action(
    (targets: readonly string[], options: Options) => run(targets, options, (session) => shutDown(session, options)),
  );
  const start = program
    .command('start')
    .description('wake a cluster that was shut down from this computer, and wait until it has started')
    .argument('<cluster>', 'the name of the cluster')
    .option('--skip-missing', 'start as soon as there is quorum; HA fences the missing nodes')
    .option(
      '--confirm-off <nodes>',
      'confirm that these nodes (separated by commas) are powered off, and start without their votes',
      (text, earlier: readonly string[] = []) => [...earlier, ...text.split(',').map((node) => node.trim())],
    )
    .option('--json', 'print JSON');
  withLoginOptions(start, '0 everything runs again, 1 started with failures, 2 refused, 3 unknown.').action(
    (name: string, options: Options) => run([], options, (session) => startCluster(session, name, options)),
  );
}

async function run(
  targets: readonly string[],
  options: Options,
  work: (session: Session) => Promise<Outcome>,
): Promise<void> {
  let session: Session | undefined;
  const attempt = async (): Promise<Outcome> => work((session = new Session(targets, options, 'change')));
  const { message, outcome } = await attempt().catch((error: unknown): Outcome => ({
    outcome: 'unknown',
    message: messageOf(error),
  }));
  session?.close();
  if (options.json === true) printJson({ outcome, message });
  else if (EXIT_CODES[outcome] === EXIT.ok) print(`${message}\n`);
  else progress(message);
  process.exitCode = EXIT_CODES[outcome];
}

const refused = (reason: string): Outcome => ({ outcome: 'refused', message: `Nothing was changed. ${reason}` });

const formatPlan = ({ checks, notes = [], steps }: ProcedurePlan): string =>
  [
    ...checks.map(({ detail }) => detail),
    ...notes,
    ...steps.map(({ title, where }) => `  ${where}: ${title}`),
    '',
  ].join('\n');

async function shutDown(session: Session, { json, killAfter, yes }: Options): Promise<Outcome> {
  progress('Reading the cluster');
  await session.connect();
  const { cluster, gaps } = session.requireCluster(true);
  gaps.forEach((gap) => progress(gap));
  const refusal = await session.whyRefused('shut-down-cluster', cluster);
  if (refusal !== null) return refused(refusal);
  const request = { killAfterS: killAfter ?? null };
  let operation: string;
  try {
    const plan = await session.api.planShutdown(cluster.id, request);
    const failed = plan.checks.find(({ state }) => state === 'fail');
    if (failed !== undefined) return refused(failed.detail);
    if (json !== true) print(formatPlan(plan));
    if (yes !== true) return refused('Add --yes to shut the cluster down.');
    ({ operation } = await session.api.shutDownCluster(cluster.id, request));
  } catch (error) {
    return refused(messageOf(error));
  }
  const { error } = await followOperation(session, operation, new AbortController().signal, progress);
  const view = session.snapshot().shutdowns?.find(({ clusterId }) => clusterId === cluster.id);
  if (error !== null || view === undefined) throw new Error(error ?? 'The shutdown is no longer known.');
  saveKeys(session.files, view.id);
  return follow(session, view.id, ({ phase }) => phase === 'off');
}

export async function startCluster(session: Follower, name: string, options: Options): Promise<Outcome> {
  const [view, other] = (await session.api.shutdowns()).filter(({ cluster }) => cluster === name);
  if (view === undefined) return refused(`These settings have no shutdown of ${name}. Power its nodes on by hand.`);
  if (other !== undefined) return refused(`Several clusters are named ${name}. Use the app.`);
  if (view.phase !== 'off') return refused(`${view.title} No shutdown of it is open in these settings.`);
  loadKeys(session.files, view.id);
  for (const host of [...view.nodes.map((node) => node.host), ...view.offlineHosts])
    await session.api.addHost(withLogin(host, options));
  await session.connect();
  const { phase } = (await session.api.shutdowns()).find(({ id }) => id === view.id) ?? view;
  if (phase === 'off' || phase === 'starting') await session.api.startCluster(view.id);
  const { confirmOff = [], skipMissing = false } = options;
  const isWanted = ({ kind, nodes = [] }: Answer): boolean =>
    kind === 'force-quorum' ? nodes.every((node) => confirmOff.includes(node)) : kind === 'skip-nodes' && skipMissing;
  const given = new Set<Answer['kind']>();
  return follow(session, view.id, async ({ answers }) => {
    const answer = answers.find((offered) => isWanted(offered) && !given.has(offered.kind));
    if (answer === undefined) return false;
    await session.api.answerShutdown(view.id, answer.kind);
    given.add(answer.kind);
    return false;
  });
}

/** The nodes do the work, so the administrator can interrupt this command and run another. */
const formatWayOn = (cluster: string, { confirmation, nodes }: Answer): string[] =>
  nodes === undefined
    ? []
    : [
        `If you are sure that ${withoutFullStop(confirmation ?? '')}, run: ${quoteAll(['ringmaster', 'start', cluster, '--confirm-off', nodes.join(',')])}`,
      ];

/** Reports the progress until the shutdown has ended, or `isEnough` says so. */
async function follow(
  session: Follower,
  id: string,
  isEnough: (view: ShutdownView) => boolean | Promise<boolean>,
): Promise<Outcome> {
  let told: readonly string[] = [];
  let end: Outcome | undefined;
  const hasEnded = async (): Promise<boolean> => {
    const { hosts, shutdowns = [] } = session.snapshot();
    const view = shutdowns.find((known) => known.id === id);
    if (view === undefined) throw new Error('The shutdown is no longer known.');
    const { answers, cluster, detail, isSeenOff, needsAttention, nodes, phase, title } = view;
    const message = `${title} ${detail}`;
    if (phase === 'halted') throw new Error(message);
    if (phase === 'started' || phase === 'undone')
      end = { outcome: phase === 'started' && needsAttention ? 'incomplete' : phase, message };
    else if (await isEnough(view)) end = { outcome: isSeenOff ? 'off' : 'unknown', message };
    if (phase === 'started' || phase === 'undone') deleteKeys(session.files, id);
    if (end !== undefined) return true;
    const lines = [
      message,
      ...answers.flatMap((answer) => formatWayOn(cluster, answer)),
      ...nodes.flatMap(({ activity, name }) => (activity ? `${name}: ${activity}` : [])),
      ...(phase === 'stopping' ? [] : hosts).flatMap((host) =>
        NEEDS_NO_ACTION.includes(host.connection.kind) ? [] : (whyNotRead(host) ?? []),
      ),
    ];
    for (const line of lines) if (!told.includes(line)) progress(line);
    told = lines;
    return false;
  };
  await until(hasEnded, Infinity, 500);
  return end ?? { outcome: 'unknown', message: 'The shutdown is no longer known.' };
}
