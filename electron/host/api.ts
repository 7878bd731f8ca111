/**
 * The interface between the page and the desktop's back end, carried by Electron IPC or a WebSocket, with birpc on
 * both. The back end holds all state and pushes complete snapshots. Types only.
 */
import type { Acknowledgement } from '../../agent/core/health/past-events.ts';
import type { TimerChange } from '../../agent/core/conf/watchdogs/dependent-timers.ts';
import type { EngineKind } from '../../agent/core/conf/engines.ts';
import type { Refreshed } from '../../agent/core/updates/refresh.ts';
import type { NodeSoftware } from '../../agent/core/updates/software.ts';
import type { Upgrade } from '../../agent/core/updates/upgrade.ts';
import type {
  ApplyMethod,
  ApplyPlan,
  Check,
  ConfFile,
  CreateRequest,
  EndedApply,
  EventEntry,
  FileHistory as StoredHistory,
  FileOutcome,
  HistoryEntry,
  StoredVersion,
  Page,
  PageQuery,
  SeenFile,
  SetAsideChanges,
  LiveRequest,
  LivePlan,
  LinkAddress,
  EngineMovePlan,
  OpenApply,
  DependentAnswer,
  PlainChange,
  Step,
  Cause,
  Task,
  TaskOutcome,
  TaskQuery,
} from '../../agent/rpc/api.ts';
import type { Machine } from '../../agent/core/conf/index.ts';
import type { LinkStatus, QuorumStatus } from '../../agent/core/engine/engine.ts';
import type { Cell } from '../../agent/core/health/network/facts.ts';
import type { NetworkFinding } from '../../agent/core/health/network/rules.ts';
import type { TreeEntry } from '../../agent/core/pmxcfs/control.ts';
import type { ForeignSoftware } from '../../agent/os/foreign-software.ts';
import type {
  BridgeCalls,
  HostAddress,
  ConfiguredHost,
  OtherNodesCalls,
  SecretQuestion,
  HostView,
} from './api/hosts.ts';
import type {
  ClusterView,
  FirewallChange,
  FirewallState,
  LeftoverCalls,
  ReachAnswer,
  ReachQuestion,
} from './api/clusters.ts';
import type { CaptureCalls, CaptureView } from './api/captures.ts';
import type { CommandCalls, PlannedCommands } from './api/commands.ts';
import type { TopologyCalls } from './api/topology.ts';
import type { DrillCalls } from './api/drill.ts';
import type { HaCalls } from './api/ha.ts';
import type {
  JoinAddresses,
  MembershipCalls,
  PlanAnswers,
  ProcedurePlan,
  RemovalPlan,
  QDevicePlan,
} from './api/membership.ts';
import type { OffNodeCalls } from './api/off-nodes.ts';
import type { RepairCalls } from './api/repair.ts';
import type { RollingCalls } from './api/rolling.ts';
import type { ShutdownCalls, ShutdownView } from './api/shutdown.ts';
import type { ClusterCheckup, IncidentCalls, LinkHistory, LinkHistoryQuery, StopDetails } from './api/health.ts';
import type {
  ClusterGuests,
  GuestMaterial,
  GuestPageCalls,
  GuestScreen,
  GuestsRequest,
  ImageUpload,
  ScreenOutput,
  HostGuestsRequest,
  StorageCalls,
} from './api/guests.ts';

export type * from './api/hosts.ts';
export type * from './api/capabilities.ts';
export type * from './api/captures.ts';
export type * from './api/commands.ts';
export type * from './api/health.ts';
export type * from './api/clusters.ts';
export type * from './api/drill.ts';
export type * from './api/guests.ts';
export type * from './api/ha.ts';
export type * from './api/local-files.ts';
export type * from './api/membership.ts';
export type * from './api/off-nodes.ts';
export type * from './api/repair.ts';
export type * from './api/rolling.ts';
export type * from './api/shutdown.ts';
export type { GuestRequest } from '../../agent/rpc/api.ts';
export type { ApplyPlan, Check, ConfFile, EndedApply, LinkStatus, OpenApply };
export type { FileOutcome, HistoryEntry, StoredVersion, PageQuery, SeenFile, Task, TaskOutcome, TaskQuery };
export type {
  QuorumStatus,
  Cause,
  Step,
  TreeEntry,
  EngineKind,
  LiveRequest,
  LivePlan,
  EngineMovePlan,
  ForeignSoftware,
  DependentAnswer,
  PlainChange,
};

