/** Reports the failures that Pacemaker has recovered from or ignores. They block no resource, but "pcs status" lists them. Pure. */
import { counted } from '../../counted.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import { reportFault } from '../faults/fault.ts';
import { pacemakerFault } from '../faults/pacemaker.ts';
import { withEffects, withFate, type Finding } from '../finding.ts';
import { ofResources } from '../pacemaker/lookup.ts';
import { referredToBy } from '../pacemaker/workloads.ts';
import { HA_FAILED } from './ha-faults.ts';
import { cleanUp, enableMonitors, manageResources, readmitNode } from './pacemaker-fixes.ts';
import {
  citeFailure,
  distinct,
  idsOf,
  listFailures,
  listSome,
  pointToLog,
  quoteFailures,
  SHOW_STATUS,
} from './pacemaker-words.ts';
import type { FaultId } from '../finding-ids.ts';

/** A resource that has failed this many times counts as failing repeatedly. */
const REPEATED = 3;

export function findExcludedNodes(cluster: PacemakerCluster): Finding[] {
  const { cib, nameOf, status } = cluster;
  return Object.entries(status.excluded ?? {}).map(([name, cause]) => {
    const node = nameOf(name);
    const failures = cause === 'on-fail' ? (status.failedActions ?? []).filter((own) => own.node === name) : [];
    const attributes = (cause === 'unhealthy' ? (cib?.options.limits?.health ?? []) : [])
      .filter((attribute) => attribute.node === name)
      .map((attribute) => `${attribute.name} is ${attribute.value}.`);
    const summary = `Pacemaker keeps resources off ${node}`;
    const reason = cause === 'on-fail' ? 'an action with on-fail=standby has failed there' : 'its node health is red';
    const steps = readmitNode(cluster, name);
    return reportFault(pacemakerFault('node-excluded'), {
      message: `${summary}, because ${reason}.`,
      detail: attributes.join(' '),
      ...citeFailure(cluster, failures),
      summary,
      nodes: [node],
      evidence: quoteFailures(cluster, failures),
      remedy: {
        text: `Fix the cause on ${node}. Then ${cause === 'on-fail' ? 'clear its failures' : 'reset its #health attributes'}.`,
        command: SHOW_STATUS,
        ...(steps.length > 0 && {
          steps,
          confirmation: `${node} can run resources again. Pacemaker may then move resources.`,
        }),
      },
    });
  });
}

/** Pacemaker still monitors an unmanaged resource. An administrator may have stopped it by hand, so this is only a warning. */
export const findFailedUnmanaged = (cluster: PacemakerCluster): Finding[] =>
  cluster.workloads.flatMap((workload) => {
    const { failedOn = [], id, ids, isManaged, isWanted, nodes, state } = workload;
    if (isManaged || !isWanted || state !== 'failed' || failedOn.length === 0 || nodes.length > 0) return [];
    const failures = listFailures(cluster, ids);
    const summary = `${id} has failed on ${listSome(failedOn)}`;
    return reportFault(HA_FAILED, {
      message: `${summary}, and Pacemaker does not recover it, because it is unmanaged.`,
      ...citeFailure(cluster, failures),
      workloads: withFate([id], 'failing'),
      summary,
      severity: 'warning',
      subjects: [id],
      evidence: quoteFailures(cluster, failures),
      remedy: manageResources(cluster, [workload]),
    });
  });

/** Reports disabled monitor operations, which are usually forgotten. A resource that has none at all was configured that way on purpose. */
export function findDisabledMonitors(cluster: PacemakerCluster): Finding[] {
  const ids = (cluster.cib?.options.disabledMonitors ?? []).map(({ resource }) => resource);
  const blind = referredToBy(cluster.workloads, ids).filter(({ isManaged, isWanted }) => isManaged && isWanted);
  if (blind.length === 0) return [];
  const subjects = idsOf(blind);
  const summary = `The monitoring of ${listSome(subjects)} is disabled`;
  return [
    reportFault(pacemakerFault('monitor-disabled'), {
      message: `${summary}, so Pacemaker does not notice a failure.`,
      summary,
      subjects,
      remedy: {
        text: 'Enable the monitor operations again.',
        steps: enableMonitors(cluster, blind),
        confirmation: `Pacemaker may restart ${listSome(subjects)} if it finds a failure.`,
      },
    }),
  ];
}

