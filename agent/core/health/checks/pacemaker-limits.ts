/** Finds the settings that keep a resource from running although no constraint bans it, and their fixes. Pure. */
import { listed } from '../../conf/named-node.ts';
import { propertyName } from '../../conf/watchdogs/fencing-properties.ts';
import { intervalSecondsOf } from '../../conf/watchdogs/pacemaker-values.ts';
import { quote } from '../../shell-word.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import { reportFault } from '../faults/fault.ts';
import { pacemakerFault } from '../faults/pacemaker.ts';
import type { Finding, Remedy } from '../finding.ts';
import { findOrderLoop } from '../pacemaker/order-loops.ts';
import type { Workload } from '../pacemaker/workloads.ts';
import { findCoverage } from './fence-coverage.ts';
import { clusterStep, deleteConstraint, removeMeta } from './pacemaker-fixes.ts';
import { idsOf, listSome, listUnprotected, SHOW_SCORES, SHOW_STATUS, toOutage } from './pacemaker-words.ts';

/** The returned `cause` is a clause without a full stop. */
export function findLimitingSetting(
  cluster: PacemakerCluster,
  { cibId, id, ids, lockedTo }: Workload,
  lacksPromotion: boolean,
): { readonly cause: string; readonly remedy: Remedy } | null {
  const { cib, forecast, status } = cluster;
  const { sized = [], zeros = [] } = cib?.options.limits ?? {};
  const zero = zeros.find(({ name, owner }) => ids.includes(owner) && name.startsWith('clone') !== lacksPromotion);
  if (zero !== undefined)
    return {
      cause: `${zero.name} of ${zero.owner} is 0`,
      remedy: {
        text: 'Raise the limit, or remove it to get the default.',
        steps: [removeMeta(cluster, zero.owner, zero.name)],
        confirmation: `Pacemaker may ${lacksPromotion ? 'promote' : 'start'} ${id} again.`,
      },
    };
  if (lacksPromotion || forecast === null) return null;
  if (lockedTo !== undefined) {
    const plain = `crm_resource --refresh --resource ${quote(cibId)} --node ${quote(lockedTo)}`;
    const limit = cib?.options.fencing?.properties['shutdown-lock-limit'];
    const expiry = intervalSecondsOf(limit) ? ` The lock ends by itself ${limit} after the shutdown.` : '';
    return {
      cause: `shutdown-lock reserves ${id} for ${lockedTo}, which has shut down`,
      remedy: {
        text: `Start the cluster on ${lockedTo}, or release the lock.${expiry}`,
        needsAbsentNodes: true,
        steps: [clusterStep(cluster, `Release the lock of ${id}`, plain, plain)],
        confirmation: `${id} may start on another node than ${lockedTo}.`,
      },
    };
  }
  if (
    cib?.fenceDevices?.length === 0 &&
    status.nodes.every(({ name }) => findCoverage(cluster, name).kind === 'missing')
  ) {
    const property = propertyName(cib.options.fencing ?? { properties: {} }, 'enabled');
    return {
      cause: `Pacemaker starts no resource while ${property} is true and no fence device exists`,
      remedy: { text: 'Configure a fence device for every node, and test it.', command: SHOW_STATUS },
    };
  }
  if (!sized.includes(cibId)) return null;
  return {
    cause: `Pacemaker finds no allowed node with enough free capacity for the utilization of ${id}`,
    remedy: {
      text: `Raise the capacity of a node, lower the utilization of ${id}, or stop another resource.`,
      command: SHOW_SCORES,
    },
  };
}

/** Finds loops of order constraints. The scheduler plans these starts, but each action waits for another one in the loop. */
export function findOrderLoops(cluster: PacemakerCluster): Finding[] {
  const loop = findOrderLoop(
    cluster.workloads.filter(({ isWanted }) => isWanted),
    cluster.cib?.constraints?.dependencies ?? [],
  );
  const last = loop?.constraints.at(-1);
  if (loop === null || last === undefined) return [];
  const subjects = idsOf(loop.workloads);
  const down = loop.workloads.filter(({ nodes }) => nodes.length === 0);
  const isDown = down.length > 0;
  const summary = `${listSome(subjects)} cannot ${isDown ? 'start' : 'fail over'}`;
  return [
    reportFault(pacemakerFault(isDown ? 'order-loop' : 'no-failover'), {
      message: `${summary}: their order is a loop, so each waits for another.`,
      ...(isDown && { cause: `The start order of ${listSome(subjects)} is a loop.` }),
      summary,
      subjects,
      workloads: [...down.map(toOutage), ...listUnprotected(loop.workloads)],
      evidence: [{ node: cluster.runner, text: `Order constraints of the loop: ${listed(loop.constraints)}.` }],
      remedy: {
        text: `Delete the constraint that is wrong. The command deletes ${last}, which is the last in the configuration.`,
        steps: [deleteConstraint(cluster, last, 'rsc_order')],
        isManual: true,
      },
    }),
  ];
}
