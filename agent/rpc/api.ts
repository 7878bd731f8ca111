/**
 * The calls between the desktop and an agent. They travel as birpc messages over the standard input and output of
 * `ringmaster-agent rpc`, which runs through SSH. Types only: the desktop imports no other file of this folder.
 */
import type { VersionGap } from '../core/agent-version.ts';
import type { ArchivedGuests } from '../core/health/observation/observation.ts';
import type { Hold } from '../core/health/observation/hold.ts';
import type { JoinTicket } from '../core/changes/join/ticket.ts';
import type { ApplyHealth } from '../core/health/baseline/compare.ts';
import type { EngineKind } from '../core/conf/engines.ts';
import type { EngineStatus } from '../core/engine/engine.ts';
import type { GuestNumbers } from '../core/conf/guest-numbers.ts';
import type { NewcomerGuests } from '../changes/join/belongings.ts';
import { type GuestDetails, type GuestMaterial, type GuestReport } from '../core/guests/reports/report-schemas.ts';
import type { LoggedEvent } from '../os/event-log.ts';
import type { FileSystemStatus, TreeEntry } from '../core/pmxcfs/control.ts';
import type { Page, PageQuery } from '../core/tree/folder-order.ts';
import type { Step, Check } from '../core/procedure.ts';
import type { CreateRequest } from '../changes/create/create.ts';
import type { AddNodeRequest } from '../core/changes/join/new-node.ts';
import type { AddPreflight } from '../changes/join/preflight.ts';
import type { PlanRequest, ApplyPlan } from '../core/changes/edit-conf/plan.ts';
import type { ApplyRequest, EndedApply, OpenApply } from '../changes/edit-conf/apply.ts';
import type { LiveRequest, LivePlan } from '../changes/addresses-and-names/carry-out.ts';
import type { EngineMovePlan } from '../changes/move-engine/move.ts';
import type { QDeviceRequest } from '../changes/qdevice/plan.ts';
import type { AddQDeviceRequest, QDevicePlan } from '../changes/qdevice/set-up.ts';
import type { ProbePlan } from '../core/probe/plan.ts';
import type { HostReport } from '../core/probe/report.ts';
import type { FileOutcome, SeenFile } from '../changes/edit-files/edit-files.ts';
import type { FileHistory } from '../changes/edit-files/file-history.ts';
import type { StoredVersion } from '../pmxcfs/history/version.ts';
import type { LeftCluster } from '../node/left-cluster/left-cluster.ts';
import type { Acknowledgement } from '../core/health/past-events.ts';
import type { Standby } from '../node/standby.ts';
import type { RemovalPlan } from '../changes/remove/plan.ts';
import type { RemovalRequest } from '../changes/remove/remove-node.ts';
import type { MachineLoad } from '../core/tool-output/machine-questions.ts';
import type { NetworkAddress } from '../os/network-addresses.ts';
import type { ArmedWatchdog } from '../core/health/cluster/facts.ts';
import type { SetAsideSummary } from '../core/health/set-aside.ts';
import type { HealthProblem } from '../core/health/node/reported.ts';
import type { RejectedConf } from '../core/health/observation/observation.ts';
import type { NodeFinding } from '../core/health/node/fault.ts';
import type { StoredFinding } from '../core/health/older-findings.ts';
import type { NodeSeries, SeriesQuery } from '../core/health/link-history/series.ts';
import type { RollingApi } from '../changes/rolling/calls.ts';
import type { SetAsideApi } from '../changes/set-aside/review.ts';
import type { StorageApi } from '../changes/storage/calls.ts';
import type { NodeGuests } from '../guests/guests.ts';
import type { GuestRequest } from '../guests/carry-out.ts';
import type {
  FirewallRequest,
  FirewallState,
  OpenFirewallChange,
  ReachAnswer,
  ReachQuestion,
} from '../changes/firewall/state.ts';
import type { BridgeApi } from '../changes/bridge/bridge-requests.ts';
import type { HaApi } from '../changes/ha/ha-requests.ts';
import type { Task, TaskQuery } from '../core/task-log/task.ts';
import type { ServiceState } from '../os/supervisor-control.ts';
import type { DependentAnswer, PlainChange } from '../core/changes/dependents/change.ts';
export type { DependentAnswer, PlainChange } from '../core/changes/dependents/change.ts';
export type { RemovalPlan } from '../changes/remove/plan.ts';
export type { RejectedConf } from '../core/health/observation/observation.ts';
export type { HealthProblem } from '../core/health/node/reported.ts';
export type { Standby } from '../node/standby.ts';
export type { OwnAddress } from '../core/conf/stable-addresses.ts';
export type { ServiceState } from '../os/supervisor-control.ts';
export type { Step, Check, Cause } from '../core/procedure.ts';
export type { CreateRequest } from '../changes/create/create.ts';
export type { JoinTicket } from '../core/changes/join/ticket.ts';
export type { AddNodeRequest, LinkAddress } from '../core/changes/join/new-node.ts';
export type { AddPreflight } from '../changes/join/preflight.ts';
export type { PlanRequest, ApplyPlan } from '../core/changes/edit-conf/plan.ts';
export type { EndedApply, OpenApply } from '../changes/edit-conf/apply.ts';
export type { ApplyMethod } from '../core/rollout/kinds/conf-change.ts';
export type { LiveRequest, LivePlan } from '../changes/addresses-and-names/carry-out.ts';
export type { EngineMovePlan } from '../changes/move-engine/move.ts';
export type { FileOutcome, SeenFile } from '../changes/edit-files/edit-files.ts';
export type { FileHistory, HistoryEntry } from '../changes/edit-files/file-history.ts';
export type { SetAsideChanges } from '../changes/set-aside/review.ts';
export type { StoredVersion } from '../pmxcfs/history/version.ts';
export type { Task, TaskOutcome, TaskQuery } from '../core/task-log/task.ts';
export type { GuestDetails, GuestReport } from '../core/guests/reports/report-schemas.ts';
export type { FoundStorage, FoundVolume, GuestMaterial } from '../core/guests/reports/report-schemas.ts';
export type { StorageRequest } from '../changes/storage/calls.ts';
export type * from '../core/guests/storages/schemas.ts';
export type { GuestRequest } from '../guests/carry-out.ts';
export type * from '../changes/bridge/bridge-requests.ts';
export type * from '../changes/firewall/state.ts';
export type { FenceParameter } from '../core/pacemaker/fencing/agent-parameters.ts';
export type { FencingRequest, HaRequest, HaPlan, HaRuleRequest } from '../changes/ha/ha-requests.ts';
export type * from '../core/pacemaker/ha-state.ts';
export type { QDevicePlan } from '../changes/qdevice/set-up.ts';