/** A post may have the failed actions without their resources. crm_mon also leaves out the stopped ones, unless it gets -r. */
export function findUnlistedFailures(cluster: PacemakerCluster): Finding[] {
  const ids = distinct((cluster.status.failedActions ?? []).map(({ resource }) => resource.replace(/:\d+$/, '')));
  return ids.flatMap((id) => {
    const failures = listFailures(cluster, [id]);
    if (failures.length === 0 || referredToBy(cluster.workloads, [id]).length > 0) return [];
    const summary = `${id} has failed on ${listSome(distinct(failures.map(({ node }) => node)))}`;
    return reportFault(HA_FAILED, {
      message: `${summary}.`,
      ...citeFailure(cluster, failures),
      workloads: withFate([id], 'failing'),
      summary,
      severity: 'warning',
      subjects: [id],
      evidence: quoteFailures(cluster, failures),
      remedy: {
        text: `Check whether ${id} is running now. Fix the cause, and then clear the failures.`,
        command: SHOW_STATUS,
      },
    });
  });
}

const ABOUT_FAILURES: readonly FaultId[] = ['clone-instance-failed', 'failover-fail-count', 'remote-node-lost'];

/** `found` has the other findings. If they report a resource as down or unable to fail over, they already name its failure. */
export function findRecoveredFailures(cluster: PacemakerCluster, found: readonly Finding[]): Finding[] {
  const { excluded = {}, exhausted, failCounts } = cluster.status;
  const probes = cluster.forecast?.failedProbes;
  const named = new Set(
    found
      .flatMap(withEffects)
      .flatMap(({ check, fault = 'other', subjects = [] }) =>
        check === 'workloads' || ABOUT_FAILURES.includes(fault) ? subjects : [],
      ),
  );
  const unclean = cluster.status.nodes.flatMap(({ name, state }) => (state === 'unclean' ? name : []));
  return cluster.workloads.flatMap(({ cibId, id, ids, isFenceDevice, nodes }) => {
    const isReported = (node: string): boolean =>
      excluded[node] === 'on-fail' ||
      unclean.includes(node) ||
      ofResources(probes, ids).some((probe) => probe.node === node);
    const failures = listFailures(cluster, ids);
    const counts = (
      cluster.status.lacksFailCounts ? failures.map(({ node }) => ({ node, count: 0 })) : ofResources(failCounts, ids)
    ).filter(({ node }) => !isReported(node));
    const evidence = quoteFailures(cluster, failures);
    if (nodes.length === 0 || counts.length === 0 || named.has(id)) return [];
    const barred = distinct(ofResources(exhausted, ids).map(({ node }) => node));
    const times = counts.reduce((sum, { count }) => sum + count, 0);
    const summary =
      barred.length > 0
        ? `${id} has reached its failure limit on ${listSome(barred)}`
        : `${id} has failed${times === 0 ? '' : times === 1 ? ' once' : ` ${counted(times, 'time')}`} on ${listSome(distinct(counts.map(({ node }) => node)))}`;
    const rest = barred.length > 0 ? ', so Pacemaker does not start it there again' : '';
    return reportFault(pacemakerFault('past-failures'), {
      message: `${summary}${rest}.`,
      ...citeFailure(cluster, failures),
      summary,
      ...(barred.length === 0 && times < REPEATED && { severity: 'info' }),
      subjects: [id],
      evidence,
      remedy: {
        text: `Fix the cause, and then clear the failures.${pointToLog(cluster, ids)}${barred.length > 0 ? ` Pacemaker may then move ${id} back.` : ''}`,
        command: SHOW_STATUS,
        steps: cleanUp(cluster, [cibId], isFenceDevice ? 'stonith' : 'resource'),
      },
    });
  });
}
