/** corosync.conf of an adopted cluster: opened, planned and put on trial. open-trial.ts ends the trial. */
import { hostname } from 'node:os';
import { withNewAuthkey } from '../../../../agent/core/changes/edit-conf/new-authkey.ts';
import { whyNotAnnounced } from '../../../../agent/core/changes/edit-conf/plan.ts';
import { model, namesToResolve, parse } from '../../../../agent/core/conf/index.ts';
import { versionOf } from '../../../../agent/core/conf/read-model.ts';
import { nameVersionFirst } from '../../../../agent/core/conf/version-words.ts';
import { runsCorosync, isProxmox } from '../../../../agent/core/health/observation/host-state.ts';
import { Procedure } from '../../../../agent/core/procedure.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { ApplyConfRequest, ApplyPlan, ConfFile, NodeConf, OpenedConf } from '../../api.ts';
import { runReading } from '../../command-scope.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { machinesOf } from '../../fleet/machines.ts';
import type { TrialBaseline, TrialMeta } from '../../../../agent/core/health/observation/trial-state.ts';
import { sharedTextOf, diskTextOf } from '../../read-host/host-reading.ts';
import type { PlacedStep } from '../../operations.ts';
import type { AdoptedHistory } from '../../task-log/adopted-history.ts';
import type { DriverContext } from '../driver.ts';
import { isApplyingConf } from '../follow-trial.ts';
import { listOffMembers } from '../off-nodes/check-change.ts';
import { requireWorkingLinks } from '../test-links.ts';
import type { Fencing } from './active-ha.ts';
import { askFencing, withSbd } from './fencing.ts';
import { nextVersionOf, planAdopted, staysUnversioned } from './plan.ts';
import { holdAgainstFirewall } from '../proxmox/firewall-flows.ts';
import { askSbd, checkTimers, judgeFencing, stepOf, whyNotWhileArmed } from './self-fencing.ts';
import { digestOf, surveyCluster, whyNotChanged, type Survey } from './survey.ts';
import { applyOf } from './open-trial.ts';
import { listNodeTimers } from './trial/dependent-timers.ts';
import { preflightTrial } from './trial/preflight.ts';
import { OTHER_TRIAL_CHECK } from './trial/trial-host.ts';
import {
  ANOTHER_TRIAL_IS_OPEN,
  awaitConfirmation,
  HEALTH_STEP,
  runTrial,
  trialSteps,
  type TrialRequest,
} from './trial/trial.ts';

const ASK_MS = 20_000;

/** Rejects while another change is on trial on a node. Resolves to a warning for each trial that has lost its rollback timer. */
async function askOtherTrials({ nodes }: Pick<Survey, 'nodes'>): Promise<string[]> {
  const running = nodes.filter(({ facts }) => runsCorosync(facts.observation));
  const answers = await Promise.all(running.map(({ host }) => host.shell(OTHER_TRIAL_CHECK, ASK_MS)));
  return running.flatMap(({ name }, at) =>
    answers[at]?.endsWith('left') === true
      ? [
          `${name} has an earlier unconfirmed change whose rollback timer is not running. If you apply now, the new change will be rejected, and the timer for the earlier change will be restarted.`,
        ]
      : [],
  );
}

const fileOf = (text: string): ConfFile => ({ text, digest: digestOf(text), configVersion: versionOf(text) });

/** The cluster's file, and what every node has. Rejects when no node answers. */
export async function openAdopted(context: DriverContext, clusterId: string): Promise<OpenedConf> {
  const wasApplying = isApplyingConf(context, clusterId);
  const survey = await surveyCluster(context.fleet, clusterId);
  const nodes = survey.view.members.map((member): NodeConf => {
    const facts = survey.nodes.find(({ nodeId }) => nodeId === member.nodeId)?.facts ?? null;
    const { name: nodeName, hostId, runningVersion } = member;
    const local = facts && diskTextOf(facts);
    const tree = facts === null ? null : isProxmox(facts.observation) ? sharedTextOf(facts) : survey.present;
    return {
      nodeName,
      hostId,
      tree: tree === null ? null : { digest: digestOf(tree), configVersion: versionOf(tree) },
      local: local === null ? null : fileOf(local),
      runningVersion,
    };
  });
  const nextVersion = nextVersionOf(survey, context.history.of(survey.view.name), digestOf);
  const isApplying = wasApplying || isApplyingConf(context, clusterId);
  return {
    clusterId,
    file: fileOf(survey.present),
    nodes,
    nextVersion,
    isApplying,
    ...(staysUnversioned(survey, digestOf) && { staysUnversioned: true }),
  };
}