export type { SetAsideChanges };

export interface FileHistory extends Omit<StoredHistory, 'rule'> {
  /** `proxmox`: Proxmox VE keeps no history of files. */
  readonly rule: StoredHistory['rule'] | 'proxmox';
}

/** One way of a network test, from one host to another on one link. */
export type NetworkCell = Cell;
export type { NetworkFinding };
export type { LinkHistory, LinkHistoryQuery };

/** The last network test of a cluster, or of the hosts that are in none. */
export interface NetworkTest {
  readonly operation: string;
  readonly clusterId: string | null;
  readonly startedMs: number;
  /** Null while it runs. */
  readonly endedMs: number | null;
  /** From 0 to 1. */
  readonly progress: number;
  /** From each host to each other on each link. */
  readonly packets: number;
  readonly hosts: readonly { readonly id: number; readonly name: string; readonly hostId: string | null }[];
  readonly links: readonly number[];
  readonly cells: readonly NetworkCell[];
  /** The worst first. */
  readonly findings: readonly NetworkFinding[];
}

export interface NetworkTestRequest {
  /** Null tests free hosts only. */
  readonly clusterId: string | null;
  /** Hosts without a cluster that take part too. */
  readonly freeHostIds: readonly string[];
  readonly packets: number;
  readonly intervalMs: number;
  /** Then one packet a second for this time. */
  readonly soakS: number;
  /** Also where the cluster does not use it. */
  readonly multicast: boolean;
}

export type OperationKind =
  | 'create'
  | 'join'
  | 'remove-node'
  | 'stand-alone'
  | 'dissolve'
  | 'move-engine'
  | 'restart-engine'
  | 'add-witness'
  | 'remove-witness'
  | 'live-change'
  | 'create-bridge'
  | 'apply-conf'
  | 'emergency-conf'
  | 'repair'
  | 'apply-firewall'
  | 'test-network'
  | 'drill'
  | 'change-guests'
  | 'change-storage'
  | 'download-image'
  | 'keep-running'
  | 'wake-node'
  | 'shut-down-cluster'
  | 'finish-change'
  | 'install-agent'
  | 'upgrade-agents'
  | 'uninstall-agent';

export interface OperationView {
  readonly id: string;
  readonly kind: OperationKind;
  readonly title: string;
  readonly state: 'running' | 'done' | 'failed' | 'cancelled';
  /** The new state as a sentence, for when it is done. */
  readonly result: string;
  /** The reason of the failure, and what to do next. */
  readonly error: string | null;
  readonly cancellable: boolean;
  /** It did not succeed, and it can safely be started again. */
  readonly canRetry: boolean;
  /** The cluster that it changes; null when there is none. */
  readonly clusterId: string | null;
  /** The hosts that it changes. */
  readonly hostIds: readonly string[];
  /** `where` is the name of the host that the step runs on; `hostId` is missing when that is not a host of the list. */
  readonly steps: readonly (Step & {
    readonly where: string;
    readonly hostId?: string | undefined;
    /** The step waits until HA takes up the request for this guest. */
    readonly queuedGuest?: number;
  })[];
  /** The guests that it changes, and how. */
  readonly guests?: {
    readonly doing: GuestsRequest['kind'];
    readonly vmids: readonly number[];
    /** The host of the guests, when it is in no cluster. */
    readonly hostId?: string;
  };
  /** Set when the trial of its change has ended: whether the change was kept. */
  readonly isKept?: boolean;
  /** Its changes are made, and it only waits for their effect. It no longer keeps other operations from starting. */
  readonly isWatching?: true;
  /** Its changes are made, but workloads that should be running are not. The result names them and the next step. */
  readonly isIncomplete?: true;
  readonly startedMs: number;
  readonly endedMs: number | null;
}

