/**
 * A file on trial on an adopted cluster, from the app's side: every node's rollback timer is armed before the first file is
 * changed, so whatever happens to this app or to the network, each node rolls back by its own clock.
 */
import { SEE_HEALTH } from '../../../../../agent/core/conf/repair-advice.ts';
import { randomUUID } from 'node:crypto';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { versionOf } from '../../../../../agent/core/conf/read-model.ts';
import { isOrAre } from '../../../../../agent/core/counted.ts';
import { describeLosses } from '../../../../../agent/core/health/baseline/compare.ts';
import { hasSafeRollback } from '../../../../../agent/core/health/baseline/preflight.ts';
import { changesQDevice } from '../../../../../agent/core/health/baseline/promises.ts';
import { evidenceTimeouts } from '../../../../../agent/core/health/baseline/timeouts.ts';
import { runsCorosync, runsPacemaker, clockOf } from '../../../../../agent/core/health/observation/host-state.ts';
import type { Procedure, Say } from '../../../../../agent/core/procedure.ts';
import { messageOf } from '../../../../../agent/core/result.ts';
import { withFullStop } from '../../../../../agent/core/typography.ts';
import { newAuthkey } from '../../../../../agent/os/authkey.ts';
import type { ApplyPlan } from '../../../api.ts';
import type { TrialBaseline, TrialMeta } from '../../../../../agent/core/health/observation/trial-state.ts';
import { sharedTextOf, diskTextOf } from '../../../read-host/host-reading.ts';
import type { Disarmed } from '../active-ha.ts';
import { DISARM_COMMANDS, disarmHa, HA_STEP_MS } from '../disarm.ts';
import { nodesWithHa } from '../fencing.ts';
import { digestOf, type Survey, type SurveyedNode } from '../survey.ts';
import { until } from '../wait.ts';
import { describeTimerChange, mergeTimers, raiseTimers, timersStep } from './dependent-timers.ts';
import { effectTrial, readBackTrial, throwIfRolledBack } from './effect.ts';
import { takeSnapshot } from './health.ts';
import { LEASE_S, renewLease } from './lease.ts';
import { rollbackFileOf } from './preflight.ts';
import { graceS, type NodeTimers, type TimerSettings } from './timer-settings.ts';
import { onAll } from '../on-nodes.ts';
import { takeBack, type RunningTrial } from './trial-end.ts';
import { waitForBaseline } from './verify.ts';

/** pmxcfs installs a new file within 2 s (measured). */
const PMXCFS_MS = 15_000;

export interface TrialRequest {
  readonly plan: ApplyPlan;
  readonly author: string;
  readonly leader: string;
  /** Milliseconds in which it must be confirmed once it runs everywhere. */
  readonly confirmWithinMs: number;
  /** Nodes that the new file does not name: they take no part. */
  readonly without?: readonly number[];
  /** A node that joins brings the votes that are missing: the members alone are not asked for quorum. */
  readonly quorumComesLater?: boolean;
  /** High availability that is to be disarmed for the time of the trial. */
  readonly disarm?: Disarmed | null;
  /** The HA watchdog of Proxmox VE stays armed, so a rollback must begin sooner. */
  readonly staysArmed?: boolean;
  /** The timers that are raised before the file is installed, by node ID. */
  readonly timers?: ReadonlyMap<number, NodeTimers> | undefined;
  /** Ends with the step HEALTH_STEP. A join or a removal checks its own result. */
  readonly comparesHealth?: boolean;
  /** Recorded before, by `takeBaseline`. */
  readonly baseline?: TrialBaseline;
  /** Every node is armed, and nothing is changed yet. */
  readonly onArmed?: (meta: TrialMeta, baseline: TrialBaseline) => void;
}

