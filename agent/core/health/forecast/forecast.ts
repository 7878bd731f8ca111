/**
 * The one forecast: what happens when nodes, links or the QDevice are lost, starting from the present state. The Failover check,
 * What if and may-stop ask here, so they cannot promise different things. Pure.
 */
import type { ClusterFacts, Facts } from '../cluster/facts.ts';
import { describeHa } from '../cluster/ha-scene.ts';
import { listProxmoxNodes } from '../cluster/live-nodes.ts';
import { findPacemaker, type PacemakerCluster } from '../cluster/pacemaker.ts';
import type { PacemakerStatus } from '../observation/observation.ts';
import type { Transition } from '../observation/pacemaker-facts.ts';
import { listWorkloads, withGuestNodes } from '../pacemaker/workloads.ts';
import { toEffect, type FailureForecast, type NodeLoss } from './effects.ts';
import { forecastMembership, nameNodes, type Loss, type Remainder } from './membership.ts';
import { gatherEvidence } from './pacemaker-evidence.ts';
import { predictResources, type ResourcePrediction } from './pacemaker.ts';
import { predictGuests, type GuestPrediction } from './proxmox.ts';

export interface Scene {
  readonly cluster: ClusterFacts;
  /** Null unless a node with quorum has reported that HA manager. */
  readonly proxmox: Parameters<typeof predictGuests>[0] | null;
  readonly pacemaker: PacemakerCluster | null;
}

/** A fresh answer of crm_simulate for one loss, and the status that it has started from. */
export interface Simulation {
  readonly status: PacemakerStatus;
  readonly transition: Transition;
}

export interface Forecast {
  readonly left: Remainder;
  /** Only the workloads that stop or move, or may do so. forecast/guests.ts answers for the guests without HA. */
  readonly guests: readonly GuestPrediction[];
  readonly resources: readonly ResourcePrediction[];
  readonly basis: string;
}

export function describeProxmoxHa(facts: Pick<Facts, 'nodes'>) {
  const live = listProxmoxNodes(facts);
  return describeHa(
    facts.nodes.map(({ name, nodeId, state }) => ({
      name,
      nodeId,
      isMember: state === 'member',
      observation: live.find((node) => node.nodeId === nodeId)?.observation ?? null,
    })),
  );
}

export const describeScene = (facts: Facts): Scene => ({
  cluster: facts.cluster,
  proxmox: describeProxmoxHa(facts),
  pacemaker: findPacemaker(facts),
});

/** The question for an HA manager. */
export function toNodeLoss(cluster: ClusterFacts, loss: Loss, left = forecastMembership(cluster, loss)): NodeLoss {
  const lost = cluster.nodes.flatMap(({ name, nodeId }) => {
    if (left.cutOff.includes(nodeId)) return { name, nodeId, isCutOff: true as const };
    return loss.nodeIds.includes(nodeId) ? { name, nodeId } : [];
  });
  return { lost, isQuorate: left.quorate, ...(loss.isShutdown && { isShutdown: true }) };
}

/** The observations have the scheduler's answer for the failure of each single node that runs a resource, with quorum. */
function findObservedTransition({ forecast, status, workloads }: PacemakerCluster, failed: readonly string[]) {
  const [node, ...others] = failed;
  if (others.length > 0 || status.nodes.some(({ state }) => state === 'unclean')) return null;
  const hosts = withGuestNodes(status, failed);
  const isIdle = (): boolean => workloads.every(({ nodes }) => !nodes.some((own) => hosts.includes(own)));
  return forecast?.losses[node ?? ''] ?? (isIdle() ? { actions: [], fenced: [] } : null);
}

function askPacemaker({ pacemaker }: Scene, loss: Loss, left: Remainder, simulation: Simulation | null) {
  const status = simulation?.status ?? pacemaker?.status;
  if (status === undefined) return null;
  const evidence = gatherEvidence(pacemaker);
  const toNames = (ids: readonly number[]): string[] =>
    status.nodes.flatMap(({ name, nodeId }) => (nodeId !== null && ids.includes(nodeId) ? name : []));
  const failed = [...toNames([...loss.nodeIds, ...left.cutOff]), ...(loss.remoteNodes ?? [])];
  const actsAsObserved = !loss.isShutdown && (left.quorate || evidence.quorumPolicy === 'ignore');
  return predictResources(
    {
      status,
      workloads: simulation === null && pacemaker !== null ? pacemaker.workloads : listWorkloads(status),
      transition:
        simulation?.transition ?? (pacemaker && actsAsObserved ? findObservedTransition(pacemaker, failed) : null),
      failed,
      reset: toNames(left.resets),
      isQuorate: left.quorate,
      isShutdown: loss.isShutdown === true,
      isDrained: loss.isDrained === true,
    },
    evidence,
  );
}

/** Without `simulation`, the scheduler's answers in the observations are used. */
export function forecastLoss(scene: Scene, loss: Loss, simulation: Simulation | null = null): Forecast {
  const left = forecastMembership(scene.cluster, loss);
  const proxmox = scene.proxmox && predictGuests(scene.proxmox, toNodeLoss(scene.cluster, loss, left));
  const pacemaker = askPacemaker(scene, loss, left, simulation);
  return {
    left,
    guests: proxmox?.guests ?? [],
    resources: pacemaker?.resources ?? [],
    basis: proxmox?.basis ?? pacemaker?.basis ?? '',
  };
}

/** The forecast as plain data, for the page and for commands. */
export const reportForecast = ({ cluster }: Scene, { basis, guests, left, resources }: Forecast): FailureForecast => ({
  isQuorate: left.quorate,
  resets: nameNodes(cluster, left.resets),
  ...(left.possibleResets.length > 0 && { possibleResets: nameNodes(cluster, left.possibleResets) }),
  effects: [...guests, ...resources].map(toEffect),
  basis,
});