export type { Page, PageQuery } from '../core/tree/folder-order.ts';

/** The first answer of an agent. Its fields are the same in every release. */
export interface AgentHello {
  readonly version: string;
  readonly hostname: string;
}

/**
 * The state of a node. The whole report is sent on every change. The required fields are the basic ones, which every release sends: the app
 * also reads this type from captures, and from a node that waits for its upgrade.
 */
export interface NodeReport {
  readonly hostname: string;
  readonly agentVersion: string;
  /** The app adds this to the report of an agent of another release. */
  readonly versionGap?: VersionGap;
  readonly os: string;
  readonly supervision: 'systemd' | 'self';
  /** Milliseconds since 1970, by this node's clock. */
  readonly clockMs: number;
  readonly addresses: readonly NetworkAddress[];
  readonly services: readonly ServiceState[];
  /** Null when the node is in no cluster. */
  readonly engine: EngineStatus | null;
  /** Null when pmxcfs does not run. */
  readonly fileSystem: FileSystemStatus | null;
  /** The config_version of /etc/corosync/corosync.conf; null when there is none. */
  readonly localConfigVersion: number | null;
  /** That file comes from a repair, and is not in /etc/pve yet. */
  readonly hasRepairedConf?: boolean;
  /** Keeps the engine from starting. */
  readonly hold?: Hold | null;
  /** Set while the node leaves its cluster, or was removed from it while it was away. */
  readonly leftCluster: LeftCluster | null;
  /** A newer corosync.conf that this node does not run, or null. */
  readonly rejectedConf: RejectedConf | null;
  /**
   * Why this node does not take part in its cluster, or what is wrong with its machine; else null. Missing on hosts without an agent.
   */
  readonly trouble?: HealthProblem | null;
  /** The findings of which `trouble` is the summary. Missing on hosts without an agent. */
  readonly findings?: readonly NodeFinding[];
  /** A sentence about the open change of the cluster, of any kind, or null. Missing on hosts without an agent. */
  readonly underWay?: string | null;
  /** A task of this node is restarting its services. */
  readonly isChanging?: boolean;
  /** The ids of the nodes that the open change of the cluster adds. */
  readonly joining?: readonly number[];
  /** The open apply of corosync.conf, or null. */
  readonly apply: OpenApply | null;
  /** The open change of the firewall, or null. Missing on hosts without an agent. */
  readonly firewallChange?: OpenFirewallChange | null;
  /** Missing before the first measurement, and on hosts without an agent. */
  readonly load?: MachineLoad;
  /** The guests of each node that has some, as the tree tells it. Missing on hosts without an agent. */
  readonly guests?: readonly NodeGuests[];
  /** Missing when there are none. */
  readonly archivedGuests?: readonly ArchivedGuests[];
  /** Why guests of this node have not started: a sentence while they wait for quorum. */
  readonly guestsWaiting?: string | null;
  /** The nodes of the cluster that are in standby. Missing while it cannot be read. */
  readonly standby?: readonly Standby[];
  /** The acknowledged events in /etc/pve. Missing if there are none. */
  readonly acknowledged?: readonly Acknowledgement[];
  /** The merges whose discarded changes are not dismissed. Missing while /etc/pve cannot be read. */
  readonly setAside?: readonly SetAsideSummary[];
  /** Only while the node lacks the votes for quorum, and has a watchdog that resets it then. */
  readonly watchdog?: ArmedWatchdog;
  /** The same watchdog, also while the node has quorum. */
  readonly armedWatchdog?: ArmedWatchdog;
}

