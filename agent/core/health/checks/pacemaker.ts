/** The third and fourth checks on Pacemaker: its resources run, and would recover. This file has the faults of Pacemaker as a whole. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { diagnoseIn, isSwitchedOff } from '../pacemaker/why-stopped.ts';
import { isService, type Workload } from '../pacemaker/workloads.ts';
import type { Facts } from '../cluster/facts.ts';
import { isAgentCluster } from '../cluster/hosts.ts';
import { findPacemaker, type PacemakerCluster } from '../cluster/pacemaker.ts';
import { onNodes, reportFault } from '../faults/fault.ts';
import { pacemakerFault } from '../faults/pacemaker.ts';
import type { Finding, FixStep, Remedy } from '../finding.ts';
import type { FaultId } from '../finding-ids.ts';
import type { Probe } from './answers.ts';
import { HA_NOT_RUNNING, HA_PAUSED, HA_STOPPED, NO_DC } from './ha-faults.ts';
import {
  findDisabledMonitors,
  findExcludedNodes,
  findFailedUnmanaged,
  findRecoveredFailures,
  findUnlistedFailures,
} from './pacemaker-failures.ts';
import { findOrderLoops } from './pacemaker-limits.ts';
import { checkFencing } from './pacemaker-fencing.ts';
import { mayActOn, setProperty, resumeNode, manageResources } from './pacemaker-fixes.ts';
import { checkRecovery } from './pacemaker-recovery.ts';
import { checkRunning, describeScene, isServing } from './pacemaker-running.ts';
import { findEnabledUnits, findStrayUnits } from './pacemaker-units.ts';
import { idsOf, listSome, listUnprotected, SHOW_STATUS, toOutage } from './pacemaker-words.ts';

function findStoppedNodes({ status }: PacemakerCluster, facts: Facts): Finding[] {
  const { cluster } = facts;
  const setUp = isAgentCluster(facts)
    ? ' If it was never set up there, set up fencing again, in the app or with "pvecm ha add --fence".'
    : '';
  const members = cluster.nodes.filter(({ inStandby, state }) => state !== 'absent' && inStandby !== true);
  // A pasted status may lack a node, or call it by a name that the other outputs do not have.
  const stateOf = (nodeId: number): string =>
    status.nodes.find((node) => node.nodeId === nodeId)?.state ?? (cluster.isPartial ? 'unknown' : 'offline');
  return Object.entries({ offline: 'is not running', pending: 'has not joined the cluster' }).flatMap(
    ([state, cause]) => {
      const stopped = members.filter(({ nodeId }) => stateOf(nodeId) === state);
      return onNodes(stopped, (names) => ({
        message: `Pacemaker ${cause} on ${names}, so HA cannot start or recover resources there.`,
        evidence: stopped.map(({ name }) => ({
          node: name,
          text: 'The node is a cluster member, but HA does not list it as online.',
        })),
        remedy: {
          text: `Find out from "journalctl -b -u pacemaker" why the service stopped, and start it.${setUp}`,
          command: 'systemctl status pacemaker',
          steps: stopped.map(({ name }) => ({
            node: name,
            title: 'Start Pacemaker',
            command: 'systemctl start pacemaker',
          })),
        },
      })).map((found) => reportFault(HA_STOPPED, found));
    },
  );
}

/** Without our agent, Pacemaker may know a node by a name that differs from the one in corosync.conf. */
function findRenamedNodes({ nameOf, observationOf, runner, status }: PacemakerCluster): Finding[] {
  const renamed = status.nodes
    .filter(
      ({ name }) => observationOf(name)?.agent.state === 'known' && nameOf(name).toLowerCase() !== name.toLowerCase(),
    )
    .map(({ name }) => ({ name: nameOf(name), text: `crm_mon calls this node ${name}.` }));
  return onNodes(renamed, (names) => ({
    message: `Pacemaker does not list ${names} under the expected node name.`,
    evidence: renamed.map(({ name, text }) => ({ node: name, text })),
    remedy: {
      text: 'Pacemaker gets the new name of a renamed node when HA is paused and resumed.',
      steps: [
        { node: runner, title: 'Pause HA', command: 'pvecm ha pause' },
        { node: runner, title: 'Resume HA', command: 'pvecm ha resume' },
      ],
    },
  })).map((found) => reportFault(pacemakerFault('ha-node-renamed'), found));
}