/** The steps of a trial, for the procedure's list. */
export function trialSteps(
  { manager }: Pick<Survey, 'manager'>,
  { createsAuthkey, method }: ApplyPlan,
  disarm: Disarmed | null = null,
  timers: ReadonlyMap<number, NodeTimers> = new Map(),
) {
  const conf = manager === 'proxmox' ? '/etc/pve/corosync.conf' : '/etc/corosync/corosync.conf';
  const effect = {
    reload: { title: 'Load the file on every node', command: 'corosync-cfgtool -R' },
    'rolling-restart': { title: 'Restart Corosync on one node at a time', command: 'systemctl restart corosync' },
    'whole-restart': { title: 'Restart Corosync on all nodes together', command: 'systemctl restart corosync' },
  }[method];
  return [
    {
      id: 'arm',
      title: 'Record the current health, and start the rollback timer on every node',
      command: 'corosync-quorumtool -s && corosync-cfgtool -s',
    },
    ...(disarm === null ? [] : [disarmStep(disarm)]),
    ...(timers.size === 0 ? [] : [timersStep(mergeTimers(timers))]),
    ...(createsAuthkey ? [AUTHKEY_STEP] : []),
    {
      id: 'install',
      title: 'Install the new corosync.conf, and keep the old one as corosync.conf.bak',
      command: `cp ${conf} ${conf}.bak && mv ${conf}.new ${conf}`,
    },
    { id: 'effect', ...effect },
    { id: 'read-back', title: 'Check the running configuration on every node', command: 'corosync-cmapctl' },
  ];
}

const AUTHKEY_STEP = { id: 'authkey', title: 'Install a new authkey on every node', command: 'corosync-keygen' };

export const HEALTH_STEP = {
  id: 'health',
  title:
    'Wait until every node receives the Corosync token, and compare the cluster health before and after the change',
  command: 'corosync-cmapctl -m stats -g stats.srp.orf_token_rx && corosync-cfgtool -s',
} as const;

const disarmStep = ({ by }: Disarmed) => ({
  id: 'disarm',
  title: `${by === 'pacemaker' ? 'Put Pacemaker into maintenance mode' : 'Disarm HA'} until the change is confirmed or rolled back`,
  command: DISARM_COMMANDS[by].disarm,
});

export const NOT_EVERY_NODE_TOOK_PART = 'At least one node could not be prepared for the change.';

/** Arms every node. When one cannot, those that are armed are let go and nothing is changed. */
async function armTrial(survey: Survey, request: TrialRequest, say: Say): Promise<RunningTrial> {
  const { plan, confirmWithinMs, without = [], quorumComesLater = false, disarm = null } = request;
  const proxmox = survey.manager === 'proxmox';
  // A node that is not in the ring keeps its old file, as the plan says.
  const nodes = survey.nodes.filter(
    ({ nodeId, facts }) => !without.includes(nodeId) && runsCorosync(facts.observation),
  );
  const meta: TrialMeta = {
    id: randomUUID(),
    author: request.author,
    leader: request.leader,
    startedMs: Date.now(),
    fromVersion: plan.fromVersion,
    version: plan.version,
    method: plan.method,
    changes: [
      ...plan.changes.map((change) => change.sentence),
      ...mergeTimers(request.timers ?? new Map()).map(describeTimerChange),
    ],
    confirmWithinMs,
    nodes: nodes.map(({ nodeId }) => nodeId),
    disarmed: disarm !== null,
  };
  const baseline = request.baseline ?? (await takeBaseline(survey, nodes, plan, disarm !== null));
  const settings = new Map<number, TimerSettings>();
  const trial: RunningTrial = { meta, nodes, settings, baseline, survey, quorumComesLater };
  const results = await Promise.allSettled(
    nodes.map(async (node, turn) => {
      const { facts, host, name, nodeId } = node;
      const backText = rollbackFileOf(survey, node, plan);
      const own: TimerSettings = {
        id: meta.id,
        proxmox,
        method: plan.method,
        original: digestOf((proxmox ? sharedTextOf(facts) : diskTextOf(facts)) ?? ''),
        after: digestOf(plan.text),
        version: plan.version,
        backVersion: versionOf(backText) ?? 0,
        earlier: nodes.slice(0, turn).map((other) => other.nodeId),
        votes: survey.status.members.find((member) => member.nodeId === nodeId)?.votes ?? 1,
        graceS: graceS(survey.running, plan.text, request.staysArmed),
        membershipS: Math.ceil(evidenceTimeouts(survey.running, plan.text).membershipMs / 1000),
        quorumComesLater,
        changesQDevice: changesQDevice(survey.running, plan.text),
        // A failed join or removal must take its node list back in any case.
        hasSafeRollback: request.comparesHealth !== true || hasSafeRollback(plan),
        // A node without Pacemaker could never arm it again.
        disarmed: proxmox || runsPacemaker(facts.observation) ? disarm : null,
        timers: request.timers?.get(nodeId),
      };
      settings.set(nodeId, own);
      await host.arm({ meta, settings: own, baseline, backText, withinS: LEASE_S });
      say(`${name}: the timer is running`);
    }),
  );
  const failed = results.flatMap((result) => (result.status === 'rejected' ? [messageOf(result.reason)] : []));
  try {
    if (failed.length === 0) {
      request.onArmed?.(meta, baseline);
      return trial;
    }
  } catch (error) {
    failed.push(messageOf(error));
  }
  await Promise.allSettled(nodes.map(({ host }) => host.rollBack(meta.id, NOT_EVERY_NODE_TOOK_PART, 5_000)));
  throw new Error(failed.join('; '));
}

