/**
 * The interface between the page and the desktop's back end, carried by Electron IPC or a WebSocket, with birpc on
 * both. The back end holds all state and pushes complete snapshots. Types only. Each feature has its types and calls in api/.
 */
import type { EventEntry, Task, TaskQuery } from '../../agent/rpc/api.ts';
import type { BuildCalls } from './api/build.ts';
import type { CaptureCalls, CaptureView } from './api/captures.ts';
import type { MonitoringKeyCalls } from './api/monitoring-keys.ts';
import type { ClusterView, LeftoverCalls } from './api/clusters.ts';
import type { CommandCalls } from './api/commands.ts';
import type { ConfCalls } from './api/conf.ts';
import type { ConsoleCalls } from './api/consoles.ts';
import type { DrillCalls } from './api/drill.ts';
import type { FileCalls } from './api/files.ts';
import type { FirewallCalls } from './api/firewall.ts';
import type { GuestCalls, GuestPageCalls, StorageCalls } from './api/guests.ts';
import type { FencingCalls } from './api/fencing.ts';
import type { HaCalls } from './api/ha.ts';
import type { HealthCalls, IncidentCalls } from './api/health.ts';
import type { BridgeCalls, HostCalls, HostView, OtherNodesCalls } from './api/hosts.ts';
import type { LabCalls, LabView } from './api/lab.ts';
import type { MembershipCalls } from './api/membership.ts';
import type { NetworkCalls, NetworkTest } from './api/network.ts';
import type { OffNodeCalls } from './api/off-nodes.ts';
import type { OperationCalls, OperationView } from './api/operations.ts';
import type { RepairCalls } from './api/repair.ts';
import type { RollingCalls } from './api/rolling.ts';
import type { ShutdownCalls, ShutdownView } from './api/shutdown.ts';
import type { TopologyCalls } from './api/topology.ts';
import type { UpdateCalls } from './api/updates.ts';

export type * from './api/build.ts';
export type * from './api/capabilities.ts';
export type * from './api/captures.ts';
export type * from './api/clusters.ts';
export type * from './api/commands.ts';
export type * from './api/conf.ts';
export type * from './api/consoles.ts';
export type * from './api/drill.ts';
export type * from './api/files.ts';
export type * from './api/firewall.ts';
export type * from './api/guests.ts';
export type * from './api/fencing.ts';
export type * from './api/ha.ts';
export type * from './api/health.ts';
export type * from './api/hosts.ts';
export type * from './api/lab.ts';
export type * from './api/local-files.ts';
export type * from './api/membership.ts';
export type * from './api/monitoring-keys.ts';
export type * from './api/network.ts';
export type * from './api/off-nodes.ts';
export type * from './api/operations.ts';
export type * from './api/repair.ts';
export type * from './api/rolling.ts';
export type * from './api/shutdown.ts';
export type { EngineKind } from '../../agent/core/conf/engines.ts';
export type { LinkStatus, QuorumStatus } from '../../agent/core/engine/engine.ts';
export type { TreeEntry } from '../../agent/core/pmxcfs/control.ts';
export type { ForeignSoftware } from '../../agent/os/foreign-software.ts';
export type {
  ApplyPlan,
  Cause,
  Check,
  ConfFile,
  DependentAnswer,
  EndedApply,
  EngineMovePlan,
  FileOutcome,
  GuestRequest,
  HistoryEntry,
  LivePlan,
  LiveRequest,
  OpenApply,
  PageQuery,
  PlainChange,
  SeenFile,
  SetAsideChanges,
  Step,
  StoredVersion,
  Task,
  TaskOutcome,
  TaskQuery,
} from '../../agent/rpc/api.ts';

export type ClusterColour = 'red' | 'orange' | 'green' | 'blue' | 'purple';

/** How this app treats a cluster. Stored on this computer; the cluster knows nothing of it. */
export interface ClusterMark {
  readonly colour: ClusterColour | null;
  /** The back end refuses every call that changes the cluster. */
  readonly readOnly: boolean;
}

/** All state of the page except files and editors. */
export interface Snapshot {
  readonly version: string;
  readonly shell: 'electron' | 'browser';
  readonly hosts: readonly HostView[];
  readonly clusters: readonly ClusterView[];
  /** The open captures. Their hosts and clusters are not in the lists above. */
  readonly captures?: readonly CaptureView[];
  readonly operations: readonly OperationView[];
  readonly networkTests: readonly NetworkTest[];
  /** Missing when there is none. A cluster that is off may be missing from `clusters`. */
  readonly shutdowns?: readonly ShutdownView[];
  readonly lab: LabView | null;
  /** The app has no lab, and can start the demo. */
  readonly offersDemo?: boolean;
  /** Secrets can be remembered in the system's keychain. */
  readonly canRemember: boolean;
  /** The app stays in the tray when its window is closed. It is missing in a browser. */
  readonly staysInTray?: boolean;
  /** The marks of marked clusters, and of hosts that are in none, by their ids. */
  readonly marks: Readonly<Record<string, ClusterMark>>;
  /** A notice for each damaged settings file, until it is dismissed. Missing when there is none. */
  readonly damagedSettings?: readonly string[];
}

export interface FoundTasks {
  /** The newest task comes first. */
  readonly tasks: readonly Task[];
  /** A sentence for each cluster or host whose log could not be read. */
  readonly missing: readonly string[];
}

export interface HostEvent extends EventEntry {
  /** Increases by one with each event since the app started. */
  readonly id: number;
  readonly hostId: string;
  readonly hostName: string;
}

/** A failed call rejects with an Error whose message can be shown to the user. */
export interface BackendApi
  extends
    BridgeCalls,
    BuildCalls,
    CaptureCalls,
    MonitoringKeyCalls,
    CommandCalls,
    ConfCalls,
    ConsoleCalls,
    DrillCalls,
    FileCalls,
    FirewallCalls,
    GuestCalls,
    GuestPageCalls,
    FencingCalls,
    HaCalls,
    HealthCalls,
    HostCalls,
    IncidentCalls,
    LabCalls,
    LeftoverCalls,
    MembershipCalls,
    NetworkCalls,
    OffNodeCalls,
    OperationCalls,
    OtherNodesCalls,
    RepairCalls,
    RollingCalls,
    ShutdownCalls,
    StorageCalls,
    TopologyCalls,
    UpdateCalls {
  /** Returns the present state, and subscribes to `snapshot` and `event`. A page calls it again when it is hidden or shown. */
  watch(visibility?: 'visible' | 'hidden'): Promise<Snapshot>;
  eventLog(): Promise<HostEvent[]>;
  stayInTray(stays: boolean): Promise<void>;
  dismissDamage(notices: readonly string[]): Promise<void>;
  /** Searches what was done to this cluster, or else to all clusters and hosts that can be reached. */
  tasks(query: TaskQuery, clusterId?: string): Promise<FoundTasks>;

  /** `id` may be a host that is in no cluster. It has no color. */
  markCluster(id: string, mark: ClusterMark): Promise<void>;
}

/** Calls from the back end to the page. */
export interface BackendEvents {
  /** Sent every second while the page has the newest snapshot. */
  beat(): void;
  snapshot(snapshot: Snapshot): void;
  event(event: HostEvent): void;
  treeChanged(clusterId: string, path: string): void;
}
