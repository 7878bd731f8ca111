/** `ringmaster drill`: makes a failure for real, and compares the result with the forecast. */
import { writeFileSync } from 'node:fs';
import { InvalidArgumentError, Option, type Command } from 'commander';
import { listed } from '../../agent/core/conf/named-node.ts';
import { listAffected, NOT_MEASURED, parseService } from '../../agent/core/drill/drill.ts';
import type { Drill, DrillRequest, Fault } from '../../agent/core/drill/drill.ts';
import { describeOutages, listRows, OUTCOME_WORDS } from '../../agent/core/drill/rows.ts';
import { messageOf } from '../../agent/core/result.ts';
import { until } from '../../agent/os/wait.ts';
import type { ClusterView } from '../host/api.ts';
import type { Client } from './back-end.ts';
import { catchInterrupts } from './follow-operation.ts';
import { withLoginOptions, type LoginOptions } from './options.ts';
import { EXIT, print, printJson, progress } from './output.ts';
import { Session } from './session.ts';

interface Choices {
  readonly isolate?: string;
  readonly power?: string;
  readonly link?: number;
  readonly node?: string;
  readonly qdevice?: boolean;
  readonly stop?: boolean;
  readonly guests?: DrillRequest['guests'];
  readonly watch?: DrillRequest['watch'];
  readonly confirm?: string;
  readonly yes?: boolean;
  readonly report?: string;
  readonly json?: boolean;
}

const EXIT_CODES = {
  passed: EXIT.ok,
  failed: EXIT.warning,
  stopped: EXIT.warning,
  refused: EXIT.critical,
  unknown: EXIT.unknown,
} as const;

interface Outcome {
  readonly outcome: keyof typeof EXIT_CODES;
  readonly message: string;
  /** The report in JSON, once a drill has run. */
  readonly report?: unknown;
}

function invalid(message: string): never {
  throw new InvalidArgumentError(message);
}

export function addDrillCommand(program: Command): void {
  const KINDS = ['isolate', 'power', 'link', 'qdevice', 'stop'];
  const oneOf = (option: Option): Option => option.conflicts(KINDS.filter((kind) => kind !== option.name()));
  const toLink = (text: string): number => (/^[0-7]$/.test(text) ? Number(text) : invalid('Enter a link from 0 to 7.'));
  const toService = (text: string) => parseService(text) ?? invalid('Enter ADDRESS:PORT.');
  const command = program
    .command('drill')
    .description('make a failure for real, and compare the result with the forecast')
    .argument('<target...>', 'the cluster')
    .addOption(oneOf(new Option('--isolate <node>', 'cut this node off, so that it is fenced')))
    .addOption(oneOf(new Option('--power <node>', 'only watch while you cut the power of this node')))
    .addOption(oneOf(new Option('--link <number>', 'block this link').argParser(toLink)))
    .addOption(
      new Option('--node <node>', 'block the link only on this node').conflicts(
        KINDS.filter((kind) => kind !== 'link'),
      ),
    )
    .addOption(oneOf(new Option('--qdevice', 'block the QDevice')))
    .addOption(oneOf(new Option('--stop', 'end the drill that is running')))
    .addOption(
      new Option('--guests <action>', 'what happens first to guests without HA').choices(['migrate', 'shut-down']),
    )
    .option('--watch <address:port>', 'measure the outage of this service', toService)
    .option('--confirm <cluster>', 'accept that workloads are interrupted, by the name of the cluster')
    .option('--yes', 'run the drill; without it, only the plan is printed')
    .option('--report <file>', 'save the report as HTML')
    .option('--json', 'print JSON');
  withLoginOptions(command, '0 passed, 1 failed or stopped, 2 refused, 3 unknown.').action(
    async (targets: readonly string[], options: Choices & LoginOptions) => {
      let session: Session | undefined;
      const run = async (): Promise<Outcome> => {
        const fault = options.stop === true ? null : toFault(options);
        session = new Session(targets, options, 'change');
        await session.connect();
        const { cluster } = session.requireCluster();
        if (fault === null) return session.api.stopDrill(cluster.id).then(() => STOPPED);
        const refusal = await session.whyRefused('drill', cluster);
        if (refusal !== null) return refused(refusal);
        const interrupt = () => catchInterrupts('Interrupted. Stopping the drill.', 'The block ends by itself.');
        return runDrill(session, cluster, fault, options, interrupt);
      };
      const result = await run().catch((error: unknown): Outcome => ({
        outcome: 'unknown',
        message: messageOf(error),
      }));
      session?.close();
      if (options.json === true) printJson({ report: null, ...result });
      else if (result.outcome === 'refused' || result.outcome === 'unknown') progress(result.message);
      else print(`${result.message}\n`);
      process.exitCode = result === STOPPED ? EXIT.ok : EXIT_CODES[result.outcome];
    },
  );
}

