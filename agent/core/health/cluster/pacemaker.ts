/** Gathers what the hosts with quorum know about Pacemaker: its status, its CIB and the forecast of its scheduler. Pure. */
import type { Finding } from '../finding.ts';
import { lookUpBy } from '../pacemaker/lookup.ts';
import { listWorkloads, type Workload } from '../pacemaker/workloads.ts';
import { hostnameOf, valueOf, type Observation, type PacemakerStatus } from '../observation/observation.ts';
import type { FailureLog, SchedulerForecast } from '../observation/pacemaker-facts.ts';
import type { Facts } from './facts.ts';
import { isAgentCluster } from './hosts.ts';
import { findPacemakerStatus } from './workloads.ts';
import type { FaultId } from '../finding-ids.ts';

export interface PacemakerCluster {
  readonly status: PacemakerStatus;
  readonly workloads: readonly Workload[];
  readonly cib: ReturnType<typeof readLiveCib>[number] | undefined;
  /** The newest one. `isCurrent`: its host has seen no change since. */
  readonly forecast: (SchedulerForecast & { readonly isCurrent: boolean }) | null;
  /** The status has just changed, and the scheduler is about to be asked again. */
  readonly awaitsForecast: boolean;
  /** The status is known to have been the same for this long. */
  readonly unchangedMs: number;
  /** `host` is our name of the node that has the journal. */
  readonly failureLogs: readonly { readonly host: string; readonly log: FailureLog }[];
  readonly usesPcs: boolean;
  /** Our agent drives this Pacemaker, and has its own pages for its guests. */
  readonly isOurs: boolean;
  /** The node that runs the commands of a fix. */
  readonly runner: string;
  /** The last assessment had one of these faults about this resource. It stays until the scheduler has answered again. */
  wasReported(resource: string, ...ids: readonly FaultId[]): boolean;
  /** Converts Pacemaker's name of a node to ours. They differ where corosync.conf has no names. */
  nameOf(node: string): string;
  /** Null for a node that does not respond. */
  observationOf(node: string): Observation | null;
  /** The other names and the addresses by which an administrator may call the node. */
  listAliases(node: string): string[];
  /** Pacemaker still knows this cluster node, but corosync.conf does not. */
  isStale(node: string): boolean;
  /** The app or our agent has put the node into standby. */
  hasOwnStandby(node: string): boolean;
  /** A sentence that says how the node is known to run. Null does not prove that it is off. */
  findSignOfLife(node: string): string | null;
}

const FORECAST_WAIT_MS = 40_000;

const about = lookUpBy(({ subjects = [] }: Pick<Finding, 'subjects'>) => subjects);

/** Only the CIB of a running Pacemaker has options. */
export function readLiveCib({ cib }: Observation) {
  return cib.state === 'known' && cib.value.options !== undefined ? [{ ...cib.value, options: cib.value.options }] : [];
}

const changedAtMs = ({ cib, pacemaker }: Observation): number =>
  Math.max(...[cib, pacemaker].map((fact) => (fact.state === 'known' ? fact.sinceMs : 0)));

/** Null without quorum, and where no Pacemaker responds. */
export function findPacemaker(facts: Facts): PacemakerCluster | null {
  const { nodes, partitions, shownBefore } = facts;
  const [main] = partitions;
  const newest = main !== undefined && (main.quorate || facts.cluster.ignoresQuorum) ? findPacemakerStatus(main) : null;
  if (main === undefined || newest === null) return null;
  const status = newest.value;
  const observations = main.reporters
    .map(({ observation }) => observation)
    .filter(({ pacemaker }) => valueOf(pacemaker)?.dc === status.dc)
    .sort((a, b) => changedAtMs(b) - changedAtMs(a));
  const forecasts = observations
    .flatMap((observation) => {
      const { scheduler } = observation;
      return scheduler?.state === 'known' ? { observation, scheduler } : [];
    })
    .sort((a, b) => b.scheduler.atMs - a.scheduler.atMs);
  const text = JSON.stringify(status);
  // Comparing a large status is slow, so the search ends at the first match.
  const current = forecasts.find(
    ({ observation, scheduler }) =>
      scheduler.atMs >= changedAtMs(observation) &&
      (valueOf(observation.pacemaker) === status || JSON.stringify(valueOf(observation.pacemaker)) === text),
  );
  const { scheduler: chosen } = current ?? forecasts[0] ?? {};
  const forecast =
    chosen === undefined ? null : { ...chosen.value, atMs: chosen.atMs, isCurrent: current !== undefined };
  const findNode = (node: string) => {
    const { nodeId } = status.nodes.find(({ name }) => name === node) ?? {};
    return nodes.find((candidate) => candidate.nodeId === nodeId);
  };
  const isYoung = (observation: Observation): boolean =>
    observation.scheduler !== undefined &&
    observation.scheduler.atMs < changedAtMs(observation) &&
    observation.atMs - changedAtMs(observation) < FORECAST_WAIT_MS;
  // A node that waits for its fencing may still have a working Pacemaker.
  const able = nodes.filter(
    ({ host, nodeId }) =>
      host !== undefined &&
      observations.includes(host.observation) &&
      status.nodes.some((node) => node.nodeId === nodeId && node.state !== 'unclean'),
  );
  return {
    status,
    runner: able[0]?.name ?? status.dc ?? '',
    workloads: listWorkloads(status),
    cib: observations.flatMap(readLiveCib)[0],
    forecast,
    awaitsForecast: forecast?.isCurrent !== true && observations.some(isYoung),
    unchangedMs: newest.confirmedMs - newest.sinceMs,
    failureLogs: nodes.flatMap(({ host, name }) => {
      const log = host?.isLive === true ? valueOf(host.observation.failureLog) : null;
      return log === null ? [] : { host: name, log };
    }),
    isOurs: isAgentCluster(facts),
    usesPcs: observations.some(({ software }) => valueOf(software)?.toolSigns.includes('pcs')),
    wasReported: (resource, ...ids) =>
      about(shownBefore, [resource]).some(({ fault = 'other' }) => ids.includes(fault)),
    nameOf: (node) => findNode(node)?.name ?? node,
    observationOf(node) {
      const { host } = findNode(node) ?? {};
      return host?.isLive === true ? host.observation : null;
    },
    listAliases(node) {
      const { addresses = [], host, name = node } = findNode(node) ?? {};
      return [node, name, ...addresses.map(({ address }) => address), ...(host ? [hostnameOf(host.observation)] : [])];
    },
    isStale: (node) =>
      !facts.cluster.isPartial &&
      findNode(node) === undefined &&
      status.nodes.some(({ name, nodeId }) => name === node && nodeId !== null),
    hasOwnStandby(node) {
      const { standby } = findNode(node) ?? {};
      return standby !== undefined && standby.isForeign !== true;
    },
    findSignOfLife(node) {
      const { host, nodeId = 0, stray } = findNode(node) ?? {};
      if (partitions.some(({ nodeIds }) => nodeIds.includes(nodeId))) return `${node} is still running Corosync.`;
      const sign = facts.cluster.isPartial
        ? 'may still be running: the files have output from it'
        : 'is still running: it responds over SSH';
      return (host ?? stray)?.isLive === true ? `${node} ${sign}.` : null;
    },
  };
}
