/** Answers the planner's questions about a host. A fact that could not be read blocks the plan: see `listUnread`. */
import { plainAddress } from '../conf/address.ts';
import type { ObservedHost } from '../health/cluster/identify.ts';
import type { RankedPartition } from '../health/cluster/partitions.ts';
import { shortName } from '../health/observation/configured-cluster.ts';
import type { EngineStatus } from '../health/observation/engine-status.ts';
import type { Hold } from '../health/observation/hold.ts';
import { hasSystemd, listGaps, listMemberIds, runningKeysOf, runsDaemon } from '../health/observation/host-state.ts';
import { hostnameOf, valueOf, statusOf } from '../health/observation/observation.ts';
import { BUNDLED } from '../quorum/engine-kind.ts';
import { visibleText } from '../visible-text.ts';
import type { RepairFacts, RepairHost, ServiceName, StoredHa } from './evidence.ts';

export const UNITS: Readonly<Record<ServiceName, string>> = {
  corosync: 'corosync',
  pmxcfs: 'pve-cluster',
  qdevice: 'corosync-qdevice',
  pacemaker: 'pacemaker',
  sbd: 'sbd',
  'ha-crm': 'pve-ha-crm',
  'ha-lrm': 'pve-ha-lrm',
};

const DAEMONS: Readonly<Partial<Record<ServiceName, string>>> = { pmxcfs: 'pmxcfs', pacemaker: 'pacemakerd' };

export const nameOf = ({ observation }: ObservedHost): string => shortName(hostnameOf(observation));
export const diskConfOf = ({ observation }: ObservedHost): string | null => valueOf(observation.diskConf);
export const sharedConfOf = (host: RepairHost): string | null =>
  valueOf(host.observation.sharedConf) ?? host.storedConf;
/** Nothing is known about this copy of corosync.conf. */
export const isUnread = (host: RepairHost, file: 'diskConf' | 'sharedConf'): boolean =>
  host.observation[file].state === 'unreadable' && (file === 'diskConf' || host.storedConf === null);
export const guestsOf = ({ observation }: ObservedHost): readonly string[] =>
  valueOf(observation.guests)?.running ?? [];

export const holdOf = ({ observation }: ObservedHost): Hold | null => valueOf(observation.hold);

/** Null while Corosync is not running. */
export function engineOf({ observation }: ObservedHost): EngineStatus | null {
  const engine = valueOf(observation.engine);
  return engine?.state.kind === 'down' ? null : engine;
}

export const isQuorate = (host: ObservedHost): boolean => engineOf(host)?.quorum.quorate === true;
export const memberIdsOf = (host: ObservedHost): number[] => (engineOf(host) ? listMemberIds(host.observation) : []);
export const hasMember = (host: ObservedHost, nodeId: number): boolean => memberIdsOf(host).includes(nodeId);
export const isIn = (partition: RankedPartition | null | undefined, { id }: ObservedHost): boolean =>
  partition?.reporters.some((host) => host.id === id) === true;

/** A Corosync or Pacemaker beside the bundled engine is no part of the cluster. */
const hasBundledEngine = ({ observation }: ObservedHost): boolean => statusOf(observation)?.engine === BUNDLED;

/** Empty for the bundled engine, and for a Corosync that runs no cluster. */
export const loadedKeysOf = (host: ObservedHost): ReadonlyMap<string, string> =>
  engineOf(host) && !hasBundledEngine(host) ? runningKeysOf(host.observation) : new Map();

export function hasQDeviceVote(host: ObservedHost): boolean {
  const engine = engineOf(host);
  return engine?.quorum.witness?.members.some(({ nodeId, votes }) => nodeId === engine.localNode && votes) === true;
}

/** The peer of such a link need not be a member. Without knet, Corosync calls every link connected. */
export function listWorkingLinks(host: ObservedHost): EngineStatus['links'] {
  const engine = engineOf(host);
  if (engine === null || (engine.engine === 'corosync' && engine.transport !== 'knet')) return [];
  return engine.links.filter(({ connected }) => connected);
}