/** `agent` runs our agent on simulated machines. `proxmox` is a model of Proxmox VE with HA. */
export type DemoKind = 'agent' | 'proxmox';

/** The things to try in the demo. */
export type DemoStep =
  | 'change'
  | 'rollback'
  | 'grow'
  | 'break'
  | 'heal'
  | 'migrate'
  | 'firewall'
  | 'network'
  | 'rolling'
  | 'repair';

export interface LabView {
  /** Its nodes are being booted and joined: leave them alone until then. */
  readonly starting: boolean;
  readonly nodes: readonly {
    readonly name: string;
    readonly state: 'running' | 'stopped';
    readonly hostId: string;
    readonly cut: boolean;
    /** The links on which its cable is pulled. */
    readonly cutLinks?: readonly number[];
  }[];
  /** Nodes can be cut off from each other. */
  readonly canCut: boolean;
  /** Set when the lab is the demo. `run` begins the ids of its hosts and clusters. `links` can be cut on a single node. */
  readonly demo?: {
    readonly run: string;
    readonly kind: DemoKind;
    readonly links: readonly number[];
    readonly tried: readonly DemoStep[];
    /** Why its machines have ended. */
    readonly failure: string | null;
  };
}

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
  /** The marks of marked clusters, by cluster id. */
  readonly marks: Readonly<Record<string, ClusterMark>>;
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

/** The copies of corosync.conf on one node, to show differences between nodes. */
export interface NodeConf {
  readonly nodeName: string;
  readonly hostId: string | null;
  readonly tree: { readonly digest: string; readonly configVersion: number | null } | null;
  /** Includes the text, for comparison. */
  readonly local: ConfFile | null;
  readonly runningVersion: number | null;
}

export interface OpenedConf {
  readonly clusterId: string;
  readonly file: ConfFile;
  readonly nodes: readonly NodeConf[];
  /** The config_version that the next apply gets. A version that was rolled back is not used again. */
  readonly nextVersion: number;
  /** The cluster has no config_version. An apply adds `nextVersion` only to a text that has the key. */
  readonly staysUnversioned?: true;
  /** An apply was running or on trial while the file was read, so the file may still change. */
  readonly isApplying: boolean;
}

/** High availability (HA) that is active on the cluster, and may reset nodes during a trial. */
export interface ActiveHa {
  readonly sentence: string;
  /** The step that the user must do first; null when it can be disarmed automatically. */
  readonly advice: string | null;
  readonly canDisarm: boolean;
  /** The change can cut the ring or restarts Corosync. Otherwise HA should stay armed. */
  readonly needsDisarm?: boolean;
  /** Sentences on what HA does not do by itself after a node has failed while it was disarmed. */
  readonly warningWhileDisarmed?: string;
  /** The sentence with which the apply is refused unless HA is disarmed for it. */
  readonly refusalWhileArmed?: string;
}

export interface ConfPlan extends ApplyPlan {
  readonly ha: ActiveHa | null;
  /** Present when the change makes a timer of Pacemaker or sbd too short. */
  readonly timers?: PlannedTimers;
}

export interface PlannedTimers {
  /** In the order in which they are raised. */
  readonly changes: readonly TimerChange[];
  /** Sentences with the commands for what the trial cannot change. */
  readonly manual: readonly string[];
}

/** A reviewed plan with the options the user chose. */
export interface ApplyConfRequest {
  /** Disarms HA during the trial, if the plan allows it. */
  readonly disarmHa?: boolean | undefined;
  /** Raises the timers of the plan in the same trial. */
  readonly raiseTimers?: boolean | undefined;
  readonly text: string;
  readonly baseDigest: string;
  readonly method: ApplyMethod;
  /** The config_version of the plan. The apply is refused when it would get another by now. */
  readonly version?: number | undefined;
  readonly confirmWithinMs: number;
}