function findSwitchedOff(cluster: PacemakerCluster, facts: Facts): Finding[] {
  const { nameOf, runner, status, workloads } = cluster;
  const resume = (steps: readonly FixStep[]): Remedy => ({
    text: 'When maintenance is finished, turn off maintenance mode.',
    ...(steps.length > 0 && { steps, confirmation: mayActOn('resources') }),
  });
  if (status.isPaused) {
    const message = 'HA is in maintenance mode: it does not recover failed resources.';
    const title = 'Turn off maintenance mode';
    const step = isAgentCluster(facts)
      ? { node: runner, title, command: 'pvecm ha resume' }
      : setProperty(cluster, title, 'maintenance-mode', false);
    return [
      reportFault(HA_PAUSED, {
        message,
        summary: 'Maintenance mode',
        workloads: listUnprotected(workloads),
        remedy: resume([step]),
      }),
    ];
  }
  const found: Finding[] = [];
  const paused = status.nodes.flatMap(({ name, state }) => (state === 'maintenance' ? name : []));
  if (paused.length > 0) {
    const summary = `${listed(paused.map(nameOf))} ${isOrAre(paused)} in maintenance mode`;
    const there = workloads.filter(({ nodes }) => nodes.some((node) => paused.includes(node)));
    const subjects = [...paused, ...idsOf(there)];
    const message = `${summary}: HA does not recover resources there.`;
    const remedy = resume(paused.flatMap((node) => resumeNode(cluster, node, 'maintenance')));
    found.push(reportFault(HA_PAUSED, { message, summary, remedy, subjects, workloads: listUnprotected(there) }));
  }
  if (status.stopsAll === true) {
    const summary = 'All resources are stopped';
    const remedy = {
      text: 'To start them again, turn the property off.',
      steps: [setProperty(cluster, 'Turn off stop-all-resources', 'stop-all-resources', false)],
      confirmation: 'Pacemaker may start all resources again.',
    };
    const message = `${summary}, because stop-all-resources is set.`;
    found.push(reportFault(pacemakerFault('all-resources-stopped'), { message, summary, remedy }));
  }
  // crm_mon also calls a blocked resource unmanaged.
  const unmanaged = workloads.filter(
    (workload) =>
      isService(workload) &&
      workload.isWanted &&
      !workload.isManaged &&
      workload.state !== 'blocked' &&
      !workload.nodes.some((node) => paused.includes(node)),
  );
  for (const [isInMaintenance, same] of Map.groupBy(unmanaged, (workload) => workload.isInMaintenance === true)) {
    const subjects = idsOf(same);
    const summary = `${listSome(subjects)} ${isOrAre(subjects)} ${isInMaintenance ? 'in maintenance mode' : 'unmanaged'}`;
    found.push(
      reportFault(pacemakerFault('resource-unmanaged'), {
        message: `${summary}: Pacemaker does not recover ${subjects.length === 1 ? 'it' : 'them'}.`,
        summary,
        subjects,
        workloads: listUnprotected(same),
        remedy: manageResources(cluster, same),
      }),
    );
  }
  return found;
}