/** Plans an apply of this text. Changes nothing; rejects with why it cannot be done. */
export async function planAdoptedConf(
  fleet: Fleet,
  history: AdoptedHistory,
  clusterId: string,
  wanted: { readonly text: string; readonly baseDigest: string },
): Promise<{ survey: Survey; plan: ApplyPlan; fencing: Fencing | null }> {
  const survey = await surveyCluster(fleet, clusterId, [wanted.text]);
  const open = survey.view.apply;
  if (open !== null)
    throw new Error(
      `${nameVersionFirst(open.version)} by ${open.author} is waiting for confirmation. Confirm it or roll it back first.`,
    );
  if (survey.view.firewallChange) throw new Error(ANOTHER_TRIAL_IS_OPEN);
  const why = whyNotChanged(survey);
  if (why !== null) throw new Error(why);
  const records = history.of(survey.view.name);
  const machines = await machinesOf(fleet, clusterId, [
    ...new Set([wanted.text, survey.running].flatMap((text) => namesToResolve(parse(text)))),
  ]);
  // The survey has just read the nodes again. The demo does not simulate the update of a node that returns.
  const off = survey.view.simulated === true ? [] : listOffMembers(fleet.cluster(clusterId));
  const plan = planAdopted({ ...survey, machines, off }, { ...wanted, editedMs: null }, records, digestOf);
  if (!plan.ok) throw new Error(plan.error);
  const step = stepOf(survey, plan.value);
  const timers = checkTimers(survey, step);
  if (timers.refusal !== null) throw new Error(timers.refusal);
  const [sbd, fencing, preflight, leftTrials] = await Promise.all([
    askSbd(survey),
    askFencing(survey),
    preflightTrial(survey, plan.value),
    askOtherTrials(survey),
  ]);
  const { refusal, warnings } = await judgeFencing(survey, step, sbd);
  if (refusal !== null) throw new Error(refusal);
  if (!preflight.ok) throw new Error(preflight.error);
  const blocked =
    survey.view.capabilities.firewall === 'pve-firewall'
      ? await holdAgainstFirewall(fleet, survey, plan.value.text)
      : [];
  return {
    survey,
    plan: {
      ...withNewAuthkey(plan.value, preflight.value.authkeyFault),
      ...(preflight.value.isRollbackUnsafe && { isRollbackUnsafe: true }),
      warnings: [
        ...preflight.value.warnings,
        ...plan.value.warnings,
        ...timers.warnings,
        ...warnings,
        ...blocked,
        ...leftTrials,
      ],
    },
    fencing: withSbd(fencing, sbd),
  };
}

type SignedRequest = ApplyConfRequest & { readonly author: string };

/** Plans again, and rejects unless that gives the plan which the user has seen. Changes nothing. */
export async function prepareApply(
  fleet: Fleet,
  history: AdoptedHistory,
  clusterId: string,
  request: SignedRequest,
): Promise<{ survey: Survey; trialRequest: TrialRequest }> {
  const { survey, plan, fencing } = await planAdoptedConf(fleet, history, clusterId, request);
  if (plan.method !== request.method)
    throw new Error('The change can no longer be applied with the planned method. Review the plan again.');
  if (digestOf(survey.present) !== plan.baseDigest)
    throw new Error('corosync.conf has changed since the plan was created.');
  const renumbered = whyNotAnnounced(plan, request.version);
  if (renumbered !== null) throw new Error(renumbered);
  const disarm = request.disarmHa === true ? (fencing?.disarm ?? null) : null;
  const staysArmed = survey.manager === 'proxmox' && fencing !== null && disarm === null;
  const reset = staysArmed ? whyNotWhileArmed(survey, stepOf(survey, plan)) : null;
  if (reset !== null) throw new Error(reset);
  await requireWorkingLinks(fleet, clusterId, survey.running, { ...request, text: plan.text });
  const { author, confirmWithinMs } = request;
  const listed = new Set(model(parse(plan.text)).nodelist.map(({ nodeId }) => nodeId));
  const without = survey.nodes.filter(({ nodeId }) => !listed.has(nodeId)).map(({ nodeId }) => nodeId);
  const trialRequest = {
    plan,
    author,
    leader: hostname(),
    confirmWithinMs,
    without,
    disarm,
    staysArmed,
    timers: request.raiseTimers === true ? listNodeTimers(survey, plan.text) : undefined,
    comparesHealth: true,
  };
  return { survey, trialRequest };
}

/** Puts the text on trial. Resolves when every node runs it; from then on each rolls back unless it is confirmed. */
export async function applyAdopted(
  fleet: Fleet,
  history: AdoptedHistory,
  clusterId: string,
  request: SignedRequest,
  watch: { readonly onStep: (step: PlacedStep) => void; readonly signal: AbortSignal },
): Promise<void> {
  const { survey, trialRequest } = await runReading(() => prepareApply(fleet, history, clusterId, request));
  const { author, confirmWithinMs, disarm, plan, timers } = trialRequest;
  const where = survey.nodes[0]?.name ?? survey.view.name;
  const procedure = new Procedure([...trialSteps(survey, plan, disarm, timers), HEALTH_STEP], {
    onStep: (step) => watch.onStep({ ...step, where }),
    signal: watch.signal,
  });
  const texts = { before: survey.present, after: plan.text };
  const begun: string[] = [];
  const onArmed = (meta: TrialMeta, baseline: TrialBaseline): void => {
    history.begin(survey.view.name, { ...applyOf(meta), ...texts, confirmWithinMs, baseline });
    begun.push(meta.id);
  };
  const startedMs = Date.now();
  try {
    const trial = await runTrial(survey, { ...trialRequest, onArmed }, procedure, watch.signal);
    await awaitConfirmation(trial);
    await Promise.all(survey.nodes.map(({ link }) => link.inspect().catch(() => null)));
  } catch (error) {
    const reason = messageOf(error);
    const { fromVersion, version, method } = plan;
    const changes = plan.changes.map((change) => change.sentence);
    const unarmed = {
      id: `failed-${startedMs}`,
      author,
      leader: hostname(),
      startedMs,
      fromVersion,
      version,
      method,
      changes,
    };
    // How a trial ended is learned from the nodes (note-ended.ts).
    if (begun.length === 0) {
      history.add(survey.view.name, {
        ...unarmed,
        ...texts,
        endedMs: Date.now(),
        outcome: 'refused',
        reason,
        by: author,
      });
    }
    throw error;
  }
}
