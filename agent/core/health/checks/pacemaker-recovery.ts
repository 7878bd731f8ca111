/** The fourth check on Pacemaker: the scheduler would recover each resource if its node failed. Pure. */
import { listed } from '../../conf/named-node.ts';
import { diagnoseIn, type Diagnosis, type Obstacle } from '../pacemaker/why-stopped.ts';
import {
  applyTransition,
  isNodeMonitor,
  isService,
  willServe,
  withGuestNodes,
  type Outcome,
  type Workload,
} from '../pacemaker/workloads.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import { reportFault } from '../faults/fault.ts';
import { pacemakerFault, type PacemakerFaultId } from '../faults/pacemaker.ts';
import { withFate, type Finding } from '../finding.ts';
import type { Transition } from '../observation/pacemaker-facts.ts';
import { answerFor, type CheckResult } from './answers.ts';
import { findCoverage } from './pacemaker-fencing.ts';
import { removeObstacles } from './pacemaker-fixes.ts';
import { describeScene, isServing, mergeResults } from './pacemaker-running.ts';
import {
  describeObstacles,
  distinct,
  findMainObstacle,
  keyOfObstacle,
  listSome,
  quoteObstacles,
  SHOW_SCORES,
} from './pacemaker-words.ts';

/** A resource that the loss of a node would take down. */
interface Casualty extends Diagnosis {
  readonly workload: Workload;
  readonly node: string;
  /** The scheduler's own reasons. */
  readonly said: readonly string[];
}

const FAULTS: Readonly<Record<Obstacle['kind'], PacemakerFaultId>> = {
  'fail-count': 'failover-fail-count',
  probe: 'no-failover',
  ban: 'failover-banned',
  condition: 'no-failover',
  unavailable: 'no-spare-node',
  constraint: 'resource-pinned',
};

const isExplained = ({ reason }: Diagnosis): boolean => reason.kind === 'placement' && reason.isComplete;

function report(cluster: PacemakerCluster, first: Casualty, all: readonly Casualty[]): Finding {
  const { lacksPromotion, node, reason, root, said } = first;
  const subjects = distinct(all.map(({ workload }) => workload.id));
  const obstacles = reason.kind === 'placement' ? reason.obstacles : [];
  const known = describeObstacles(obstacles);
  const summary = `${listSome(subjects)} cannot fail over from ${node}`;
  const workloads = withFate(subjects, 'unprotected');
  const evidence = quoteObstacles(cluster, obstacles);
  if (!isExplained(first)) {
    const cause = lacksPromotion ? `promote no other instance of ${root.id}` : `start ${root.id} on no other node`;
    return reportFault(pacemakerFault('no-failover'), {
      message: `${summary}: Pacemaker would ${cause}.`,
      detail: known && `Also, ${known}.`,
      workloads,
      summary,
      subjects,
      evidence: [
        ...evidence,
        ...said.map((text) => ({ node: cluster.nameOf(node), text: `crm_simulate stops ${root.id} due to ${text}.` })),
      ],
      remedy: {
        text: lacksPromotion
          ? 'Check that another instance is running and in sync, so that its agent sets a promotion score.'
          : 'Check the scores, the constraints and the capacity of the other nodes.',
        command: SHOW_SCORES,
      },
    });
  }
  const main = findMainObstacle(obstacles) ?? 'constraint';
  return reportFault(pacemakerFault(FAULTS[main]), {
    message: `${summary}: ${known || 'there is no other node'}.`,
    summary,
    subjects,
    workloads,
    nodes:
      main === 'unavailable'
        ? obstacles.flatMap((obstacle) => (obstacle.kind === main ? cluster.nameOf(obstacle.node) : []))
        : [],
    evidence,
    remedy: obstacles.length === 0 ? null : removeObstacles(cluster, obstacles),
  });
}

function describeRecovery(workload: Workload, node: string, { nodes, promotedOn, startedOn }: Outcome): string {
  if (promotedOn.length > 0) return `If ${node} failed, it would be promoted on ${listed(promotedOn)}.`;
  return `If ${node} failed, it would ${startedOn.length > 0 ? 'start' : 'keep running'} on ${listSome(startedOn.length > 0 ? startedOn : nodes)}.`;
}

function simulateLoss(cluster: PacemakerCluster, running: readonly Workload[], node: string, transition: Transition) {
  const { status, workloads } = cluster;
  const lost = withGuestNodes(status, [node]);
  const outcomes = new Map(workloads.map((workload) => [workload, applyTransition(workload, transition, lost)]));
  const placeOf = (workload: Workload): Outcome =>
    outcomes.get(workload) ?? applyTransition(workload, transition, lost);
  const diagnose = diagnoseIn({ ...describeScene(cluster), lost: [node], placeOf });
  const casualties = running
    .filter((workload) => !willServe(workload, placeOf(workload)))
    .map((workload): Casualty => {
      const diagnosis = diagnose(workload);
      return { ...diagnosis, workload, node, said: placeOf(diagnosis.root).reasons };
    });
  return { casualties, placeOf };
}

export function checkRecovery(cluster: PacemakerCluster): (CheckResult | Finding)[] {
  const { forecast, status, workloads } = cluster;
  // A resource that Pacemaker is about to stop needs no recovery.
  const running = workloads.filter(
    (workload) =>
      isService(workload) &&
      !isNodeMonitor(workload) &&
      workload.isWanted &&
      workload.isManaged &&
      isServing(workload, workload) &&
      (forecast?.isCurrent !== true || isServing(workload, applyTransition(workload, forecast.next))),
  );
  const isSettled = status.nodes.every(({ state }) => state !== 'unclean');
  const casualties: Casualty[] = [];
  const answers = new Map<Workload, CheckResult[]>();
  for (const { name } of status.nodes.filter((node) => status.containers?.[node.name] === undefined)) {
    const hosts = withGuestNodes(status, [name]);
    const here = running.filter((workload) =>
      (workload.needsPromotion ? workload.promotedOn : workload.nodes).some((node) => hosts.includes(node)),
    );
    const transition = isSettled ? forecast?.losses[name] : undefined;
    const loss = transition && simulateLoss(cluster, running, name, transition);
    // An old forecast stands only while its cause is still there, so that a finding neither flickers nor outlives its fix.
    casualties.push(
      ...(loss?.casualties ?? []).filter(
        (casualty) =>
          forecast?.isCurrent === true ||
          isExplained(casualty) ||
          cluster.wasReported(casualty.workload.id, 'no-failover'),
      ),
    );
    const { kind } = findCoverage(cluster, name);
    for (const workload of here.filter((candidate) => answers.get(candidate)?.[0]?.answer !== 'unknown')) {
      const isKnown = loss !== undefined && forecast?.isCurrent === true && kind !== 'unknown';
      answers.set(
        workload,
        isKnown
          ? answerFor('recovery', 'yes', [workload.id], describeRecovery(workload, name, loss.placeOf(workload)))
          : answerFor('recovery', 'unknown', [workload.id]),
      );
    }
  }
  // One ban or one standby often affects several resources.
  const causeOf = (casualty: Casualty): string =>
    `${casualty.node} ${casualty.reason.kind === 'placement' && isExplained(casualty) ? casualty.reason.obstacles.map((obstacle) => `${keyOfObstacle(obstacle)} ${obstacle.node}`).join() : casualty.root.id}`;
  const found = [...Map.groupBy(casualties, causeOf).values()].flatMap((same) =>
    same.slice(0, 1).map((first) => report(cluster, first, same)),
  );
  return [...found, ...mergeResults([...answers.values()].flat())];
}
