/**
 * The known facts about one host, as plain JSON without secrets. agent/core/read-host/observation collects it with a shell, and
 * from-agent.ts adds the report of our agent. It keeps the files apart from the running state.
 */
import type { OtherAgent } from '../../agent-version.ts';
import type { CorosyncBuild } from '../../conf/builds.ts';
import type { ArmedWatchdog } from '../../conf/facts.ts';
import type { SbdState } from '../../conf/watchdogs/self-fencing.ts';
import { BUNDLED } from '../../quorum/engine-kind.ts';
import type { RetransmitCount } from '../cluster/retransmits.ts';
import type { SetAsideSummary } from '../set-aside.ts';
import type { NodeFinding } from '../node/fault.ts';
import type { StoreHealth } from '../node/store-fault.ts';
import type { InterfaceAddress, LoadCounters, MachineLoad } from '../../tool-output/machine-questions.ts';
import type { ProxmoxHa } from '../../tool-output/proxmox-ha.ts';
import type { KnetLink, Pause, RingStatistics } from '../../tool-output/read-cmap.ts';
import type { Cabling } from '../topology/cabling.ts';
import type { AddressChange } from './address-change.ts';
import type { EngineStatus } from './engine-status.ts';
import type { GuestSupport, ResourceSupport, StartChecks } from './node-needs.ts';
import type { Hold } from './hold.ts';
import type { OperationMark } from './operation-mark.ts';
import type {
  Constraints,
  FailureLog,
  FenceLogins,
  ReportedFencing,
  ResourceDetails,
  SchedulerForecast,
  StatusDetails,
} from './pacemaker-facts.ts';
import type { CibSettings, PcsdStates } from './pacemaker-settings.ts';
import type { OnDemandValues } from './on-demand.ts';
import type { OutcomeValues } from './outcomes.ts';
import type { PartialFacts } from './partial-facts.ts';
import type { CibFencing, HostSettings, SbdDetails } from './settings.ts';
import type { TrialState } from './trial-state.ts';

/** `atMs`: when it was read. `sinceMs`: when this value was first read. Both by the observer's clock. */
export type Fact<T> =
  | { readonly state: 'known'; readonly value: T; readonly atMs: number; readonly sinceMs: number }
  | { readonly state: 'absent'; readonly atMs: number }
  | { readonly state: 'unreadable'; readonly reason: string; readonly atMs: number };

export const known = <T>(value: T, atMs: number): Fact<T> => ({ state: 'known', value, atMs, sinceMs: atMs });
export const absent = (atMs: number): Fact<never> => ({ state: 'absent', atMs });
export const unreadable = (reason: string, atMs: number): Fact<never> => ({ state: 'unreadable', reason, atMs });
export const knownOrAbsent = <T>(value: T | null, atMs: number): Fact<T> =>
  value === null ? absent(atMs) : known(value, atMs);

/** The reason for a fact that nobody has asked for. */
export const NOT_COLLECTED = 'it was not collected';

/** The reason for a fact whose command has not ended in time. */
export const TIMED_OUT = 'timed out';

/** The reason for a fact whose command the host lacks. */
export const NOT_INSTALLED = 'the command is not installed';

export const valueOf = <T>(fact: Fact<T> | undefined): T | null => (fact?.state === 'known' ? fact.value : null);

export interface Software {
  /** The versions that the programs report themselves. */
  readonly corosync: string | null;
  /** The Corosync that is installed, and the one that still runs if an update has replaced it since. */
  readonly builds?: { readonly installed: CorosyncBuild; readonly replaced?: CorosyncBuild };
  readonly proxmox: string | null;
  readonly packages: Readonly<Record<string, string>>;
  /** The programs that a rollback timer needs and that are not installed. */
  readonly missingTools: readonly string[];
  /** Signs that pcs or crmsh is installed and in use. */
  readonly toolSigns: readonly string[];
}

export interface Unit {
  /** ActiveState of systemd; empty without systemd. */
  readonly state: string;
  /** UnitFileState, such as `enabled` or `masked`. */
  readonly boot: string;
}

/** A cluster and its nodes, as one configuration describes them. */
export type ClusterSettings = Pick<
  EngineStatus,
  'clusterName' | 'configVersion' | 'engine' | 'localNode' | 'members' | 'transport'
