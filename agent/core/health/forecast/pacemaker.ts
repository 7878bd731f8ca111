/** The forecast for the resources of Pacemaker: the answer of its scheduler, where the evidence supports each step. Pure. */
import { describeObstacles } from '../checks/pacemaker-words.ts';
import type { PacemakerStatus } from '../observation/observation.ts';
import type { Transition } from '../observation/pacemaker-facts.ts';
import { diagnoseIn, listNeeds, type Diagnose, type Diagnosis, type Scene } from '../pacemaker/why-stopped.ts';
import {
  applyTransition,
  GUEST_AGENT,
  isService,
  willServe,
  withGuestNodes,
  type Outcome,
  type Workload,
} from '../pacemaker/workloads.ts';
import type { Effect } from './effects.ts';
import { withTies } from './pacemaker-ties.ts';
import type { Lack } from './lack.ts';
import type { PacemakerEvidence } from './pacemaker-evidence.ts';

export interface PacemakerLoss {
  readonly status: PacemakerStatus;
  readonly workloads: readonly Workload[];
  /** Null when the scheduler has not answered for this loss. */
  readonly transition: Transition | null;
  /** Pacemaker's names of the nodes that fail or are cut off, and of those that their watchdogs reset. */
  readonly failed: readonly string[];
  readonly reset: readonly string[];
  readonly isQuorate: boolean;
  readonly isShutdown: boolean;
  readonly isDrained?: boolean;
}

/** The step that keeps a resource from being recovered, or that could not be checked. */
type Blocker =
  | { readonly kind: 'quorum' | 'unanswered' }
  | { readonly kind: 'fencing'; readonly lack: Lack }
  /** `said`: the scheduler's own reasons. */
  | { readonly kind: 'scheduler'; readonly diagnosis: Diagnosis; readonly said: readonly string[] }
  /** `root`: the resource that needs it, which may be one that this resource depends on. */
  | { readonly kind: 'target'; readonly lack: Lack; readonly root: Workload };

export interface ResourcePrediction extends Effect {
  readonly workload: Workload;
  readonly blocker?: Blocker;
}

const NO_ACTIONS: Transition = { actions: [], fenced: [] };

/** Null if it keeps running as it is. */
function compare(workload: Workload, after: Outcome): ResourcePrediction | null {
  const own = { name: workload.id, workload };
  const gained = after.nodes.filter((node) => !workload.nodes.includes(node));
  const promoted = after.promotedOn.filter((node) => !workload.promotedOn.includes(node));
  if (after.nodes.length === 0) return { ...own, fate: 'stops', to: [] };
  // A new instance sets its promotion score only when it has started, and may then win.
  if (promoted.length > 0) return { ...own, fate: 'promoted', to: [...new Set([...promoted, ...gained])] };
  if (workload.promotedOn.length > 0 && !willServe({ ...workload, needsPromotion: true }, after))
    return { ...own, fate: 'demoted', to: [] };
  if (gained.length > 0) return { ...own, fate: 'moves', to: gained };
  return after.startedOn.length > 0 ? { ...own, fate: 'restarts', to: after.startedOn } : null;
}

function explainStop({ lacksPromotion, reason, root }: Diagnosis, workload: Workload): Pick<Effect, 'reason'> {
  const clause =
    reason.kind === 'placement' && reason.isComplete ? describeObstacles(reason.obstacles, lacksPromotion) : '';
  if (reason.kind === 'unmanaged')
    return {
      reason:
        root.id === workload.id
          ? 'Pacemaker does not manage it.'
          : `It depends on ${root.id}, which Pacemaker does not manage.`,
    };
  return clause === '' ? {} : { reason: `No other node takes it: ${clause}.` };
}

const hinder = (
  prediction: ResourcePrediction,
  fate: 'stops' | 'unknown',
  reason: string,
  blocker: Blocker,
): ResourcePrediction => ({
  ...prediction,
  ...('lack' in blocker && blocker.lack.needsStart && { attempt: { fate: prediction.fate, to: prediction.to } }),
  fate,
  to: [],
  reason,
  blocker,
});

