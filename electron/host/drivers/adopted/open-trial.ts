/** The apply that is on trial on an adopted cluster, whoever began it: its health, its confirmation and its rollback. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { compareHealth, whyNotKept, type ApplyHealth } from '../../../../agent/core/health/baseline/compare.ts';
import { NO_PROMISES } from '../../../../agent/core/health/baseline/promises.ts';
import { isQuorateHost } from '../../../../agent/core/health/observation/host-state.ts';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import { hasStoppedTimer } from '../../../../agent/core/health/observation/stopped-timer.ts';
import type { EndedApply } from '../../api.ts';
import type { TrialMeta } from '../../../../agent/core/health/observation/trial-state.ts';
import { clusterTextOf, type HostReading } from '../../read-host/host-reading.ts';
import type { BegunApply } from '../../task-log/adopted-history.ts';
import { checkGate, checkGateAgain } from '../check-gate.ts';
import type { DriverContext } from '../driver.ts';
import { askFencing, onNodeWithHa } from './fencing.ts';
import { waitUntilArmed } from '../proxmox/disarm.ts';
import { noteIncomplete } from './note-ended.ts';
import { inspectNodes, surveyCluster, type Survey } from './survey.ts';
import { isEditedSince, sortedNodeNames } from './trial/file-state.ts';
import { takeSnapshot } from './trial/health.ts';
import { LEASE_S, renewLease } from './trial/lease.ts';
import { finishStoppedTrial, restartStoppedTimers } from './trial/stopped-timer.ts';
import { TrialHost } from './trial/trial-host.ts';
import { rollBackTrial, sendConfirmation, type EndingTrial } from './trial/trial-end.ts';
import { NOT_YET_ON_EVERY_NODE, wouldRollBackAlone } from './trial/trial.ts';
import { compareWithBaseline } from './trial/verify.ts';
import { until } from './wait.ts';

type Context = Pick<DriverContext, 'fleet' | 'history'>;

/** The part of a trial that the history keeps. */
export function applyOf(meta: TrialMeta): Omit<BegunApply, 'before' | 'after' | 'confirmWithinMs'> {
  const { id, author, leader, startedMs, fromVersion, version, method, changes } = meta;
  return { id, author, leader, startedMs, fromVersion, version, method, changes };
}

interface OpenTrial extends EndingTrial {
  readonly ended: (outcome: EndedApply['outcome'], reason: string, by: string) => void;
}

function isOnTrial(facts: HostReading | null): boolean {
  const trial = valueOf(facts?.observation.trial);
  return trial?.decided === 'open' && trial.meta.firewall === undefined;
}

/** Reads the trial that waits on the nodes. Null when there is none. */
async function findOpenTrial({ fleet, history }: Context, clusterId: string): Promise<OpenTrial | null> {
  const survey = await surveyCluster(fleet, clusterId);
  const first = survey.nodes.find(({ facts }) => isOnTrial(facts));
  const meta = valueOf(first?.facts.observation.trial)?.meta;
  if (first === undefined || meta === undefined) return null;
  const nodes = survey.nodes.filter(({ facts }) => valueOf(facts.observation.trial)?.meta.id === meta.id);
  const begun = history.open().find((entry) => entry.begun.id === meta.id)?.begun;
  const baseline = begun === undefined ? await first.host.baseline(meta.id) : (begun.baseline ?? null);
  const { before, after } = begun ?? baseline ?? { before: await first.host.oldFile(), after: survey.present };
  // Another app has begun it. The baseline must outlast the trial's files, for the check of a rollback.
  if (begun === undefined && baseline !== null && !history.of(survey.view.name).some(({ id }) => id === meta.id))
    history.begin(survey.view.name, {
      ...applyOf(meta),
      before,
      after,
      confirmWithinMs: meta.confirmWithinMs,
      baseline,
    });
  return {
    meta,
    nodes,
    survey,
    baseline,
    texts: baseline ?? { before, after },
    ended: (outcome, reason, by) =>
      history.add(survey.view.name, {
        ...applyOf(meta),
        endedMs: Date.now(),
        outcome,
        reason,
        ...(outcome === 'reverted' && { cause: { code: 'person' } }),
        by,
        before,
        after,
      }),
  };
}

async function requireOpenTrial(context: Context, clusterId: string): Promise<OpenTrial> {
  const trial = await findOpenTrial(context, clusterId);
  if (trial === null)
    throw new Error('No change is waiting for confirmation: it has already been confirmed or rolled back.');
  return trial;
}

/** A later difference is more likely somebody's work than a remnant of the rollback. */
const ROLLBACK_CHECK_MS = 3_600_000;