export async function takeBaseline(
  { running: before }: Survey,
  nodes: readonly SurveyedNode[],
  { text: after }: ApplyPlan,
  pausesHa: boolean,
): Promise<TrialBaseline> {
  const snapshot = await takeSnapshot(nodes, { depth: 'baseline', before, after, expected: null });
  const silent = nodes.filter(({ nodeId }) => !snapshot.nodes.some((node) => node.nodeId === nodeId));
  if (silent.length > 0) throw new Error(`The health of ${listed(silent.map(({ name }) => name))} could not be read.`);
  const startedS = Object.fromEntries(
    nodes.map(({ facts, nodeId }) => [nodeId, Math.floor(clockOf(facts.observation) / 1000)]),
  );
  return { snapshot, before, after, pausesHa, startedS };
}

function settingsOf({ settings }: RunningTrial, nodeId: number): TimerSettings {
  const found = settings.get(nodeId);
  if (found === undefined) throw new Error(`node ${nodeId} is not part of this change`);
  return found;
}

/** Runs before the file is installed, because pmxcfs then reloads Corosync by itself. */
async function installKey({ meta, nodes }: RunningTrial, say: Say): Promise<void> {
  const key = newAuthkey();
  await onAll(nodes, async ({ host, name }) => {
    await host.installKey(meta.id, key);
    say(`${name}: installed`);
  });
}

/** Puts the file on every node. */
async function installTrial(trial: RunningTrial, say: Say): Promise<void> {
  const { baseline, meta, nodes, survey } = trial;
  if (survey.manager !== 'proxmox') {
    await onAll(nodes, async ({ host, nodeId, name }) => {
      await host.install(settingsOf(trial, nodeId));
      say(`${name}: installed`);
    });
    return;
  }
  const [first, ...others] = nodes;
  if (first === undefined) return;
  // Marked on the others first: from here on each of them is able to take it back.
  await onAll(others, ({ host }) => host.markInstalled(meta.id));
  await first.host.install(settingsOf(trial, first.nodeId));
  say(`${first.name}: written to /etc/pve`);
  const digest = digestOf(baseline.after);
  await onAll(nodes, async ({ host, name }) => {
    await until(PMXCFS_MS, async () =>
      (await host.hasLocal(digest)) ? null : `pmxcfs has not installed the file on ${name}`,
    );
    say(`${name}: installed by pmxcfs`);
  });
}