type CheckTarget = (workload: Workload, node: string) => Lack | null;

/** After a failed start the scheduler tries the next node, so the resource stays down for certain only if every node lacks something. */
function checkTargets(prediction: ResourcePrediction, spare: readonly string[], check: CheckTarget) {
  const { fate, to, workload: root } = prediction;
  const isLastCopy = !root.isClone || root.nodes.every((node) => !spare.includes(node));
  const lacks = fate === 'moves' && isLastCopy ? to.flatMap((node) => check(root, node) ?? []) : [];
  const lack = lacks.find(({ isKnown }) => isKnown) ?? lacks[0];
  if (lack === undefined) return prediction;
  const blocker = { kind: 'target', lack, root } as const;
  if (!lack.isKnown) return hinder(prediction, 'unknown', lack.reason, blocker);
  return spare.every((node) => check(root, node)?.isKnown === true)
    ? hinder(prediction, 'stops', lack.reason, blocker)
    : hinder(prediction, 'unknown', `${lack.reason} Pacemaker may then try another node.`, blocker);
}

function markUntested(prediction: ResourcePrediction, evidence: PacemakerEvidence): ResourcePrediction {
  const { fate, to, workload } = prediction;
  const isTested =
    fate !== 'moves' || !isService(workload) || to.every((node) => evidence.isStartTested(workload, node));
  return isTested ? prediction : { ...prediction, isUntested: true };
}

/** crm_simulate takes a node down without the request for its shutdown, so it ignores shutdown-lock. Clones and bundles get no lock. */
function checkLock(prediction: ResourcePrediction, lost: readonly string[], lack: Lack | null): ResourcePrediction {
  const { fate, workload: root } = prediction;
  const isLockable = !root.isClone && root.containers === undefined && root.purpose !== 'connection';
  return lack !== null && fate === 'moves' && isLockable && root.nodes.every((node) => lost.includes(node))
    ? hinder(prediction, 'stops', lack.reason, { kind: 'target', lack, root })
    : prediction;
}

/** A resource does not start without those that it is ordered after or colocated with. */
function spreadLacks(predictions: readonly ResourcePrediction[], scene: Scene): readonly ResourcePrediction[] {
  const hindered = new Map(predictions.flatMap((own) => (own.blocker?.kind === 'target' ? [[own.workload, own]] : [])));
  if (hindered.size === 0) return predictions;
  const dependents = Map.groupBy(
    predictions.flatMap((own) =>
      own.to.length === 0
        ? []
        : listNeeds(scene, own.workload, own.fate === 'promoted').flatMap(({ kind, other }) =>
            kind === 'apart' ? [] : { own, other },
          ),
    ),
    ({ other }) => other,
  );
  for (const [needed, { blocker, fate }] of hindered)
    for (const { own } of dependents.get(needed) ?? []) {
      if (hindered.has(own.workload) || blocker?.kind !== 'target') continue;
      const reason = `It depends on ${blocker.root.id}. ${blocker.lack.reason}`;
      hindered.set(own.workload, hinder(own, fate === 'stops' ? fate : 'unknown', reason, blocker));
    }
  return predictions.map((own) => hindered.get(own.workload) ?? own);
}

/** Without quorum Pacemaker starts nothing, so the default policy needs no answer of the scheduler. */
function predictUnanswered(loss: PacemakerLoss, gone: readonly string[], policy: string | null): ResourcePrediction[] {
  const startsNothing = !loss.isQuorate && policy !== null && policy !== 'ignore';
  return loss.workloads.flatMap((workload): ResourcePrediction | [] => {
    const own = { name: workload.id, workload, to: [] };
    const isHit = !loss.isQuorate || workload.nodes.some((node) => gone.includes(node));
    if (!isService(workload) || workload.nodes.length === 0 || !isHit) return [];
    const isGone = workload.nodes.every((node) => gone.includes(node));
    if (startsNothing && (isGone || (policy === 'stop' && workload.isManaged)))
      return { ...own, fate: 'stops', blocker: { kind: 'quorum' } };
    const reason = 'The scheduler has not answered for this failure.';
    return { ...own, fate: 'unknown', reason, blocker: { kind: startsNothing ? 'quorum' : 'unanswered' } };
  });
}