export async function readApplyHealth(context: Context, clusterId: string): Promise<ApplyHealth | null> {
  const { fleet, history } = context;
  const links = fleet.adoptedMembers(clusterId);
  const known = links.flatMap(({ adopted }) => adopted ?? []);
  if (known.some(isOnTrial)) {
    const isWaiting = known.some((facts) => isOnTrial(facts) && valueOf(facts.observation.trial)?.phase === 'confirm');
    const trial = isWaiting ? await findOpenTrial(context, clusterId) : null;
    if (trial === null || trial.baseline === null) return null;
    const comparison = await compareWithBaseline(trial.survey.nodes, trial.baseline, 'trial', 'glance');
    return { ...comparison, id: trial.meta.id, version: trial.meta.version, stage: 'trial' };
  }
  const { members, name } = fleet.cluster(clusterId);
  const { begun, ended } = history.unverified(name) ?? {};
  if (begun?.baseline === undefined || Date.now() - begun.startedMs > begun.confirmWithinMs + ROLLBACK_CHECK_MS)
    return null;
  const { after, baseline, id, version } = begun;
  const isReverted = known
    .map(({ observation }) => valueOf(observation.trial))
    .some((trial) => trial?.meta.id === id && trial.decided === 'reverted');
  // The trial may have ended unseen, or the nodes may not have been inspected since it was armed.
  const isGone =
    known.length > 0 &&
    known.every((facts) => clusterTextOf(facts) !== after) &&
    Date.now() > begun.startedMs + begun.confirmWithinMs;
  if (ended === null && !isReverted && !isGone) return null;
  // The history says that such a change was not rolled back, and the checks judge the file that the cluster has now.
  const isLater = (facts: HostReading): boolean =>
    isEditedSince(clusterTextOf(facts) ?? after, [baseline.before, begun.before], after);
  const quorate = known.filter(({ observation }) => isQuorateHost(observation));
  // The baseline cannot be reached again once one of its nodes has been removed.
  const hasLostNode = baseline.snapshot.nodes.some(({ nodeId }) => !members.some((node) => node.nodeId === nodeId));
  if (quorate.length > 0 && (hasLostNode || quorate.every(isLater))) {
    history.markVerified(name, id);
    return null;
  }
  const nodes = await inspectNodes(links);
  const glance = await compareWithBaseline(nodes, baseline, 'rollback', 'glance');
  const comparison =
    glance.losses.length > 0 ? glance : await compareWithBaseline(nodes, baseline, 'rollback', 'proof');
  if (comparison.losses.length === 0) history.markVerified(name, id);
  return { ...comparison, id, version, stage: 'rollback' };
}

/** The ids of the clusters whose rollback is being started. A Keep that is still verifying gives way to it. */
const rollingBack = new WeakMap<Context['fleet'], Set<string>>();

/** Keeps the change if fresh evidence shows no loss but the accepted ones. Resolves to a sentence. */
export async function confirmAdopted(
  context: Context,
  clusterId: string,
  by: string,
  acceptedLosses: readonly string[] = [],
): Promise<string> {
  if (context.fleet.cluster(clusterId).facts.stoppedTrial?.decided === 'confirmed')
    return finishStoppedTrial(context.fleet, clusterId, by);
  // Verification can take a minute on a busy cluster, so the countdown is held before anything is read.
  const timers = context.fleet.adoptedMembers(clusterId).flatMap(({ adopted, entry, ssh }) => {
    const id = isOnTrial(adopted) ? valueOf(adopted?.observation.trial)?.meta.id : undefined;
    return id === undefined || ssh === null ? [] : { id, host: new TrialHost(entry.name, 0, ssh) };
  });
  const postpone = ({ host, id }: (typeof timers)[number]): Promise<void> => host.postpone(id, LEASE_S);
  for (const timer of timers) postpone(timer).catch(() => undefined);
  const endLease = renewLease(timers, postpone);
  // A node that has died must not delay the answer.
  return verifyAndConfirm(context, clusterId, by, acceptedLosses).finally(() => void endLease());
}

async function verifyAndConfirm(
  context: Context,
  clusterId: string,
  by: string,
  acceptedLosses: readonly string[],
): Promise<string> {
  const [{ baseline, ended, meta, nodes, survey, texts }] = await Promise.all([
    requireOpenTrial(context, clusterId),
    checkGate(context.fleet, clusterId, 'keep'),
  ]);
  const obstacle = whyNotConfirmable({ meta, nodes, survey, texts });
  if (obstacle !== null) throw new Error(obstacle);
  // Without a baseline only the token can be judged.
  const comparison = await (baseline === null
    ? takeSnapshot(nodes, { ...texts, depth: 'proof', expected: null }).then((now) =>
        compareHealth(now, now, NO_PROMISES),
      )
    : compareWithBaseline(nodes, baseline, 'trial', 'proof'));
  checkGateAgain(context.fleet, clusterId);
  const refusal = whyNotKept(comparison, acceptedLosses);
  if (refusal !== null) throw new Error(refusal);
  if (rollingBack.get(context.fleet)?.has(clusterId)) throw new Error('The change is being rolled back.');
  await sendConfirmation(meta.id, nodes);
  const accepted = comparison.losses.map(({ text }) => `Accepted: ${text}`);
  ended('confirmed', accepted.join(' '), by);
  const ha = meta.disarmed ? await armHa(survey, nodes, meta.id) : [];
  await inspectNodes(survey.nodes.map(({ link }) => link));
  return [`The new corosync.conf was kept on ${listed(sortedNodeNames(nodes))}.`, accepted, ha].flat().join(' ');
}