>;

interface Statistics {
  readonly links: readonly KnetLink[];
  readonly ring: RingStatistics | null;
  readonly pauses: readonly Pause[];
  /** The last three readings of the counter, the oldest first. */
  readonly retransmits: readonly RetransmitCount[];
  /** The links on which knet sent data between the last two readings. Missing when anything changed in between. */
  readonly linksInUse?: readonly number[];
}

export interface PacemakerResource extends ResourceDetails {
  readonly id: string;
  readonly isFenceDevice: boolean;
  readonly isClone: boolean;
  readonly needsPromotion: boolean;
  readonly isWanted: boolean;
  readonly isManaged: boolean;
  /** A clone has the state of its worst instance. */
  readonly state: 'running' | 'starting' | 'stopping' | 'moving' | 'stopped' | 'failed' | 'blocked';
  /** The online nodes on which it is active. */
  readonly nodes: readonly string[];
  readonly promotedOn: readonly string[];
}

export interface FailedAction {
  readonly resource: string;
  readonly node: string;
  readonly operation: string;
  readonly reason: string;
  /** The agent has ended by itself, and `reason` is its exit reason. */
  readonly isExitReason?: true;
  /** The start of the action, on the clock of its node. */
  readonly atMs?: number;
}

export interface PacemakerStatus extends StatusDetails {
  readonly dc: string | null;
  readonly isQuorate: boolean;
  /** Maintenance mode is on. */
  readonly isPaused: boolean;
  /** `nodeId` is null for a remote node. */
  readonly nodes: readonly { readonly name: string; readonly nodeId: number | null; readonly state: string }[];
  readonly resources: readonly PacemakerResource[];
  /** The failed actions, the newest first. Missing in older recordings. */
  readonly failedActions?: readonly FailedAction[];
  /** The nodes whose last fencing has failed. Missing in older recordings. */
  readonly unfenced?: readonly string[];
}

export interface CibOptions extends CibSettings {
  /** The value of maintenance-mode as it is written; empty when it is not set. */
  readonly maintenanceMode: string;
  readonly isFencingEnabled: boolean;
  /** Missing from recordings of earlier releases. */
  readonly fencing?: CibFencing;
}

interface Cib {
  readonly hasResources: boolean;
  /** Stands in for a corosync.conf that is lost. */
  readonly draftedConf: string | null;
  /** Only from a running Pacemaker. */
  readonly options?: CibOptions;
  readonly constraints?: Constraints;
  /** `targets` is empty where the device itself tells which nodes it can fence. */
  readonly fenceDevices?: readonly { readonly id: string; readonly targets: readonly string[] }[];
}

export interface NodeStandby {
  readonly nodeId: number;
  readonly sinceMs: number | null;
  readonly by: string | null;
  readonly isForeign?: boolean;
}

/** The newest backup on a node that has the files of its cluster. */
export interface OfferedBackup {
  readonly file: string;
  /** Milliseconds since 1970, by the node's clock. */
  readonly madeMs: number;
  readonly files: number;
  readonly version: { readonly epoch: number; readonly index: number };
}

/** /etc/pve has lost all its files. `backup` is null if the node has none, and missing while it reads its backups. */
export interface EmptiedTree {
  readonly backup?: OfferedBackup | null;
}

export interface RejectedConf {
  readonly version: number | null;
  /** The config_version of the file that this node uses instead; null when unknown. */
  readonly runs: number | null;
  readonly reason: string;
  /** The line of the error, or null. */
  readonly line: number | null;
  /** Milliseconds since 1970, by this node's clock. */
  readonly sinceMs: number;
}

/** The guests of a node that our agent has removed while it was offline. */
export interface ArchivedGuests {
  readonly node: string;
  /** `vm:100` or `ct:101`. */
  readonly ids: readonly string[];
  readonly removedMs: number;
}