/** The checks before a join, and the places that the hosts would get in the cluster. */
export interface JoinPreflight {
  readonly checks: readonly Check[];
  /** In the order of the hosts, with one address for each link. Empty when one of them cannot be added. */
  readonly places: readonly { readonly nodeId: number; readonly addresses: readonly LinkAddress[] }[];
  /** Why several hosts can only join one after the other; null when they join together, and all or none of them. */
  readonly apart: string | null;
  /** Set on clusters without our agent. */
  readonly procedure?: ProcedurePlan;
}

export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

export interface ConsoleOutput {
  /** The position of the text in all output; later than asked for when older output is no longer kept. */
  readonly at: number;
  readonly text: string;
  /** Why nothing will follow this text; null while the console is open. */
  readonly ended: string | null;
}

/** A failed call rejects with an Error whose message can be shown to the user. */
export interface BackendApi
  extends
    LeftoverCalls,
    TopologyCalls,
    MembershipCalls,
    BridgeCalls,
    CaptureCalls,
    CommandCalls,
    StorageCalls,
    GuestPageCalls,
    OtherNodesCalls,
    DrillCalls,
    HaCalls,
    IncidentCalls,
    OffNodeCalls,
    RepairCalls,
    ShutdownCalls,
    RollingCalls {
  /** Returns the present state, and subscribes to `snapshot` and `event`. A page calls it again when it is hidden or shown. */
  watch(visibility?: 'visible' | 'hidden'): Promise<Snapshot>;
  eventLog(): Promise<HostEvent[]>;
  stayInTray(stays: boolean): Promise<void>;
  /** Searches what was done to this cluster, or else to all clusters and hosts that can be reached. */
  tasks(query: TaskQuery, clusterId?: string): Promise<FoundTasks>;

  /** With `isReadOnly`, the host and its cluster are in read-only mode from the first login. */
  addHost(host: HostAddress, isReadOnly?: boolean): Promise<{ id: string }>;
  /** The hosts in ~/.ssh/config, for import. */
  configuredHosts(): Promise<ConfiguredHost[]>;
  /** Changes how a host is named and reached. It keeps its place in the list. */
  changeHost(id: string, host: HostAddress): Promise<void>;
  removeHost(id: string): Promise<void>;
  reconnect(id: string): Promise<void>;
  /** Stores the verified key in known_hosts and connects. */
  approveKey(id: string, fingerprint: string): Promise<void>;
  /**
   * Replaces the changed key of a host in the app's known_hosts by the verified one, and connects. `backup` is the path of the
   * former file. It is null when the old key is recorded elsewhere, for example in ~/.ssh/known_hosts, which the app never changes.
   */
  replaceKey(id: string, fingerprint: string): Promise<{ backup: string | null }>;
  /**
   * Answers the question in the host's connection state. The secret is kept in memory, and with `remember` in the system's
   * keychain. A one-time code is sent once, and is not kept.
   */
  giveSecret(id: string, question: SecretQuestion, secret: string, remember: boolean): Promise<void>;
  /** Removes the secrets of a host from the system's keychain. */
  forgetSecrets(id: string): Promise<void>;

  markCluster(clusterId: string, mark: ClusterMark): Promise<void>;

  installAgent(hostId: string): Promise<{ operation: string }>;
  uninstallAgent(hostId: string): Promise<{ operation: string }>;
  /** Upgrades the agents of a cluster to the version of this app, one node after the other. */
  upgradeAgents(clusterId: string): Promise<{ operation: string }>;

  openConf(clusterId: string): Promise<OpenedConf>;
  /** The facts that an edit of corosync.conf is held against. Each node that can be asked resolves `names`. Changes nothing. */
  machines(clusterId: string, names: readonly string[]): Promise<Machine[]>;
  /** Plans an apply without changing anything. Rejects with the reason when it is impossible. */
  planConf(clusterId: string, text: string, baseDigest: string): Promise<ConfPlan>;
  /** Applies the plan on trial: every node rolls back unless it is confirmed in time. */
  applyConf(clusterId: string, request: ApplyConfRequest): Promise<{ operation: string }>;
  /** The commands that `applyConf` would send for this request. Changes nothing. */
  planApplyCommands(clusterId: string, request: ApplyConfRequest): Promise<PlannedCommands>;
  /** Keeps the change. Rejects while the cluster is worse than planned, unless `acceptedLosses` has the key of each loss. */
  confirmConf(clusterId: string, acceptedLosses?: readonly string[]): Promise<string>;
  /** Rolls back the trial. Resolves to a sentence when every node is back. */
  revertConf(clusterId: string): Promise<string>;
  /**
   * Sets the expected votes of this node, to regain quorum ("Write Configuration When Not Quorate" in the Proxmox VE
   * manual). Dangerous while unreachable nodes may still run.
   */
  expectVotes(hostId: string, votes: number): Promise<void>;
  /** Runs a repair with this text, unless its plan needs a confirmation. */
  emergencyConf(clusterId: string, text: string): Promise<{ operation: string }>;
  /**
   * Plans a change of the engine on all nodes without changing anything. Rejects with the reason when it is impossible.
   */
  planMove(clusterId: string, to: EngineKind): Promise<EngineMovePlan>;
  /** Installs Corosync if needed, then changes the engine of all nodes together. */
  moveEngine(clusterId: string, to: EngineKind): Promise<{ operation: string }>;
  /** Restarts the engine of one node, which leaves the ring for some seconds. */
  restartEngine(clusterId: string, nodeId: number): Promise<{ operation: string }>;
  /** Gives a node of Proxmox VE that has missed a change the cluster's corosync.conf, and restarts its Corosync. */
  bringBack(clusterId: string, nodeId: number): Promise<{ operation: string }>;
  /**
   * Begins or ends the standby of a node: while it lasts the app gives no alarm when the node is down. High availability
   * of Proxmox VE or Pacemaker moves what it runs there to other nodes.
   */
  setStandby(clusterId: string, nodeId: number, begins: boolean): Promise<void>;
  /** Asks the nodes for everything that the page cannot know about stopping this node, and `alongWith` at the same time. Changes nothing. */
  askBeforeStop(clusterId: string, nodeId: number, alongWith?: readonly number[]): Promise<StopDetails>;
  /** Plans this host as the QDevice of the cluster, without changing anything. Rejects with the reason when it is impossible. */
  planWitness(clusterId: string, hostId: string): Promise<QDevicePlan>;
  /** Installs the QDevice on the host, and has the nodes ask it. */
  addWitness(clusterId: string, hostId: string, answers?: PlanAnswers): Promise<{ operation: string }>;
  removeWitness(clusterId: string, answers?: PlanAnswers): Promise<{ operation: string }>;
  /** Plans another address, link or name without changing anything. Rejects with the reason when it is impossible. */
  planLiveChange(clusterId: string, request: LiveRequest): Promise<LivePlan>;
  /** Carries it out while the cluster runs. */
  changeLive(clusterId: string, request: LiveRequest): Promise<{ operation: string }>;
  /** Ended applies, newest first. */
  confHistory(clusterId: string): Promise<EndedApply[]>;

  /**
   * Some entries of a folder of /etc/pve, in the order in which people read them. On Proxmox VE, which has no agent, files are reached
   * over SSH and no change of them is announced.
   */
  listPage(hostId: string, path: string, query: PageQuery): Promise<Page<TreeEntry>>;
  /** Contents in base64. */
  readFile(hostId: string, path: string): Promise<string>;
  /**
   * Changes of files, with the outcome of a change that was not made. `seen`: the digest of the file that is replaced or
   * removed; null when there is none.
   */
  writeFile(hostId: string, path: string, contents: string, seen: SeenFile): Promise<FileOutcome>;
  /** Removes a file; with null, an empty folder. */
  removeFile(hostId: string, path: string, seen: SeenFile): Promise<FileOutcome>;
  /** Renames a file or a folder. Never replaces anything. */
  renameFile(hostId: string, from: string, to: string): Promise<FileOutcome>;
  makeFolder(hostId: string, path: string): Promise<FileOutcome>;
  /** The former versions of a file that the reachable nodes of the host's cluster have kept. */
  fileHistory(hostId: string, path: string): Promise<FileHistory>;
  /** A former version with its contents. Rejects when no reachable node has it. */
  fileVersion(hostId: string, id: string): Promise<StoredVersion>;
  /** The changes to /etc/pve that merges have discarded, the newest first. Empty when no reachable agent keeps them. */
  setAsideChanges(clusterId: string): Promise<SetAsideChanges[]>;
  /** The discarded contents in base64. Rejects when no reachable node has them. */
  setAsideFile(clusterId: string, id: string, path: string): Promise<string>;
  /** Ends the finding on all nodes. Deletes nothing. */
  dismissSetAside(clusterId: string, id: string): Promise<void>;

  createCluster(hostId: string, request: CreateRequest): Promise<{ operation: string }>;
  preflightJoin(clusterId: string, hostIds: readonly string[], addresses?: JoinAddresses): Promise<JoinPreflight>;
  join(
    clusterId: string,
    hostIds: readonly string[],
    answers?: PlanAnswers,
    addresses?: JoinAddresses,
  ): Promise<{ operation: string }>;
  /** Says what removing these nodes together would do. Changes nothing. */
  planRemoval(clusterId: string, nodeIds: readonly number[]): Promise<RemovalPlan | null>;
  /**
   * Removes nodes from their cluster with one change. One that is reachable leaves in order. `isOff`: the user says that they are
   * switched off; needed only when the cluster has no quorum without them and something still answers at their addresses.
   */
  removeNodes(
    clusterId: string,
    nodeIds: readonly number[],
    isOff: boolean,
    answers?: PlanAnswers,
  ): Promise<{ operation: string }>;
  /** Makes a host that was removed from its cluster while it was off a host of its own. */
  standAlone(hostId: string): Promise<{ operation: string }>;
  /** Ends the cluster: every node becomes a host of its own. */
  dissolve(clusterId: string): Promise<{ operation: string }>;
  /** Says what the change would do to guests, HA and the rest, or rejects with a refusal. Empty when no connected agent has this call. */
  dependents(clusterId: string, change: PlainChange): Promise<readonly DependentAnswer[]>;
  /** Examines every member that is connected, and repeats all measurements unless the caller has just connected. Changes nothing. */
  checkUp(clusterId: string, when?: 'just-connected'): Promise<ClusterCheckup>;
  /** Ends the warning about these events of a finding, such as fencings. A later event brings it back. */
  acknowledge(clusterId: string, events: readonly Acknowledgement[]): Promise<void>;
  /** A second of packets between the host and all free hosts; nothing when there is no other. */
  checkNetwork(hostId: string): Promise<Check[]>;
  testNetwork(request: NetworkTestRequest): Promise<{ operation: string }>;
  /** Round trip, loss and retransmits over time. */
  linkHistory(clusterId: string, query: LinkHistoryQuery): Promise<LinkHistory>;
  /** The versions, kernels and waiting updates of a host. Changes nothing there. */
  nodeSoftware(hostId: string): Promise<NodeSoftware>;
  refreshPackageLists(hostId: string): Promise<Refreshed>;
  /** The state of one update of a host, and its output after this line. */
  updateOutput(hostId: string, update: string, fromLine: number): Promise<Upgrade>;
  cancel(operation: string): Promise<void>;
  /** Starts a failed or cancelled operation again, if `canRetry`. */
  retry(operation: string): Promise<{ operation: string }>;
  /** Removes an ended operation from the list. */
  dismiss(operation: string): Promise<void>;

  /** Opens a shell on a terminal of the host and resolves to the id of the console. */
  openConsole(hostId: string, size: TerminalSize, asRoot: boolean): Promise<string>;
  /** Resolves to the output from the position `from` on, as soon as there is some; after a while also without. */
  readConsole(id: string, from: number): Promise<ConsoleOutput>;
  /** Resolves when the host has room for more input. */
  writeConsole(id: string, text: string): Promise<void>;
  resizeConsole(id: string, size: TerminalSize): Promise<void>;
  closeConsole(id: string): Promise<void>;

  /** The guests of a cluster, as they are now. */
  guests(clusterId: string): Promise<ClusterGuests>;
  /** The guests of a host that is in no cluster. */
  hostGuests(hostId: string): Promise<ClusterGuests>;
  changeHostGuests(hostId: string, request: HostGuestsRequest): Promise<{ operation: string }>;
  /** The storages, images and bridges of a node. */
  guestMaterial(clusterId: string, node: string): Promise<GuestMaterial>;
  changeGuests(clusterId: string, request: GuestsRequest): Promise<{ operation: string }>;
  /** Opens the serial port of a virtual machine, or a shell in a container, as a console. */
  openGuestConsole(clusterId: string, vmid: number, size: TerminalSize): Promise<string>;
  /** Opens the screen of a virtual machine: a VNC connection, whose bytes the next calls carry. */
  openGuestScreen(clusterId: string, vmid: number): Promise<GuestScreen>;
  /** Resolves to what has come since the last call, as soon as there is some; after a while also without. */
  readScreen(id: string): Promise<ScreenOutput>;
  /** Bytes in base64. */
  writeScreen(id: string, data: string): Promise<void>;
  closeScreen(id: string): Promise<void>;
  /** Begins to store an image of `size` bytes. Resolves to the id of the upload. */
  beginUpload(clusterId: string, node: string, image: ImageUpload): Promise<string>;
  /** The next part, in base64. Resolves when the host has room for more. */
  sendUpload(id: string, data: string): Promise<void>;
  /** Resolves to the volume. An upload that is not complete is removed, and then this resolves to null. */
  endUpload(id: string): Promise<string | null>;

  /** The firewall of all nodes of the cluster, also on Proxmox VE. Rejects for other clusters without our agent. */
  firewall(clusterId: string): Promise<FirewallState>;
  /** Gives the files to every node on trial: every node rolls back unless it is confirmed in time. */
  applyFirewall(clusterId: string, change: FirewallChange): Promise<{ operation: string }>;
  /** Confirms the trial through a new connection, which proves that there is still a way in. Resolves to a sentence. */
  confirmFirewall(clusterId: string): Promise<string>;
  /** Rolls back the trial. Resolves to a sentence when every node is back. */
  rollBackFirewall(clusterId: string): Promise<string>;
  /** Tells whether a connection from this address would reach this port of this node. */
  reaches(clusterId: string, question: ReachQuestion): Promise<ReachAnswer>;

  labKill(name: string): Promise<void>;
  labStart(name: string): Promise<void>;
  labCut(names: readonly string[]): Promise<void>;
  labHeal(): Promise<void>;
  /** Pulls the cable of one link on one node of the demo. */
  labCutLink(name: string, link: number): Promise<void>;
  /** Gives one node of the demo another authkey, which only a repair undoes. */
  labReplaceKey(name: string): Promise<void>;
  /** Starts the demo, or starts it anew. */
  startDemo(kind?: DemoKind): Promise<void>;
  leaveDemo(): Promise<void>;
}

/** Calls from the back end to the page. */
export interface BackendEvents {
  /** Sent every second while the page has the newest snapshot. */
  beat(): void;
  snapshot(snapshot: Snapshot): void;
  event(event: HostEvent): void;
  treeChanged(clusterId: string, path: string): void;
}
