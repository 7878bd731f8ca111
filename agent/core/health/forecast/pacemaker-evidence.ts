/** Gathers what the scheduler of Pacemaker takes for granted: that fencing succeeds, and that a resource starts on its new node. Pure. */
import { intervalSecondsOf, isTrue } from '../../conf/watchdogs/pacemaker-values.ts';
import { describeGap, findCoverage } from '../checks/fence-coverage.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import type { Scene } from '../pacemaker/why-stopped.ts';
import { GUEST_AGENT, withCibId, type Workload } from '../pacemaker/workloads.ts';
import type { Lack } from './lack.ts';
import { checkTarget, isStartTested } from './pacemaker-needs.ts';

/** The functions take Pacemaker's name of a node, and return null if nothing is missing. */
export interface PacemakerEvidence extends Pick<Scene, 'constraints' | 'failedProbes'> {
  /** no-quorum-policy; null when it is unknown. */
  readonly quorumPolicy: string | null;
  /** It keeps the resources of a node that shuts down from starting elsewhere. */
  readonly shutdownLock: Lack | null;
  /** The nodes whose attribute `maintenance` has the lifetime `reboot`. Empty if fencing is disabled. */
  readonly inTransientMaintenance: readonly string[];
  checkFencing(node: string): Lack | null;
  /** `arriving`: the workloads that start there at the same time. */
  checkTarget(workload: Workload, node: string, arriving: readonly Workload[]): Lack | null;
  isStartTested(workload: Workload, node: string): boolean;
}

const unknown = (reason: string): Lack => ({ isKnown: false, reason });

/** A device that has the same plug for two nodes reports a success after it has reset the wrong one. */
function checkPlugs(cluster: PacemakerCluster | null, ids: readonly string[], node: string): Lack | null {
  const nodes = cluster?.status.nodes.map(({ name }) => name) ?? [];
  for (const { id, options } of cluster?.cib?.options.fencing?.devices ?? []) {
    const entries = ids.includes(id)
      ? [...(options['pcmk_host_map'] ?? '').matchAll(/([^\s;:=]+)[:=]((?:\\.|[^\s;])+)/g)]
      : [];
    const plugsOf = (wanted: string): string[] =>
      entries.flatMap(([, name, plugs = '']) => (name === wanted ? plugs.split(',') : []));
    const other = nodes.find((name) => name !== node && plugsOf(name).some((plug) => plugsOf(node).includes(plug)));
    if (other !== undefined)
      return unknown(
        `The fence device ${id} has the same plug for ${node} and ${other}, so it may reset the wrong node. Correct its pcmk_host_map.`,
      );
  }
  return null;
}

function checkFencing(cluster: PacemakerCluster | null, node: string): Lack | null {
  const coverage = cluster === null ? null : findCoverage(cluster, node);
  if (coverage === null || coverage.kind === 'unknown')
    return unknown(`It is unknown whether Pacemaker can fence ${node}.`);
  if (coverage.kind !== 'missing')
    return coverage.kind === 'covered' ? checkPlugs(cluster, coverage.devices, node) : null;
  if (coverage.gap === 'login' && !coverage.isCertain)
    return unknown(`It is unknown whether Pacemaker can fence ${node}. ${describeGap(coverage, node)}`);
  const reason = `Pacemaker cannot fence ${node}, so it does not recover the resource. ${describeGap(coverage, node)}`;
  return { isKnown: true, reason };
}

/** A fresh simulation has the ids of the CIB, and the observations have those of the app. */
function checkObservedTarget(
  cluster: PacemakerCluster | null,
  workload: Workload,
  node: string,
  arriving: readonly Workload[],
): Lack | null {
  const [observed] = cluster === null ? [] : withCibId(cluster.workloads, [workload.cibId]);
  if (cluster === null || observed === undefined)
    return unknown(`It is unknown whether ${node} can start ${workload.id}.`);
  const others =
    workload.agent === GUEST_AGENT
      ? withCibId(
          cluster.workloads,
          arriving.map(({ cibId }) => cibId),
        )
      : [];
  return checkTarget(cluster, observed, node, others);
}

function readShutdownLock(properties: Readonly<Record<string, string>>): Lack | null {
  if (!isTrue(properties['shutdown-lock'] ?? '', false)) return null;
  const limit = properties['shutdown-lock-limit'];
  const end = intervalSecondsOf(limit) ? `, for up to ${limit}` : '';
  return {
    isKnown: true,
    reason: `The cluster property shutdown-lock keeps resources stopped until their node is back${end}. To move them, put the node into standby first.`,
  };
}

/** `cluster`: null when no node with quorum has reported it. */
export function gatherEvidence(cluster: PacemakerCluster | null): PacemakerEvidence {
  const properties = cluster?.cib?.options.fencing?.properties;
  const switches = cluster?.cib?.options.isFencingEnabled === true ? (cluster.cib.options.switches ?? []) : [];
  return {
    constraints: cluster?.cib?.constraints,
    failedProbes: cluster?.forecast?.failedProbes,
    quorumPolicy: properties === undefined ? null : (properties['no-quorum-policy'] ?? 'stop'),
    shutdownLock: readShutdownLock(properties ?? {}),
    inTransientMaintenance: switches.flatMap(({ name, owner, scope }) =>
      scope === 'transient' && name === 'maintenance' ? owner : [],
    ),
    checkFencing: (node) => checkFencing(cluster, node),
    checkTarget: (workload, node, arriving) => checkObservedTarget(cluster, workload, node, arriving),
    isStartTested: ({ cibId }, node) =>
      cluster !== null && withCibId(cluster.workloads, [cibId]).some((own) => isStartTested(cluster, own, node)),
  };
}