const STOPPED: Outcome = { outcome: 'stopped', message: 'The drill was stopped.' };
const refused = (reason: string): Outcome => ({ outcome: 'refused', message: `Nothing was changed. ${reason}` });

function toFault({ isolate, link, node, power, qdevice }: Choices): Fault {
  if (isolate !== undefined) return { kind: 'isolate', node: isolate };
  if (power !== undefined) return { kind: 'power', node: power };
  if (link !== undefined) return { kind: 'link', link, node: node ?? null };
  if (qdevice === true) return { kind: 'qdevice' };
  throw new Error('Choose a failure with --isolate, --power, --link or --qdevice.');
}

const formatRows = (drill: Pick<Drill, 'measured' | 'plan' | 'request'>): string[] =>
  listRows(drill).flatMap(({ forecast, measured, title }) =>
    forecast + measured === ''
      ? []
      : `  ${title}: ${[measured, forecast && `forecast ${forecast}`].filter(Boolean).join(', ')}`,
  );

async function runDrill(
  { api }: Client,
  { id, name }: Pick<ClusterView, 'id' | 'name'>,
  fault: Fault,
  choices: Choices,
  catchSignals: () => AbortSignal,
): Promise<Outcome> {
  const request = { fault, guests: choices.guests ?? null, watch: choices.watch ?? null };
  const plan = await api.planDrill(id, request);
  const workloads = listAffected(plan);
  [plan.title, ...formatRows({ plan, request, measured: NOT_MEASURED }), plan.forecast.basis, ...plan.warnings].forEach(
    (line) => progress(line),
  );
  // No flag would help.
  if (plan.refusals.length > 0) return refused(plan.refusals.join(' '));
  const needsName = choices.confirm !== undefined || workloads.length > 0 || fault.kind === 'isolate';
  const missing = [
    ...(needsName && choices.confirm !== name
      ? [
          `The drill interrupts ${listed(workloads) || 'the node'}. Accept that with --confirm and the name of the cluster.`,
        ]
      : []),
    ...(choices.yes === true ? [] : ['Add --yes to run this drill.']),
  ];
  if (missing.length > 0) return refused(missing.join(' '));
  const signal = catchSignals();
  const started = await api
    .startDrill(id, request, { clusterName: name, workloads })
    .catch((error: unknown) => ({ error }));
  if (typeof started !== 'string') return refused(messageOf(started.error));
  const find = async (): Promise<Drill | undefined> => (await api.drills(id)).find((drill) => drill.id === started);
  let told: string | null = null;
  const hasEnded = async (): Promise<boolean> => {
    const { outcome = null, waitsFor = null } = (await find()) ?? {};
    if (waitsFor !== null && waitsFor !== told) progress((told = waitsFor));
    if (outcome === null && signal.aborted) await api.stopDrill(id);
    return outcome !== null;
  };
  await until(hasEnded, Infinity, 500);
  const drill = await find();
  if (!drill?.outcome) throw new Error('The record of the drill is gone.');
  if (choices.report !== undefined) writeFileSync(choices.report, await api.drillReport(id, started, 'html'));
  const { kind, reasons, wayOut } = drill.outcome;
  const lines = [
    [`${OUTCOME_WORDS[kind]}.`, ...reasons].join(' '),
    wayOut,
    ...formatRows(drill),
    describeOutages(drill),
  ];
  const report: unknown = JSON.parse(await api.drillReport(id, started, 'json'));
  return { outcome: kind, message: lines.filter(Boolean).join('\n'), report };
}
