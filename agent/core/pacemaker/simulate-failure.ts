/** Asks Pacemaker what it would do if nodes failed, or if one shut down. What if and may-stop read the answer. Pure. */
import { listed } from '../conf/named-node.ts';
import { describeObstacles } from '../health/checks/pacemaker-words.ts';
import type { Effect, FailureForecast, NodeLoss } from '../health/failure-forecast.ts';
import type { PacemakerStatus } from '../health/observation/observation.ts';
import type { Transition } from '../health/observation/pacemaker-facts.ts';
import { GUEST_AGENT } from './configuration.ts';
import { readSimulation, simulationScript } from './simulation.ts';
import { diagnoseIn, type Diagnosis } from '../health/pacemaker/why-stopped.ts';
import {
  applyTransition,
  isService,
  listWorkloads,
  withGuestNodes,
  type Outcome,
  type Workload,
} from '../health/pacemaker/workloads.ts';

export function failureScript({ isQuorate, isShutdown, lost }: NodeLoss): string {
  const ids = lost.map(({ nodeId }) => nodeId).join('|') || '0';
  return simulationScript([
    'report',
    `for name in $(names '${ids}'); do set -- "$@" ${isShutdown ? '--node-down' : '--node-fail'} "$name"; done`,
    // crm_simulate 2.1 ignores its option --quorum unless a node changes too.
    `sed -i 's/ have-quorum="[^"]*"/ have-quorum="${Number(isQuorate)}"/' "$CIB_file"`,
    // Pacemaker 3.0.0 prints no result of a simulation with --node-down, so that is a call of its own.
    ...(isShutdown
      ? ['simulate "$@" --save-input "$CIB_file.next" >/dev/null && mv "$CIB_file.next" "$CIB_file" && set --']
      : []),
    String.raw`simulate --run "$@" && printf '\f'`,
  ]);
}

function compare({ id: name, ...before }: Workload, after: Outcome): Effect[] {
  const gained = after.nodes.filter((node) => !before.nodes.includes(node));
  const promoted = after.promotedOn.filter((node) => !before.promotedOn.includes(node));
  if (after.nodes.length === 0) return [{ name, fate: 'stops', to: [] }];
  if (promoted.length > 0) return [{ name, fate: 'promoted', to: promoted }];
  if (before.promotedOn.length > 0 && after.promotedOn.length === 0) return [{ name, fate: 'demoted', to: [] }];
  if (gained.length > 0) return [{ name, fate: 'moves', to: gained }];
  return after.startedOn.length > 0 ? [{ name, fate: 'restarts', to: after.startedOn }] : [];
}

function explainStop({ reason }: Diagnosis): Pick<Effect, 'reason'> {
  const clause = reason.kind === 'placement' && reason.isComplete ? describeObstacles(reason.obstacles) : '';
  if (reason.kind === 'unmanaged') return { reason: 'Pacemaker does not manage it.' };
  return clause === '' ? {} : { reason: `No other node takes it: ${clause}.` };
}

/** systemd stops its own services at a shutdown, our agent stops its guests, and an address has nothing to lose. */
const endsInOrder = ({ agent = '' }: Workload): boolean =>
  agent === GUEST_AGENT || /^(systemd|service|lsb):|:IPaddr2?$/.test(agent);

/** Pacemaker leaves an unmanaged resource running when it exits. One that is blocked has a failure instead. */
function markUnmanaged(workload: Workload, effects: readonly Effect[], lost: readonly string[]): readonly Effect[] {
  const { id: name, state, unmanagedOn = [] } = workload;
  if (!isService(workload) || state === 'blocked' || !unmanagedOn.some((node) => lost.includes(node))) return effects;
  if (endsInOrder(workload)) return effects.map((effect) => ({ ...effect, unmanaged: 'stopped' }));
  return [{ ...(effects[0] ?? { name, fate: 'unknown', to: [] }), unmanaged: 'killed' }];
}

/** Null where no Pacemaker runs. Throws when crm_simulate has given no result. */
export function readFailureForecast(
  printed: string,
  loss: NodeLoss,
  unfenceable: readonly number[],
): FailureForecast | null {
  if (printed.trim() === '') return null;
  const { statusAt, transitionAt } = readSimulation(printed);
  return describeTransition(statusAt(0), transitionAt(1), loss, unfenceable);
}

/**
 * `unfenceable`: the ids of the nodes that Pacemaker cannot fence. The simulation takes every fencing for a success, but the real
 * recovery would wait for it.
 */
export function describeTransition(
  status: PacemakerStatus,
  transition: Transition,
  loss: NodeLoss,
  unfenceable: readonly number[],
): FailureForecast {
  const failed = status.nodes.filter(({ nodeId }) => loss.lost.some((node) => node.nodeId === nodeId));
  const names = failed.map(({ name }) => name);
  const stuck = failed.flatMap(({ name, nodeId }) =>
    transition.fenced.includes(name) && unfenceable.includes(nodeId ?? 0) ? name : [],
  );
  const lost = withGuestNodes(status, names);
  const isStuck = ({ nodes }: Workload): boolean => stuck.length > 0 && nodes.some((node) => lost.includes(node));
  const placeOf = (workload: Workload): Outcome =>
    applyTransition(workload, isStuck(workload) ? { actions: [], fenced: [] } : transition, lost);
  const workloads = listWorkloads(status);
  const diagnose = diagnoseIn({ status, workloads, constraints: undefined, lost: names, placeOf });
  // Before a shutdown, the administrator can still save a fence device that no other node may use.
  const matters = (workload: Workload): boolean =>
    loss.isShutdown
      ? workload.isWanted && (isService(workload) || placeOf(workload).nodes.length === 0)
      : isService(workload);
  // An instance that has failed may still be running, and then stops with its node.
  const withFailed = (workload: Workload): Workload => ({
    ...workload,
    nodes: [...workload.nodes, ...(workload.failedOn ?? []).filter((node) => lost.includes(node))],
  });
  const predict = (workload: Workload): Effect[] =>
    (matters(workload) && workload.nodes.length > 0 ? compare(workload, placeOf(workload)) : []).map((effect) => {
      if (effect.to.length > 0 || !loss.isQuorate) return effect;
      const reason = `Pacemaker cannot fence ${listed(stuck)}, so it does not recover the resource.`;
      return { ...effect, ...(isStuck(workload) ? { reason } : explainStop(diagnose(workload))) };
    });
  const effects = loss.isShutdown
    ? workloads.map(withFailed).flatMap((workload) => markUnmanaged(workload, predict(workload), lost))
    : workloads.flatMap(predict);
  const assumed = transition.fenced.filter((node) => !stuck.includes(node));
  const assumption = assumed.length === 0 ? '' : ` It assumes that the fencing of ${assumed.join(', ')} succeeds.`;
  return { effects, basis: `Predicted by crm_simulate.${assumption}` };
}

/** may-stop counts the votes itself, so the simulation takes quorum for granted. */
export const shutdownOf = (node: NodeLoss['lost'][number]): NodeLoss => ({
  lost: [node],
  isQuorate: true,
  isShutdown: true,
});