export interface AgentFacts {
  /** Set when the agent is of another release than the observer. */
  readonly otherVersion?: Omit<OtherAgent, 'name'>;
  /** The findings of the node itself, an outage first. */
  readonly findings: readonly NodeFinding[];
  readonly diskVersion: number | null;
  readonly rejectedConf?: RejectedConf;
  /** Null while its pmxcfs does not run. */
  readonly fileSystem: {
    readonly synced: boolean;
    readonly writability: { readonly kind: 'writable' } | { readonly kind: 'read-only'; readonly reason: string };
    /** Missing in local mode. */
    readonly stores?: StoreHealth;
    readonly emptied?: EmptiedTree;
    readonly isPreferred?: true;
  } | null;
  /** Missing where sbd is not armed. */
  readonly armedWatchdog?: ArmedWatchdog;
  /** A sentence about the open change of the cluster. */
  readonly underWay: string | null;
  /** That change is being loaded or rolled back, so it may restart services. */
  readonly isLoading?: true;
  /** A task of this node is restarting its services. */
  readonly isChanging?: true;
  /** The ids of the nodes that the open change adds. */
  readonly joining?: readonly number[];
  /** The number of guests of each node that has some; null when it is unknown. */
  readonly guestCounts: readonly { readonly node: string; readonly guests: number }[] | null;
  readonly archivedGuests?: readonly ArchivedGuests[];
  /** The merges whose discarded changes are not dismissed. Missing when that is unknown. */
  readonly setAside?: readonly SetAsideSummary[] | undefined;
  /** The acknowledged events that are stored in /etc/pve. */
  readonly acknowledged?:
    | readonly { readonly fault: string; readonly node: string; readonly atMs: number }[]
    | undefined;
}

export interface Installation {
  /** The engine that the node has chosen. */
  readonly engine: EngineStatus['engine'];
  /** Only its mount or its unit is left. */
  readonly isDeleted: boolean;
}

/** `isChange`: the observer has seen this value replace another one, at `sinceMs`. Otherwise it may be of any age. */
export type Reading<T> = Fact<T> & { readonly isChange?: true };

export type OutcomeFacts = { readonly [Name in keyof OutcomeValues]?: Reading<OutcomeValues[Name]> };

type OnDemandFacts = { readonly [Name in keyof OnDemandValues]?: Fact<OnDemandValues[Name]> };

export type FactName = Exclude<keyof Observation, 'atMs' | 'source' | 'version'>;

export interface Observation extends OnDemandFacts, OutcomeFacts {
  readonly version: 1;
  /** The source of the engine status. Our agent reports few other facts, and a shell adds the rest. */
  readonly source: 'agent' | 'shell';
  /** The last contact. It found no sign that the facts have changed since they were read. */
  readonly atMs: number;

  readonly system: Fact<{
    readonly hostname: string;
    readonly os: string;
    readonly hasSystemd: boolean;
    /** A node of Proxmox VE is shutting down or rebooting. */
    readonly isStopping?: true;
  }>;
  readonly clock: Fact<{ readonly nowMs: number; readonly uptimeS: number; readonly counters: LoadCounters | null }>;
  readonly load: Fact<MachineLoad>;
  readonly software: Fact<Software>;
  readonly addresses: Fact<readonly InterfaceAddress[]>;
  /** Missing in older recordings. */
  readonly cabling?: Fact<Cabling> | undefined;
  /** The names of the cluster daemons that run. */
  readonly processes: Fact<readonly string[]>;
  /** The installed services, by their names without `.service`. */
  readonly units: Fact<Readonly<Record<string, Unit>>>;

  /** /etc/corosync/corosync.conf and /etc/pve/corosync.conf, without an inline key. */
  readonly diskConf: Reading<string>;
  readonly sharedConf: Reading<string>;
  /** The beginning of the SHA-256 of the cluster key. */
  readonly keyDigest: Fact<string>;
  /** The size of the authkey file. The reports of our agent do not include it. */
  readonly keyBytes?: Fact<number>;
  /** The CIB of the running Pacemaker, or else the file on the disk. */
  readonly cib: Fact<Cib>;
  /** The cluster that the files describe, even if they are damaged. Absent on a standalone host. */
  readonly configured: Fact<ClusterSettings>;

  /** The keys of the running Corosync (cmap_keys(7)). */
  readonly runningConf: Fact<Readonly<Record<string, string>>>;
  /** The membership and votes of this node, from the running engine alone. */
  readonly engine: Fact<EngineStatus>;
  readonly engineAgeS: Fact<number>;
  readonly statistics: Fact<Statistics>;
  /** The faults of the redundant rings of Corosync 1 and 2. */
  readonly ringFaults: Fact<readonly { readonly link: number; readonly fault: string }[]>;