export interface ConfFile {
  readonly text: string;
  /** SHA-256 of the bytes, hexadecimal. */
  readonly digest: string;
  readonly configVersion: number | null;
}

/** A node has two copies of the file: the cluster's, and the one with which its engine starts. */
interface ConfFiles {
  readonly tree: ConfFile | null; // /etc/pve/corosync.conf
  readonly local: ConfFile | null; // /etc/corosync/corosync.conf
  /** The text of `rejectedConf`. */
  readonly rejected: ConfFile | null;
  /** The highest config_version that any node has had. Only on request. */
  readonly highestVersion?: number | null;
}

export type EventEntry = LoggedEvent;

/** This host's part in a network test. */
interface ProbeRequest {
  readonly plan: ProbePlan;
  /** The id of this host in the plan. */
  readonly self: number;
  /** Authenticates the packets: 32 random bytes in base64, the same for all hosts of the test. */
  readonly key: string;
}

/** Calls reject with an Error whose message can be shown to a person: what is wrong, and what to do next. */
export interface AgentApi extends BridgeApi, SetAsideApi, StorageApi, HaApi, RollingApi {
  hello(): AgentHello;
  /** Returns the present report. From then on, `report` is called on every change. */
  watch(): Promise<NodeReport>;
  /** Sets how often the agent reports when nothing changes, from 2 to 10 seconds. */
  reportEvery(ms: number): void;
  events(limit: number): Promise<EventEntry[]>;