/** systemd stops its own services at a shutdown, our agent stops its guests, and an address has nothing to lose. */
const endsInOrder = ({ agent = '' }: Workload): boolean =>
  agent === GUEST_AGENT || /^(systemd|service|lsb):|:IPaddr2?$/.test(agent);

/** Pacemaker leaves an unmanaged resource running when it exits. One that is blocked has a failure instead. */
function markUnmanaged(
  workload: Workload,
  prediction: ResourcePrediction | null,
  lost: readonly string[],
  { inTransientMaintenance }: PacemakerEvidence,
) {
  const { id: name, state, unmanagedOn = [] } = workload;
  const left = unmanagedOn.filter((node) => lost.includes(node));
  if (left.some((node) => inTransientMaintenance.includes(node)))
    return { name, workload, fate: 'unknown', to: [], unmanaged: 'fenced' } as const;
  if (!isService(workload) || state === 'blocked' || left.length === 0) return prediction;
  if (endsInOrder(workload)) {
    // The simulation forgets what a node in maintenance mode has run, but Pacemaker keeps listing it there.
    const stays = prediction?.fate === 'moves' ? ({ fate: 'stops', to: [] } as const) : {};
    return prediction && ({ ...prediction, ...stays, unmanaged: 'stopped' } as const);
  }
  return { ...(prediction ?? { name, workload, fate: 'unknown', to: [] }), unmanaged: 'killed' } as const;
}

/** A resource stops only after those that are ordered after it. The simulation removes the node, and so misses that. */
function markBlocked(predictions: readonly ResourcePrediction[], scene: Scene): readonly ResourcePrediction[] {
  const isUnmanaged = ({ unmanagedOn = [] }: Workload): boolean =>
    unmanagedOn.some((node) => scene.lost.includes(node));
  const waiting = new Set(scene.workloads.filter(isUnmanaged));
  for (const own of waiting)
    for (const { id, kind, other } of listNeeds(scene, own, false))
      if (kind === 'after' || id === '') waiting.add(other);
  return predictions.map((own) => {
    const { workload } = own;
    const isBlocked =
      waiting.has(workload) && !isUnmanaged(workload) && workload.nodes.some((node) => scene.lost.includes(node));
    return isBlocked ? { ...own, fate: 'unknown', to: [], unmanaged: 'blocked' } : own;
  });
}

/** The simulation takes every fencing for a success, but the real recovery waits for it. */
function checkFencing({ failed }: PacemakerLoss, { fenced }: Transition, evidence: PacemakerEvidence) {
  const lacks = failed.flatMap((node) => (fenced.includes(node) && evidence.checkFencing(node)) || []);
  return lacks.find(({ isKnown }) => isKnown) ?? lacks[0] ?? null;
}

/** A sentence, or nothing. The observation of an older release has no scores. */
function describeTies(predictions: readonly Effect[], { ties }: Transition, spare: readonly string[]): string {
  if (predictions.some(({ to }) => to.length > 1)) return ' Among nodes with equal scores, Pacemaker may choose any.';
  const mayTie = ties === undefined && spare.length > 1 && predictions.some(({ to }) => to.length > 0);
  return mayTie ? ' Among equally suitable nodes, Pacemaker may choose another one.' : '';
}

