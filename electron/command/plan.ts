/** `ringmaster plan`: reviews a corosync.conf against the live cluster. `apply` begins in the same way. */
import { formatPlan } from '../../agent/core/changes/edit-conf/plan-text.ts';
import { unifiedDiff } from '../../agent/core/conf/change-report/unified-diff.ts';
import { model, parse, removeKey } from '../../agent/core/conf/index.ts';
import { createKeyFilter } from '../../agent/core/conf/inline-key.ts';
import { withEffects } from '../../agent/core/health/finding.ts';
import { refuseQuorumLoss } from '../../agent/core/probe/changed-paths.ts';
import { messageOf } from '../../agent/core/result.ts';
import type { ClusterView, ConfPlan, OpenedConf } from '../host/api.ts';
import type { Client } from './back-end.ts';
import type { LoginOptions } from './options.ts';
import { printEnding, refuse, toUnknown, type Ending } from './outcome.ts';
import { EXIT, print, progress } from './output.ts';
import { readInput } from './read-input.ts';
import { Session } from './session.ts';

export interface PlanOptions extends LoginOptions {
  readonly target?: readonly string[];
  readonly json?: boolean;
}

const EXIT_CODES = {
  unchanged: EXIT.ok,
  planned: EXIT.ok,
  kept: EXIT.ok,
  'rolled-back': EXIT.warning,
  refused: EXIT.critical,
  unknown: EXIT.unknown,
} as const;

export type Outcome = Ending<keyof typeof EXIT_CODES>;

export interface Review extends Outcome {
  /** Only with `planned`. `present` is the cluster's file. */
  readonly change?: { readonly plan: ConfPlan; readonly present: string };
}

const MAX_FILE_BYTES = 1024 * 1024;

export const planFile = (file: string, options: PlanOptions): Promise<void> => runWithPlan(file, options, null);

type Apply = (session: Session, cluster: ClusterView, plan: ConfPlan) => Promise<Outcome>;

/** Prints the plan, passes a possible one to `apply`, and prints the outcome. */
export async function runWithPlan(file: string, options: PlanOptions, apply: Apply | null): Promise<void> {
  let session: Session | undefined;
  let review: Review | undefined;
  const run = async (): Promise<Outcome> => {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(await readInput(file, MAX_FILE_BYTES));
    const targets = options.target ?? [model(parse(text)).totem.clusterName ?? []].flat();
    if (targets.length === 0) throw new Error('The file has no cluster_name. Enter a node with --target.');
    session = new Session(targets, options, apply === null ? 'read' : 'change');
    progress('Reading the cluster');
    await session.connect();
    const { cluster, gaps } = session.requireCluster();
    if (options.target === undefined && cluster.name !== targets[0])
      throw new Error(`No saved cluster is named ${targets.join()}. Enter a node with --target.`);
    gaps.forEach((gap) => progress(gap));
    progress(`Checking the file on the nodes of ${cluster.name}`);
    review = await session.inTime(reviewFile(session, cluster.id, text));
    if (review.change === undefined) return review;
    if (options.json !== true) print(formatChange(review.change, apply === null));
    if (apply !== null) return apply(session, cluster, review.change.plan);
    const { quorum } = listChoices(review.change.plan);
    return quorum === undefined ? review : refuse(quorum);
  };
  const ending = await run().catch(toUnknown);
  session?.close();
  const json = options.json === true ? { plan: review?.change ? toJson(review.change) : null } : null;
  printEnding(ending, EXIT_CODES[ending.outcome], json);
}

/** With these, a node does not have or does not run the cluster's file. */
const FILE_FAULTS = ['invalid-conf', 'restart-risk', 'tree-drift', 'drift', 'stale'];