  readConf(withHighestVersion?: boolean): Promise<ConfFiles>;
  /** Says what applying this text would do, and changes nothing. Rejects when it cannot be applied. */
  planConf(request: PlanRequest): Promise<ApplyPlan>;
  /** Resolves when every node runs the file. Every node rolls back unless it is confirmed in time. */
  applyConf(operation: string, request: ApplyRequest): Promise<void>;
  /** Confirms the open apply. Resolves to a sentence. Rejects when it has caused a loss whose key is not among `acceptedLosses`. */
  confirmConf(author: string, acceptedLosses?: readonly string[]): Promise<string>;
  /** Compares the cluster with the baseline of the apply on trial, or of a rollback that was not yet seen to be complete. */
  applyHealth(): Promise<ApplyHealth | null>;
  /** Rolls back the open apply. Resolves to a sentence, which names what still differs from the baseline. */
  revertConf(author: string): Promise<string>;
  /** Sets the expected votes (votequorum(5)). */
  expectVotes(votes: number, author?: string): Promise<void>;
  /** Restarts the engine of this node. Resolves when it is in the ring again. */
  restartEngine(operation: string, author: string): Promise<void>;
  /** Says what a move to this engine would do, and changes nothing. Rejects when it is not possible. */
  planMove(to: EngineKind): Promise<EngineMovePlan>;
  /** Says what the change would do to guests, HA and the other dependents. Rejects with the reason when one refuses it. */
  dependents(change: PlainChange): Promise<readonly DependentAnswer[]>;
  /** Resolves when the whole cluster runs on the engine. After a failure every node rolls back. */
  moveEngine(operation: string, request: { readonly to: EngineKind; readonly author: string }): Promise<void>;
  /** Says what a QDevice at this address would do, and changes nothing. Rejects when it is not possible. */
  planQDevice(request: QDeviceRequest & Pick<AddQDeviceRequest, 'isPasted'>): Promise<QDevicePlan>;
  /** Makes the request for a QDevice host with SSH. The answer of that host is part of `addQDevice`. */
  greetQDevice(request: QDeviceRequest): Promise<string>;
  /** Resolves when the QDevice votes for every node. After a failure every node rolls back. */
  addQDevice(operation: string, request: AddQDeviceRequest): Promise<void>;
  removeQDevice(operation: string, author: string): Promise<void>;
  /** Says what another address, link or name would take, and changes nothing. Rejects when it is not possible. */
  planLiveChange(request: LiveRequest): Promise<LivePlan>;
  /** Resolves when every node has taken the change and it works. After a failure every node has its old state again. */
  changeLive(operation: string, request: { readonly order: LiveRequest; readonly author: string }): Promise<void>;
  /** Ended applies, the newest first. */
  confHistory(): Promise<EndedApply[]>;

  list(path: string): Promise<TreeEntry[]>;
  /** Some entries of a folder, which may be a very large one. */
  listPage(path: string, query: PageQuery): Promise<Page<TreeEntry>>;
  /** Contents in base64. */
  read(path: string): Promise<string>;
  /** Contents in base64. `seen`: the file that they replace. */
  writeFile(path: string, contents: string, seen: SeenFile): Promise<FileOutcome>;
  /** Removes a file; with null, an empty folder. */
  removeFile(path: string, seen: SeenFile): Promise<FileOutcome>;
  /** Renames a file or a folder. Never replaces anything. */
  renameFile(from: string, to: string): Promise<FileOutcome>;
  makeFolder(path: string): Promise<FileOutcome>;
  /** The former versions that this node has kept. */
  fileHistory(path: string): Promise<FileHistory>;
  /** Null when this node does not have it. */
  fileVersion(id: string): Promise<StoredVersion | null>;