export const isCorosyncSilent = ({ agent, observation }: RepairHost): boolean =>
  agent === null && observation.engine.state === 'unreadable' && runsDaemon(observation, 'corosync') === true;

export const addressesOf = (host: RepairHost): RepairFacts['unusedAddresses'] => [
  ...(valueOf(host.observation.addresses) ?? []),
  ...host.unusedAddresses,
];

/** `address` may be a host name. */
export const ownsAddress = (host: RepairHost, address: string): boolean =>
  addressesOf(host).some((own) => plainAddress(own.address) === plainAddress(host.resolved.get(address) ?? address));

/** Whether the service runs now; null if it is not installed. */
export function isActive(host: RepairHost, service: ServiceName): boolean | null {
  const { agent, observation } = host;
  if (agent !== null)
    return service === 'pacemaker' && hasBundledEngine(host) ? null : (agent.services[service] ?? null);
  const unit = valueOf(observation.units)?.[UNITS[service]];
  // The HA daemons are Perl programs, which the list of processes does not have.
  if (service.startsWith('ha-'))
    return unit === undefined || !hasSystemd(observation) ? null : !['inactive', 'failed'].includes(unit.state);
  return valueOf(observation.processes)?.includes(DAEMONS[service] ?? UNITS[service]) || (unit ? false : null);
}

export const isInstalled = (host: RepairHost, service: ServiceName): boolean => isActive(host, service) !== null;

/** The repair stops pmxcfs in local mode and the services of a stray, so those do not count. */
export const isRunning = (host: RepairHost, service: ServiceName): boolean =>
  isActive(host, service) === true &&
  host.cleared?.includes(service) !== true &&
  !(service === 'pmxcfs' && host.isLocalMode && sharedConfOf(host) !== null);

/** Null without systemd. Our agent enables its units itself, but it cannot start a masked one. */
export function bootOf(host: RepairHost, service: ServiceName): 'enabled' | 'disabled' | 'masked' | null {
  const { agent, observation } = host;
  const isUnit = hasSystemd(observation) && (agent === null || (service !== 'pmxcfs' && !hasBundledEngine(host)));
  const boot = isUnit ? (valueOf(observation.units)?.[UNITS[service]]?.boot ?? '') : '';
  if (boot.startsWith('masked')) return isInstalled(host, service) ? 'masked' : null;
  return agent === null && (boot === 'enabled' || boot === 'disabled') ? boot : null;
}

/** The HA of Proxmox VE resets this node 60 s after it has lost quorum. A watchdog that could not be read counts as armed. */
export const isWatchdogArmed = ({ ha, observation: { proxmoxHa } }: RepairHost): boolean =>
  ha !== null && proxmoxHa.state !== 'absent' && valueOf(proxmoxHa)?.isWatchdogArmed !== false;

/** The HA resources, with the nodes on which Pacemaker runs them or to which Proxmox VE has assigned them. */
export function resourcesOf({ ha, observation }: RepairHost): StoredHa['resources'] {
  const stored = ha?.resources ?? [];
  // A bundle runs where its containers do, which have no primitive in the CIB.
  const isPartOf = (id: string, part: string): boolean =>
    part === id || (!stored.some((other) => other.id === part) && part.startsWith(`${id}-`));
  return stored.map(({ id, nodes }) => {
    const parts = (valueOf(observation.pacemaker)?.resources ?? []).filter((part) => isPartOf(id, part.id));
    return { id, nodes: [...new Set([...nodes, ...parts.flatMap((part) => part.nodes)])] };
  });
}

/** A sentence for each fact that could not be read, and without which a repair is unsafe. */
export const listUnread = ({ agent, observation, unread }: RepairHost): string[] =>
  [...listGaps(observation, agent ? ['diskConf', 'sharedConf'] : ['diskConf', 'processes', 'units']), ...unread].map(
    (gap) => `Could not read ${visibleText(gap)} Correct that, and then check again.`,
  );