/** A file in git keeps its old config_version, or has none, while each apply raises that of the cluster. */
function isInEffect(text: string, { file, isApplying, nodes }: OpenedConf, { health, members }: ClusterView): boolean {
  const withoutVersion = (conf: string): string => removeKey(conf, 'totem', 'config_version');
  const isSame = file.configVersion === null ? text === file.text : withoutVersion(text) === withoutVersion(file.text);
  const online = nodes.filter(({ nodeName }) =>
    members.some((node) => node.name === nodeName && node.state !== 'absent'),
  );
  return (
    isSame &&
    !isApplying &&
    online.every(
      ({ local, runningVersion }) =>
        local?.digest === file.digest && (runningVersion ?? 0) === (file.configVersion ?? 0),
    ) &&
    !health.causes.flatMap(withEffects).some(({ fault, id }) => FILE_FAULTS.includes(fault ?? id))
  );
}

/** The file replaces the cluster's own, as a paste into the editor does. */
export async function reviewFile(client: Client, clusterId: string, text: string): Promise<Review> {
  const opened = await client.api.openConf(clusterId);
  const cluster = client.snapshot().clusters.find(({ id }) => id === clusterId);
  if (cluster !== undefined && isInEffect(text, opened, cluster))
    return { outcome: 'unchanged', message: `${cluster.name} already runs this file. Nothing was changed.` };
  try {
    const plan = await client.api.planConf(clusterId, text, opened.file.digest);
    return { outcome: 'planned', message: 'Nothing was changed.', change: { plan, present: opened.file.text } };
  } catch (error) {
    const hideKeys = createKeyFilter(text, opened.file.text);
    return refuse(hideKeys(messageOf(error)));
  }
}

/** A sentence for each risk that the user must accept, with its flags. */
export function listChoices({
  ha,
  isRollbackUnsafe,
  quorumLoss,
}: ConfPlan): Partial<Record<'ha' | 'quorum' | 'rollback', string>> {
  const keepArmed = ha?.refusalWhileArmed === undefined ? ', or --keep-ha-armed' : '';
  return {
    ...(ha?.canDisarm === true &&
      (ha.needsDisarm === true || ha.refusalWhileArmed !== undefined) && {
        ha: `HA should be disarmed until the change is kept or rolled back: apply with --disarm-ha${keepArmed}.`,
      }),
    ...(quorumLoss !== undefined && { quorum: refuseQuorumLoss(quorumLoss) }),
    ...(isRollbackUnsafe && {
      rollback: 'A rollback would not restore a working file: apply with --allow-unsafe-rollback.',
    }),
  };
}

type Change = NonNullable<Review['change']>;

/** The log of a pipeline must not get an inline key. An apply omits the choices, because its refusal names those that are missing. */
function formatChange({ plan, present }: Change, namesChoices: boolean): string {
  const { ha, text, timers } = plan;
  const hideKeys = createKeyFilter(present, text);
  const choices = listChoices(plan);
  const notes = [
    ha?.sentence,
    ha?.advice,
    ha?.needsDisarm === true && ha.warningWhileDisarmed,
    namesChoices && ha?.refusalWhileArmed,
    ...(timers?.changes.map(({ fromS, name, toS, why }) => `${name} is raised from ${fromS} s to ${toS} s. ${why}`) ??
      []),
    ...(timers?.manual ?? []),
    namesChoices && choices.ha,
    namesChoices && choices.rollback,
  ].flatMap((note) => note || []);
  const lines = [
    ...unifiedDiff(present, text, hideKeys),
    '',
    ...formatPlan(plan).trimEnd().split('\n'),
    ...new Set(notes),
  ];
  return `${lines.map(hideKeys).join('\n')}\n`;
}

function toJson({ plan, present }: Change): unknown {
  const { changes, consequences, fromVersion, ha, method, nodes, text, timers = null, version, warnings } = plan;
  const hideKeys = createKeyFilter(present, text);
  const shown = { fromVersion, version, method, changes, consequences, nodes, warnings, ha, timers };
  const whole = { ...shown, choices: listChoices(plan), diff: unifiedDiff(present, text, hideKeys) };
  return JSON.parse(JSON.stringify(whole), (_key, value: unknown) =>
    typeof value === 'string' ? hideKeys(value) : value,
  );
}