  /** `author`, here and below: the person who asks. */
  createCluster(operation: string, request: CreateRequest, author?: string): Promise<void>;
  /** Called on the new node: checks whether it could join. */
  preflightJoin(request: {
    readonly clusterName: string;
    readonly memberAddresses: readonly string[];
    readonly withGuests?: boolean;
  }): Promise<Check[]>;
  /**
   * Called on a member: checks whether it would accept this node, and chooses its id and addresses. `more`: nodes that are to join at
   * the same time.
   */
  preflightAdd(request: AddNodeRequest, more?: readonly AddNodeRequest[]): Promise<AddPreflight>;
  /**
   * Called on a member: adds the node to corosync.conf and returns what it needs to join. `more`: only after `preflightAdd` has
   * given places to all.
   */
  addNode(operation: string, request: AddNodeRequest, more?: readonly AddNodeRequest[]): Promise<JoinTicket>;
  /**
   * Called on a member: has the members roll back from a join that fails, before their own time is over.
   */
  undoAddNode(operation: string, request: { readonly nodeId: number }): Promise<void>;
  /** Called on the new node: the paths of the files that would come along. */
  belongings(): Promise<string[]>;
  /**
   * Called on a member: a sentence for each guest among them, and for each file that the cluster has already.
   */
  planArrival(paths: readonly string[], guests?: NewcomerGuests): Promise<readonly string[]>;
  /**
   * Says what removing this node would do, and changes nothing. `node`: its name or id. `more`: nodes that leave with it.
   */
  planRemoval(node: string, more?: readonly string[]): Promise<RemovalPlan>;
  /** Resolves when the others run without it and its traces are removed. */
  removeNode(
    operation: string,
    request: Omit<RemovalRequest, 'nodes'> & { readonly node: string; readonly more?: readonly string[] },
  ): Promise<void>;
  /** Called on a node that was removed while it was away: makes it a host of its own. */
  standAlone(operation: string, author?: string): Promise<void>;
  /** Makes every node of the cluster a host of its own. */
  dissolveCluster(operation: string, author: string): Promise<void>;
  /** Takes part in a network test. Resolves to the reports of all hosts that this one has heard of. */
  probeNetwork(operation: string, request: ProbeRequest): Promise<readonly HostReport[]>;
  /** The reports until now, of a test that runs; empty when none does. */
  probeReports(operation: string): readonly HostReport[];
  /** Round trip, loss and retransmits of this node over time. */
  linkHistory(query: SeriesQuery): Promise<NodeSeries>;
  /** Installs the distribution's package of Corosync, unless it is installed. */
  installCorosync(operation: string, author?: string): Promise<void>;
  /** Called on the new node. Resolves when it is a member of a quorate ring and its tree is in sync. */
  joinCluster(operation: string, ticket: JoinTicket, author?: string): Promise<void>;
  /**
   * The guests whose files are in the folders of these nodes; with none, those of all nodes. How a guest runs is known best by its own
   * node.
   */
  guests(nodes: readonly string[]): Promise<readonly GuestReport[]>;
  /** All that the page of a guest shows. `triesSsh`: also connects to its SSH port. */
  guestDetails(vmid: number, triesSsh: boolean): Promise<GuestDetails>;
  /** The numbers that a new guest should not get. It searches the storages of all nodes. */
  takenNumbers(): Promise<GuestNumbers>;
  /** The storages, images and bridges of this node. */
  guestMaterial(): Promise<GuestMaterial>;
  /** Changes a guest of this node, or makes one. Resolves to sentences for the person. */
  changeGuest(operation: string, request: GuestRequest): Promise<readonly string[]>;
  /** The firewall of every node, as this one knows it. */
  firewall(): Promise<FirewallState>;
  /** Resolves when every node has the rules. Every node rolls back unless they are confirmed in time. */
  applyFirewall(operation: string, request: FirewallRequest): Promise<void>;
  /**
   * Confirms the open change. Resolves to a sentence. Rejects when the SSH connection of this agent is older than the rules: it would
   * not tell whether there is still a way in.
   */
  confirmFirewall(author: string): Promise<string>;
  /** Rolls back the open change. Resolves to a sentence when every node has rolled back. */
  undoFirewall(author: string): Promise<string>;
  reaches(question: ReachQuestion): Promise<ReachAnswer>;
  /** Stores in the tree that a node, by its name, is in standby or no longer. */
  markStandby(request: { readonly node: string; readonly isStandby: boolean; readonly author: string }): Promise<void>;
  /** The log of tasks, the newest first. */
  tasks(query: TaskQuery): Promise<readonly Task[]>;
  /** Stores the findings of the app's check-up for `pvecm status`. Resolves to false when /etc/pve has not taken them. */
  keepCheckup(findings: readonly StoredFinding[]): Promise<boolean>;
  /** Stores in the tree that these events are acknowledged. */
  acknowledge(events: readonly Acknowledgement[]): Promise<void>;
  /** Cancels an operation at its next safe point. */
  cancel(operation: string): void;
}

/** The calls from the agent to the desktop. */
export interface AgentEvents {
  report(report: NodeReport): void;
  event(entry: EventEntry): void;
  step(operation: string, step: Step): void;
  /** '' stands for all paths. */
  treeChanged(path: string): void;
}
