/** `ringmaster shutdown` and `ringmaster start`: the whole cluster. The nodes do the work, and the commands follow it. */
import { formatInstruction, type Instruction } from '../../agent/core/health/presenter/remedy-lines.ts';
import { messageOf } from '../../agent/core/result.ts';
import { until } from '../../agent/os/wait.ts';
import { withoutFullStop } from '../../agent/core/typography.ts';
import type { ConnectionState, ProcedurePlan, ShutdownView } from '../host/api.ts';
import { followOperation } from './follow-operation.ts';
import { adviseOnLogins, whyNotRead } from './logins.ts';
import { formatCommand, type LoginOptions } from './options.ts';
import { printEnding, refuse, toUnknown, type Ending } from './outcome.ts';
import { EXIT, print, progress, tellOnce } from './output.ts';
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

type Outcome = Ending<keyof typeof EXIT_CODES>;

export const runShutdown = (targets: readonly string[], options: Options): Promise<void> =>
  run(targets, options, (session) => shutDown(session, options));

export const runStart = (name: string, options: Options): Promise<void> =>
  run([], options, (session) => startCluster(session, name, options));

async function run(
  targets: readonly string[],
  options: Options,
  work: (session: Session) => Promise<Outcome>,
): Promise<void> {
  let session: Session | undefined;
  const attempt = async (): Promise<Outcome> => work((session = new Session(targets, options, 'change')));
  const ending = await attempt().catch(toUnknown);
  session?.close();
  printEnding(ending, EXIT_CODES[ending.outcome], options.json === true ? {} : null);
}

/** A shutdown that begins prints its steps as they run, so it needs only the warnings. */
const formatPlan = ({ checks, notes = [], steps }: ProcedurePlan, begins: boolean): string =>
  [
    ...checks.map(({ detail }) => `Warning: ${detail}`),
    ...(begins ? [] : [...notes, ...steps.map(({ title, where }) => `  ${where}: ${title}`)]),
    '',
  ].join('\n');

async function shutDown(session: Session, options: Options): Promise<Outcome> {
  const { json, killAfter, yes } = options;
  progress('Reading the cluster');
  await session.connect();
  const { cluster, gaps } = session.requireCluster(true);
  gaps.forEach((gap) => progress(gap));
  const refusal = await session.whyRefused('shut-down-cluster', cluster);
  if (refusal !== null) return refuse(refusal);
  const request = { killAfterS: killAfter ?? null };
  let operation: string;
  try {
    const plan = await session.api.planShutdown(cluster.id, request);
    const failed = plan.checks.find(({ state }) => state === 'fail');
    if (failed !== undefined) return refuse(failed.detail);
    if (json !== true) print(formatPlan(plan, yes === true));
    if (yes !== true) return refuse('Add --yes to shut the cluster down.');
    ({ operation } = await session.api.shutDownCluster(cluster.id, request));
  } catch (error) {
    return refuse(messageOf(error));
  }
  const { error, outcome } = await followOperation(session, operation, new AbortController().signal, progress);
  if (outcome === 'refused') return refuse(error ?? '');
  const view = session.snapshot().shutdowns?.find(({ clusterId }) => clusterId === cluster.id);
  if (error !== null || view === undefined) throw new Error(error ?? 'The shutdown is no longer known.');
  saveKeys(session.files, view.id);
  return follow(session, view.id, options, ({ phase }) => phase === 'off');
}

export async function startCluster(session: Follower, name: string, options: Options): Promise<Outcome> {
  const [view, other] = (await session.api.shutdowns()).filter(({ cluster }) => cluster === name);
  if (view === undefined) return refuse(`These settings have no shutdown of ${name}. Power its nodes on by hand.`);
  if (other !== undefined) return refuse(`Several clusters are named ${name}. Use the app.`);
  if (view.phase !== 'off') return refuse(`${view.title} No shutdown of it is open in these settings.`);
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
  return follow(session, view.id, options, async ({ answers }) => {
    const answer = answers.find((offered) => isWanted(offered) && !given.has(offered.kind));
    if (answer === undefined) return false;
    await session.api.answerShutdown(view.id, answer.kind);
    given.add(answer.kind);
    return false;
  });
}

/** The nodes do the work, so the administrator can interrupt this command and run another. */
const adviseOnAnswer = (cluster: string, { confirmation, nodes }: Answer, options: Options): Instruction[] =>
  nodes === undefined
    ? []
    : [
        {
          text: `If you are sure that ${withoutFullStop(confirmation ?? '')}, run`,
          commands: [formatCommand(['start', cluster, '--confirm-off', nodes.join(',')], options)],
        },
      ];

/** Reports the progress until the shutdown has ended, or `isEnough` says so. A step that several nodes take gets one line. */
async function follow(
  session: Follower,
  id: string,
  options: Options,
  isEnough: (view: ShutdownView) => boolean | Promise<boolean>,
): Promise<Outcome> {
  const tell = tellOnce(progress);
  let end: Outcome | undefined;
  const hasEnded = async (): Promise<boolean> => {
    const { hosts, shutdowns = [] } = session.snapshot();
    const view = shutdowns.find((known) => known.id === id);
    if (view === undefined) throw new Error('The shutdown is no longer known.');
    const { answers, cluster, detail, isSeenOff, needsAttention, nodes, phase, title } = view;
    const { instructions = [{ text: detail }] } = view;
    const words = { message: `${title} ${detail}`, lines: [title, ...instructions.flatMap(formatInstruction)] };
    if (phase === 'halted') end = { outcome: 'unknown', ...words };
    else if (phase === 'started' || phase === 'undone') {
      end = { outcome: phase === 'started' && needsAttention ? 'incomplete' : phase, ...words };
      deleteKeys(session.files, id);
    } else if (await isEnough(view)) end = { outcome: isSeenOff ? 'off' : 'unknown', ...words };
    if (end !== undefined) return true;
    tell(title);
    for (const instruction of [
      ...instructions,
      ...answers.flatMap((answer) => adviseOnAnswer(cluster, answer, options)),
    ])
      tell(formatInstruction(instruction).join('\n'));
    for (const { activity } of nodes) if (activity) tell(`  ${activity}`);
    const stuck = hosts.filter(({ connection }) => phase !== 'stopping' && !NEEDS_NO_ACTION.includes(connection.kind));
    [...stuck.flatMap((host) => whyNotRead(host) ?? []), ...adviseOnLogins(stuck)].forEach(tell);
    return false;
  };
  await until(hasEnded, Infinity, 500);
  return end ?? { outcome: 'unknown', message: 'The shutdown is no longer known.' };
}