export function predictResources(loss: PacemakerLoss, evidence: PacemakerEvidence) {
  const { failed, isQuorate, isShutdown, status, transition, workloads } = loss;
  const lost = withGuestNodes(status, [...failed, ...loss.reset]);
  if (transition === null) return { resources: predictUnanswered(loss, lost, evidence.quorumPolicy), basis: '' };
  const fencing = checkFencing(loss, transition, evidence);
  const isOnLost = ({ nodes }: Workload): boolean => nodes.some((node) => lost.includes(node));
  const isStuck = (workload: Workload): boolean => fencing?.isKnown === true && isOnLost(workload);
  const outcomes = new Map<Workload, Outcome>();
  const placeOf = (workload: Workload): Outcome => {
    return outcomes.getOrInsertComputed(workload, () =>
      applyTransition(workload, isStuck(workload) ? NO_ACTIONS : transition, lost),
    );
  };
  const { constraints, failedProbes } = evidence;
  const scene = { status, workloads, constraints, failedProbes, lost: failed, placeOf };
  let diagnose: Diagnose | undefined;
  const spare = status.nodes.flatMap(({ name, state }) => (state === 'online' && !lost.includes(name) ? name : []));
  const acted = new Set(transition.actions.map(({ resource }) => resource));
  const touched = workloads.filter(
    (workload) =>
      isOnLost(workload) || [...workload.instances, ...(workload.containers ?? [])].some((id) => acted.has(id)),
  );
  const arrivals = Map.groupBy(touched, (workload) => placeOf(workload).startedOn[0]);
  const checkTarget: CheckTarget = (workload, node) => evidence.checkTarget(workload, node, arrivals.get(node) ?? []);

  function predict(workload: Workload): ResourcePrediction | null {
    // Before a shutdown, the administrator can still save a fence device that no other node may use.
    const matters = isShutdown
      ? workload.isWanted && (isService(workload) || placeOf(workload).nodes.length === 0)
      : isService(workload);
    const prediction = matters && workload.nodes.length > 0 ? compare(workload, placeOf(workload)) : null;
    if (prediction === null) return null;
    if (prediction.to.length > 0)
      return fencing === null
        ? prediction
        : hinder(prediction, 'unknown', fencing.reason, { kind: 'fencing', lack: fencing });
    if (!isQuorate && evidence.quorumPolicy !== 'ignore') return { ...prediction, blocker: { kind: 'quorum' } };
    if (fencing !== null && isStuck(workload))
      return { ...prediction, reason: fencing.reason, blocker: { kind: 'fencing', lack: fencing } };
    const diagnosis = (diagnose ??= diagnoseIn(scene))(workload);
    const blocker = { kind: 'scheduler', diagnosis, said: placeOf(diagnosis.root).reasons } as const;
    return { ...prediction, ...explainStop(diagnosis, workload), blocker };
  }

  // An instance that has failed may still be running, and then stops with its node.
  const withFailed = (workload: Workload): Workload => {
    const failedOn = (workload.failedOn ?? []).filter((node) => lost.includes(node));
    return failedOn.length === 0 ? workload : { ...workload, nodes: [...workload.nodes, ...failedOn] };
  };
  const predictions = isShutdown
    ? workloads.map(withFailed).flatMap((workload) => markUnmanaged(workload, predict(workload), lost, evidence) ?? [])
    : touched.flatMap((workload) => predict(workload) ?? []);
  const assumed = fencing === null ? transition.fenced : [];
  const lock = isShutdown && !loss.isDrained ? evidence.shutdownLock : null;
  const checked = withTies(predictions, transition, scene, spare).map((own) =>
    checkTargets(checkLock(own, failed, lock), spare, checkTarget),
  );
  const resources = spreadLacks(isShutdown && !loss.isDrained ? markBlocked(checked, scene) : checked, scene).map(
    (own) => markUntested(own, evidence),
  );
  const hopes = [
    ...(assumed.length === 0 ? [] : [`the fencing of ${assumed.join(', ')}`]),
    ...(resources.some(({ to }) => to.length > 0) ? ['each start'] : []),
  ];
  const assumption =
    hopes.length === 0 ? '' : ` It assumes that ${hopes.join(' and ')} succeed${hopes.length > 1 ? '' : 's'}.`;
  return { resources, basis: `Predicted by crm_simulate.${assumption}${describeTies(resources, transition, spare)}` };
}
