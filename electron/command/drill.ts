/** `ringmaster drill`: makes a failure for real, and compares the result with the forecast. */
import { writeFileSync } from 'node:fs';
import { listed } from '../../agent/core/conf/named-node.ts';
import { listAffected, NOT_MEASURED } from '../../agent/core/drill/drill.ts';
import type { Drill, DrillRequest, Fault } from '../../agent/core/drill/drill.ts';
import { describeOutages, listRows, OUTCOME_WORDS } from '../../agent/core/drill/rows.ts';
import { messageOf } from '../../agent/core/result.ts';
import { until } from '../../agent/os/wait.ts';
import type { ClusterView } from '../host/api.ts';
import type { Client } from './back-end.ts';
import { catchInterrupts } from './follow-operation.ts';
import type { LoginOptions } from './options.ts';
import { printEnding, refuse, toUnknown, type Ending } from './outcome.ts';
import { EXIT, progress, tellOnce } from './output.ts';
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

interface Outcome extends Ending<keyof typeof EXIT_CODES> {
  /** The report in JSON, once a drill has run. */
  readonly report?: unknown;
}

export async function drill(targets: readonly string[], options: Choices & LoginOptions): Promise<void> {
  let session: Session | undefined;
  const run = async (): Promise<Outcome> => {
    const fault = options.stop === true ? null : toFault(options);
    session = new Session(targets, options, 'change');
    await session.connect();
    const { cluster } = session.requireCluster();
    if (fault === null) return session.api.stopDrill(cluster.id).then(() => STOPPED);
    const refusal = await session.whyRefused('drill', cluster);
    if (refusal !== null) return refuse(refusal);
    const interrupt = () => catchInterrupts('Interrupted. Stopping the drill.', 'The block ends by itself.');
    return runDrill(session, cluster, fault, options, interrupt);
  };
  const result: Outcome = await run().catch(toUnknown);
  session?.close();
  const json = options.json === true ? { report: result.report ?? null } : null;
  const hasRun = result.outcome !== 'refused' && result.outcome !== 'unknown';
  printEnding(result, result === STOPPED ? EXIT.ok : EXIT_CODES[result.outcome], json, hasRun);
}

const STOPPED: Outcome = { outcome: 'stopped', message: 'The drill was stopped.' };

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
  progress(plan.title);
  // The result repeats the forecast beside the measured times.
  const forecast = [...formatRows({ plan, request, measured: NOT_MEASURED }), plan.forecast.basis];
  for (const line of [...(choices.yes === true ? [] : forecast), ...new Set(plan.warnings)]) progress(line);
  // No flag would help.
  if (plan.refusals.length > 0) return refuse(...plan.refusals);
  const needsName = choices.confirm !== undefined || workloads.length > 0 || fault.kind === 'isolate';
  const missing = [
    ...(needsName && choices.confirm !== name
      ? [
          `The drill interrupts ${listed(workloads) || 'the node'}. Accept that with --confirm and the name of the cluster.`,
        ]
      : []),
    ...(choices.yes === true ? [] : ['Add --yes to run this drill.']),
  ];
  if (missing.length > 0) return refuse(...missing);
  const signal = catchSignals();
  const started = await api
    .startDrill(id, request, { clusterName: name, workloads })
    .catch((error: unknown) => ({ error }));
  if (typeof started !== 'string') return refuse(messageOf(started.error));
  const find = async (): Promise<Drill | undefined> => (await api.drills(id)).find((drill) => drill.id === started);
  const tell = tellOnce(progress);
  const hasEnded = async (): Promise<boolean> => {
    const { outcome = null, waitsFor = null } = (await find()) ?? {};
    if (waitsFor !== null) tell(waitsFor);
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