/** Maintenance mode makes every resource unmanaged, so one that a reboot has stopped would count as off on purpose. */
function findLeftStopped(cluster: PacemakerCluster, { changes }: Facts): Finding[] {
  // A change that restarts Pacemaker lists all resources as stopped until their probes have run.
  if (!cluster.status.isPaused || changes.some(({ effects }) => effects.includes('ha'))) return [];
  const workloads = cluster.workloads.map((workload) => ({ ...workload, isManaged: true }));
  const diagnose = diagnoseIn({ ...describeScene(cluster), workloads });
  const isLeft = (workload: Workload): boolean =>
    isService(workload) &&
    workload.state !== 'blocked' &&
    !isServing(workload, workload) &&
    !isSwitchedOff(diagnose(workload).reason);
  const left = cluster.status.stopsAll === true ? [] : workloads.filter(isLeft);
  const subjects = idsOf(left);
  if (subjects.length === 0) return [];
  const summary = `${listSome(subjects)} ${isOrAre(subjects)} not running`;
  const cause = 'Pacemaker does not start or promote resources in maintenance mode.';
  const remedy = { text: 'Turn off maintenance mode.', command: SHOW_STATUS };
  return [
    reportFault(HA_NOT_RUNNING, {
      message: `${summary}.`,
      detail: cause,
      cause,
      summary,
      subjects,
      workloads: left.map(toOutage),
      remedy,
    }),
  ];
}

const FAILURES: readonly FaultId[] = ['ha-failed', 'stop-failed', 'fail-count', 'fencing-failed'];

/** In a partial capture, the status of a side without quorum may be all that is known. */
function findSentPacemaker(facts: Facts): PacemakerCluster | null {
  const reporters = facts.cluster.isPartial ? facts.nodes.flatMap(({ host }) => host ?? []) : [];
  const votes = { total: 0, expected: 0, needed: 0 };
  return findPacemaker({ ...facts, partitions: [{ nodeIds: [], quorate: true, votes, reporters }] });
}

export const probePacemaker: Probe = (facts) => {
  const cluster = findPacemaker(facts) ?? findSentPacemaker(facts);
  if (cluster === null) return [];
  // The first check reports the lost quorum, which explains why a resource is stopped, but not why it has failed.
  if (facts.cluster.isPartial && !facts.cluster.quorum.quorate && cluster.status.dc !== null)
    return [
      ...checkRunning(cluster).filter((result) => 'severity' in result && FAILURES.includes(result.fault ?? 'other')),
      ...findUnlistedFailures(cluster),
    ];
  const { dc, isPaused, isQuorate, resources } = cluster.status;
  if (dc === null || (!isQuorate && !facts.cluster.ignoresQuorum)) {
    const summary = dc === null ? 'Pacemaker has no DC' : 'Pacemaker has no quorum';
    const text = 'An election takes up to a minute. If this lasts, check the log of Pacemaker.';
    const message = `${summary}, so it does not start or recover resources.`;
    return [
      reportFault(NO_DC, {
        message,
        summary,
        workloads: listUnprotected(cluster.workloads),
        remedy: { text, commands: ['journalctl -b -u pacemaker'], command: SHOW_STATUS },
      }),
    ];
  }
  const unlisted = facts.cluster.isPartial ? findUnlistedFailures(cluster) : [];
  if (resources.length === 0) return [...checkFencing(cluster), ...unlisted];
  const results = [
    ...unlisted,
    ...findStoppedNodes(cluster, facts),
    ...findRenamedNodes(cluster),
    ...findSwitchedOff(cluster, facts),
    ...checkRunning(cluster),
    ...findLeftStopped(cluster, facts),
    ...checkFencing(cluster),
    ...findExcludedNodes(cluster),
    ...findOrderLoops(cluster),
    ...findEnabledUnits(cluster),
    ...findStrayUnits(cluster),
    ...findDisabledMonitors(cluster),
    ...(isPaused || facts.cluster.lacksVotes ? [] : checkRecovery(cluster, facts.cluster)),
  ];
  // The HA page of our agent lists the failures of each guest, and its operations leave a guest unmanaged on purpose.
  if (cluster.isOurs) return results;
  const all = [...results, ...(isPaused ? [] : findFailedUnmanaged(cluster))];
  return [
    ...all,
    ...findRecoveredFailures(
      cluster,
      all.filter((result) => 'severity' in result),
    ),
  ];
};