function whyNotConfirmable({ meta, nodes, survey, texts }: Omit<EndingTrial, 'baseline'>): string | null {
  const loading = nodes.filter(({ facts }) => valueOf(facts.observation.trial)?.phase === 'effect');
  if (loading.some(({ facts }) => hasStoppedTimer(facts.observation)))
    return 'The apply was interrupted before every node ran the new file. Roll it back.';
  if (loading.length > 0) return NOT_YET_ON_EVERY_NODE;
  // A timer that has received the confirmation removes its files.
  const hasChange = ({ facts }: Survey['nodes'][number]): boolean =>
    valueOf(facts.observation.trial)?.meta.id === meta.id
      ? valueOf(facts.observation.trial)?.decided !== 'reverted'
      : clusterTextOf(facts) === texts.after;
  const back = survey.nodes.filter((node) => meta.nodes.includes(node.nodeId) && !hasChange(node));
  if (back.length > 0)
    return `The change has already been rolled back on ${listed(sortedNodeNames(back))}. Roll it back on the other nodes too.`;
  // A node that takes part and is not told would roll back alone. It may have been removed since.
  const silent = survey.view.members.filter(
    ({ nodeId }) => meta.nodes.includes(nodeId) && !survey.nodes.some((node) => node.nodeId === nodeId),
  );
  return silent.length > 0 ? wouldRollBackAlone(silent.map(({ name }) => name)) : null;
}

/** HA of Proxmox VE needs some rounds of 10 s. Milliseconds. */
const ARMED_MS = 60_000;

const HA_NOT_ARMED_YET = 'HA has not been re-armed yet. The nodes keep retrying: check the High availability page.';

/** The rollback timers arm HA when the trial is over. Resolves to a sentence that says whether that was seen. */
function untilArmed(survey: Survey): Promise<string> {
  const links = survey.nodes.map(({ link }) => link);
  const waiting =
    survey.manager === 'proxmox'
      ? waitUntilArmed(links, ARMED_MS)
      : until(ARMED_MS, async () =>
          (await askFencing({ ...survey, nodes: await inspectNodes(links) })) === null ? HA_NOT_ARMED_YET : null,
        );
  return waiting.then(
    () => 'HA is armed again.',
    () => HA_NOT_ARMED_YET,
  );
}

/** Spares the wait for the timers' next round. They do the same, also when this fails. */
async function armHa(survey: Survey, nodes: Survey['nodes'], id: string): Promise<string> {
  const { manager } = survey;
  await onNodeWithHa({ manager, nodes }, ({ host }) => host.runHa(id, 'arm_ha', ARMED_MS)).catch(() => undefined);
  return untilArmed(survey);
}

/** Rolls back. Resolves to what the nodes have afterwards, and rejects with that unless the cluster is as it was. */
export async function rollBackAdopted(context: Context, clusterId: string, by: string): Promise<string> {
  const clusters = rollingBack.get(context.fleet) ?? new Set();
  rollingBack.set(context.fleet, clusters.add(clusterId));
  return rollBackOpenTrial(context, clusterId, by).finally(() => clusters.delete(clusterId));
}

async function rollBackOpenTrial(context: Context, clusterId: string, by: string): Promise<string> {
  const { decided = 'open' } = context.fleet.cluster(clusterId).facts.stoppedTrial ?? {};
  if (decided !== 'open') return finishStoppedTrial(context.fleet, clusterId, by);
  const trial = await requireOpenTrial(context, clusterId);
  await restartStoppedTimers(trial.nodes, by);
  const { isComplete, state } = await rollBackTrial(trial, `${by} rolled it back.`);
  trial.ended('reverted', `${by} rolled it back. ${state}`, by);
  for (const { link, name } of trial.nodes)
    if (link.adopted !== null) noteIncomplete(context.history, name, link.adopted);
  if (!isComplete) throw new Error(`The rollback is not complete. ${state}`);
  context.history.markVerified(trial.survey.view.name, trial.meta.id);
  return trial.meta.disarmed ? `${state} ${await untilArmed(trial.survey)}` : state;
}