  /**
   * Absent while /etc/pve is not mounted. `offline`: the ids of the nodes whose pmxcfs it does not see; null when unknown.
   * `isLocal`: the pmxcfs of Proxmox VE was started with -l.
   */
  readonly pmxcfs: Fact<{
    readonly hangs: boolean;
    readonly offline: readonly number[] | null;
    readonly isLocal?: true;
  }>;
  readonly proxmoxHa: Fact<ProxmoxHa>;
  /** The guests of Proxmox VE that have a process on this host: `vm:100`. `leaving`: those that it is migrating away. */
  readonly guests: Fact<{ readonly running: readonly string[]; readonly leaving: readonly string[] }>;
  readonly pacemaker: Fact<PacemakerStatus>;
  readonly scheduler?: Fact<SchedulerForecast>;
  readonly resourceSupport?: Fact<ResourceSupport>;
  readonly startChecks?: Fact<StartChecks>;
  /** Only a node of our agent has it, and only in a cluster with HA guests. */
  readonly guestSupport?: Fact<GuestSupport>;
  readonly pcsd?: Fact<PcsdStates>;
  /** Only the app tests them, and only on a few nodes for each device. */
  readonly fenceLogins?: Fact<FenceLogins>;
  /** It is read only while Pacemaker lists a failure, so it may be older than the status. */
  readonly failureLog?: Fact<FailureLog>;
  /** The recent fencings by Pacemaker that this node has logged. */
  readonly fencingLog?: Fact<readonly ReportedFencing[]>;
  readonly sbd: Fact<SbdState & { readonly hasTimeoutOption: boolean }>;
  /** Only a shell collects these two. */
  readonly sbdDetails?: Fact<SbdDetails>;
  readonly hostSettings?: Fact<HostSettings>;
  readonly standby: Fact<readonly NodeStandby[]>;

  /** The apply or firewall change for which the app has started a rollback timer on this host. */
  readonly trial: Fact<TrialState>;
  /** The operation that an app is running on this host's cluster. Only a shell collects it. */
  readonly operationMark?: Fact<OperationMark>;
  /** An address change that has not ended on this host. Only a shell collects it. */
  readonly addressChange?: Fact<AddressChange>;
  /** Missing in older recordings. */
  readonly hold?: Fact<Hold>;
  /** The ring ID in KEPT_FILE. Missing in older recordings. */
  readonly keptRing?: Fact<string>;
  /** The state of our agent's installation, read through a shell. Missing in older recordings. */
  readonly installation?: Fact<Installation>;
  /** Only a partial capture has this. Most of its other facts were not collected. */
  readonly partial?: Fact<PartialFacts>;
  /** Unreadable where the agent is installed, but does not report. */
  readonly agent: Fact<AgentFacts>;
}

const NO_VOTES = { quorate: false, expectedVotes: 0, highestExpected: 0, totalVotes: 0, quorum: 0, flags: [] };

/** The status of the running engine. Without one, the engine is down, and the nodes are those of the files. Null on a standalone host. */
export function statusOf(observation: Observation): EngineStatus | null {
  const { configured, engine } = observation;
  if (engine.state === 'known') return engine.value;
  if (configured.state !== 'known') return null;
  const state = { kind: 'down', reason: whyNoEngine(observation) } as const;
  return { ...configured.value, state, ringId: null, links: [], quorum: NO_VOTES };
}

export function whyNoEngine({ configured, engine, partial, processes, units }: Observation): string {
  if (partial !== undefined && engine.state === 'unreadable' && engine.reason === NOT_COLLECTED)
    return 'the files do not have its status';
  if (valueOf(configured)?.engine === BUNDLED)
    return engine.state === 'unreadable' ? engine.reason : 'pmxcfs is not running';
  if (engine.state === 'unreadable') return 'Corosync is not responding';
  if (valueOf(processes)?.includes('corosync') === true) return 'Corosync is still running its example configuration';
  return valueOf(units)?.['corosync']?.state === 'failed' ? 'corosync.service has failed' : 'Corosync is not running';
}

export const hostnameOf = ({ system }: Observation): string => valueOf(system)?.hostname ?? '';