/** Rejects when the change cannot be kept at all. Any other loss is left to the administrator. */
async function compareTrial(trial: RunningTrial, say: Say, signal: AbortSignal): Promise<void> {
  const { baseline, meta, nodes } = trial;
  // The read-back has just inspected every node.
  const inspected = nodes.map((node) => ({ ...node, facts: node.link.adopted ?? node.facts }));
  const { losses, rows } = await waitForBaseline(
    nodes.map(({ link }) => link),
    baseline,
    { stage: 'trial', isHaAffected: meta.method !== 'reload', inspected },
    (seen) => {
      if (signal.aborted) throw new Error('Canceled.');
      for (const { facts, name } of seen) throwIfRolledBack(trial, name, facts);
    },
  );
  for (const { after, before, label } of rows) say(`${label}: ${before} → ${after}`);
  if (losses.some(({ canOverride }) => !canOverride)) throw new Error(describeLosses(losses));
  for (const { text } of losses) say(text);
}

async function withLease({ meta, nodes }: RunningTrial, work: () => Promise<void>): Promise<void> {
  await work().finally(renewLease(nodes, ({ host }) => host.extend(meta.id, LEASE_S, 'effect')));
}

/** From now on a person is waited for. */
export async function awaitConfirmation(trial: RunningTrial): Promise<void> {
  const seconds = trial.meta.confirmWithinMs / 1000;
  await onAll(trial.nodes, ({ host }) => host.extend(trial.meta.id, seconds, 'confirm'));
}

/** Puts the deadline off while a procedure has something else to do. */
export async function holdTrial(trial: RunningTrial, seconds: number): Promise<void> {
  await onAll(trial.nodes, ({ host }) => host.extend(trial.meta.id, seconds, 'effect'));
}

/** Runs a planned trial up to the moment in which it waits for its confirmation; rolls back when something fails. */
export async function runTrial(
  survey: Survey,
  request: TrialRequest,
  procedure: Procedure,
  signal: AbortSignal,
): Promise<RunningTrial> {
  const trial = await procedure.step('arm', (say) => armTrial(survey, request, say));
  try {
    await withLease(trial, async () => {
      const { disarm = null, timers } = request;
      const nodes = nodesWithHa({ manager: survey.manager, nodes: trial.nodes });
      if (disarm !== null)
        await procedure.step('disarm', () =>
          disarmHa(disarm.by, nodes, ({ host }, command) => host.runHa(trial.meta.id, command, HA_STEP_MS)),
        );
      if (timers !== undefined && timers.size > 0)
        await procedure.step('timers', (say) => raiseTimers(trial.meta.id, trial.nodes, timers, say));
      if (request.plan.createsAuthkey) await procedure.step(AUTHKEY_STEP.id, (say) => installKey(trial, say));
      await procedure.step('install', (say) => installTrial(trial, say));
      await procedure.step('effect', (say) => effectTrial(trial, say, signal));
      await procedure.step('read-back', (say) => readBackTrial(trial, say));
      if (request.comparesHealth === true)
        await procedure.step(HEALTH_STEP.id, (say) => compareTrial(trial, say, signal));
    });
    return trial;
  } catch (error) {
    const reason = withFullStop(messageOf(error));
    throw new Error(`${reason} ${await takeBack(trial, reason, procedure)}`, { cause: error });
  }
}

export const NOT_YET_ON_EVERY_NODE = 'Not every node is running the new file yet. Wait until the countdown begins.';

export const wouldRollBackAlone = (names: readonly string[]): string =>
  `${listed(names)} ${isOrAre(names)} unreachable and would roll back while the other nodes keep the change. Wait until every node is online, or roll back. ${SEE_HEALTH}`;

export const ANOTHER_TRIAL_IS_OPEN = 'Another change is waiting for confirmation. Keep it or roll it back first.';
