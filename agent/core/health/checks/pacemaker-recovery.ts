/** The fourth check on Pacemaker: the forecast for the failure of each node recovers every resource. Pure. */
import type { Diagnosis, Obstacle } from '../pacemaker/why-stopped.ts';
import { applyTransition, isNodeMonitor, isService, withGuestNodes, type Workload } from '../pacemaker/workloads.ts';
import type { ClusterFacts } from '../cluster/facts.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import { reportFault } from '../faults/fault.ts';
import { pacemakerFault, type PacemakerFaultId } from '../faults/pacemaker.ts';
import { adviseOnNoNodeLeft, NO_NODE_LEFT } from '../faults/proxmox-ha.ts';
import { withFate, type Finding } from '../finding.ts';
import { formatTargets } from '../forecast/effects.ts';
import { forecastLoss } from '../forecast/forecast.ts';
import type { Lack } from '../forecast/lack.ts';
import type { ResourcePrediction } from '../forecast/pacemaker.ts';
import { answerFor, type CheckResult } from './answers.ts';
import { removeObstacles } from './pacemaker-fixes.ts';
import { isServing, mergeResults } from './pacemaker-running.ts';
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
  /** The reasons that the scheduler itself gives. */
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
  const known = describeObstacles(obstacles, lacksPromotion);
  // A resource on another node may depend on one that stops, or have to make room for one that moves.
  const isElsewhere = !all.some(({ workload }) =>
    withGuestNodes(cluster.status, [node]).some((own) => workload.nodes.includes(own)),
  );
  const summary = `${listSome(subjects)} ${isElsewhere ? `would stop if ${node} failed` : `cannot fail over from ${node}`}`;
  const workloads = withFate(subjects, 'unprotected');
  const evidence = quoteObstacles(cluster, obstacles);
  if (!isExplained(first)) {
    const cause = lacksPromotion
      ? `promote no other instance of ${root.id}`
      : `${isElsewhere ? 'run' : 'start'} ${root.id} on no ${isElsewhere ? 'remaining' : 'other'} node`;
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

/** A resource whose new node lacks something. */
interface Stranded {
  readonly id: string;
  readonly node: string;
  readonly lack: Lack;
}

function reportLack({ lack, node }: Stranded, all: readonly Stranded[]): Finding {
  const subjects = distinct(all.map(({ id }) => id));
  const summary = `${listSome(subjects)} may not fail over from ${node}`;
  return reportFault(pacemakerFault('no-failover'), {
    message: `${summary}.`,
    detail: lack.reason,
    summary,
    subjects,
    workloads: withFate(subjects, 'unprotected'),
    remedy: lack.remedy ?? null,
  });
}

function reportLostQuorum(subjects: readonly string[], facts: ClusterFacts): Finding {
  return reportFault(NO_NODE_LEFT, {
    message: `${listSome(subjects)} cannot fail over.`,
    detail: 'The remaining nodes would have no quorum.',
    summary: `No failover for ${listSome(subjects)}`,
    subjects,
    workloads: withFate(subjects, 'unprotected'),
    remedy: adviseOnNoNodeLeft(facts),
  });
}

function describeRecovery(workload: Workload, node: string, prediction: ResourcePrediction | undefined): string {
  if (prediction?.fate === 'promoted')
    return `If ${node} failed, it would be promoted on ${formatTargets(prediction.to)}.`;
  return prediction === undefined
    ? `If ${node} failed, it would keep running on ${listSome(workload.nodes.filter((own) => own !== node))}.`
    : `If ${node} failed, it would start on ${formatTargets(prediction.to)}.`;
}

/** Returns null if a finding already says why the resource would not be recovered. */
function answerRecovery(workload: Workload, node: string, prediction: ResourcePrediction | undefined) {
  const { attempt, blocker, reason } = prediction ?? {};
  if (blocker === undefined)
    return answerFor('recovery', 'yes', [workload.id], describeRecovery(workload, node, prediction));
  const isUnread = 'lack' in blocker && !blocker.lack.isKnown;
  if (!isUnread && (blocker.kind === 'fencing' || blocker.kind === 'target' || blocker.kind === 'quorum')) return null;
  const results = answerFor('recovery', 'unknown', [workload.id], isUnread ? reason : undefined);
  return attempt === undefined ? results : results.map((result): CheckResult => ({ ...result, needsStart: true }));
}

export function checkRecovery(cluster: PacemakerCluster, facts: ClusterFacts): (CheckResult | Finding)[] {
  const { forecast, status, workloads } = cluster;
  const isCurrent = forecast?.isCurrent === true;
  // A resource that Pacemaker is about to stop needs no recovery.
  const running = workloads.filter(
    (workload) =>
      isService(workload) &&
      !isNodeMonitor(workload) &&
      workload.isWanted &&
      workload.isManaged &&
      isServing(workload, workload) &&
      (!isCurrent || isServing(workload, applyTransition(workload, forecast.next))),
  );
  const isRunning = new Set(running);
  const casualties: Casualty[] = [];
  const stranded: Stranded[] = [];
  const withoutQuorum = new Set<string>();
  const answers = new Map<Workload, CheckResult[] | null>();
  for (const { name, nodeId } of status.nodes.filter((node) => status.containers?.[node.name] === undefined)) {
    const hosts = withGuestNodes(status, [name]);
    const here = running.filter((workload) =>
      (workload.needsPromotion ? workload.promotedOn : workload.nodes).some((node) => hosts.includes(node)),
    );
    if (here.length === 0 && forecast?.losses[name] === undefined) continue;
    const loss = nodeId === null ? { nodeIds: [], remoteNodes: [name] } : { nodeIds: [nodeId] };
    const { resources } = forecastLoss({ cluster: facts, proxmox: null, pacemaker: cluster }, loss);
    const predictions = new Map(resources.map((prediction) => [prediction.workload, prediction]));
    for (const { blocker, workload } of resources.filter((prediction) => isRunning.has(prediction.workload))) {
      if (blocker?.kind === 'target' && blocker.lack.isKnown)
        stranded.push({ id: workload.id, node: name, lack: blocker.lack });
      if (blocker?.kind !== 'scheduler') continue;
      const casualty = { ...blocker.diagnosis, workload, node: name, said: blocker.said };
      // An outdated forecast counts only while its cause remains. So a finding does not flicker, and it ends with its fix.
      if (isCurrent || isExplained(casualty) || cluster.wasReported(workload.id, 'no-failover'))
        casualties.push(casualty);
    }
    for (const workload of here) {
      const prediction = predictions.get(workload);
      if (prediction?.blocker?.kind === 'quorum') withoutQuorum.add(workload.id);
      const before = answers.get(workload);
      if (before === null || before?.[0]?.answer === 'unknown') continue;
      const answer = answerRecovery(workload, name, prediction);
      answers.set(workload, isCurrent || answer === null ? answer : answerFor('recovery', 'unknown', [workload.id]));
    }
  }
  // One ban or one standby often affects several resources.
  const causeOf = (casualty: Casualty): string =>
    `${casualty.node} ${casualty.reason.kind === 'placement' && isExplained(casualty) ? casualty.reason.obstacles.map((obstacle) => `${keyOfObstacle(obstacle)} ${obstacle.node}`).join() : casualty.root.id}`;
  return [
    ...[...Map.groupBy(casualties, causeOf).values()].flatMap((same) =>
      same.slice(0, 1).map((first) => report(cluster, first, same)),
    ),
    ...[...Map.groupBy(stranded, ({ lack, node }) => `${node} ${lack.reason}`).values()].flatMap((same) =>
      same.slice(0, 1).map((first) => reportLack(first, same)),
    ),
    ...(withoutQuorum.size === 0 ? [] : [reportLostQuorum([...withoutQuorum], facts)]),
    ...mergeResults([...answers.values()].flatMap((answer) => answer ?? [])),
  ];
}
