/** Types for clusters on the page: members, links, and what a removed node leaves behind. */
import type { Builds } from '../../../agent/core/conf/builds.ts';
import type { FencingSetup } from '../../../agent/core/conf/watchdogs/fencing-setup.ts';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import type { HealthComparison } from '../../../agent/core/health/baseline/compare.ts';
import type { ArmedWatchdog, ReportedFacts } from '../../../agent/core/health/cluster/facts.ts';
import type { Finding, CheckId } from '../../../agent/core/health/finding.ts';
import type { Topology } from '../../../agent/core/health/topology/topology.ts';
import type { Verdict } from '../../../agent/core/health/verdict.ts';
import type { OpenFirewallChange, RejectedConf, OpenApply, Standby } from '../../../agent/rpc/api.ts';
import type { Departure, EngineState, LinkStatus, QuorumStatus } from '../../../agent/core/engine/engine.ts';
import type { NodeStatus } from '../../../agent/core/health/cluster/node-state.ts';
import type { PortStatus } from '../../../agent/core/health/cluster/port-state.ts';
import type { Placement } from '../../../agent/core/health/cluster/workloads.ts';
import type { Capabilities } from './capabilities.ts';
import type { DrillView } from './drill.ts';
import type { CheckupState } from './health.ts';
import type { DiagnosisState } from './repair.ts';
import type { AdoptedCluster } from './hosts.ts';
import type { RollingView } from './rolling.ts';
import type { OffMark } from './off-nodes.ts';

export type ClusterHealth = Verdict;

/** Nodes that hear each other, but not the rest of the cluster. */
interface ClusterIsland {
  readonly nodeIds: readonly number[];
  /** Tells whether the nodes of this island report quorum. */
  readonly quorate: boolean;
  /** As this island counts them. */
  readonly votes: { readonly total: number; readonly expected: number; readonly needed: number };
}

/** The link between a member and one other, as the end with the worse news reports it. */
export type PeerLink = Pick<LinkStatus, 'state' | 'since' | 'latencyUs' | 'mtu' | 'failures'> & {
  readonly peer: number;
};

/** A link of a member to the others in the ring. */
export interface MemberLink {
  readonly link: number;
  /** All peers in a small cluster; in a large one only those that the member does not reach. */
  readonly peers: readonly PeerLink[];
  /** A summary of all peers in a large cluster: the shortest and the longest round trip, and the smallest MTU. */
  readonly sum: {
    readonly peers: number;
    readonly up: number;
    readonly latencyUs: readonly [number, number] | null;
    readonly mtu: number | null;
  } | null;
}

/** A node, as the reports of several nodes describe it. The page has the node's own report in its HostView. */
export interface ClusterMember {
  readonly nodeId: number;
  readonly name: string;
  readonly votes: number;
  /** `interface`: the network interface of the node that answers. Links on the same interface fail together. */
  readonly addresses: readonly { readonly link: number; readonly address: string; readonly interface?: string }[];
  readonly state: 'member' | 'absent';
  /** Empty for an absent node: all its links are down. */
  readonly links: readonly MemberLink[];
  /** When and why an absent node left the ring, if an engine noticed. */
  readonly left?: Departure;
  readonly status: NodeStatus;
  /** Its ports that are not up; missing when all are. */
  readonly ports?: readonly PortStatus[];
  /** The id of this node in the host list; null when the node is not in the list. */
  readonly hostId: string | null;
  /** The start of the node's standby, in milliseconds since 1970; null when it is not in standby. */
  readonly maintenanceMs: number | null;
  /** Missing unless the administrator has marked it as off on purpose. */
  readonly offMark?: OffMark;
  /** The standby as the cluster has it; missing when only this app knows of it. */
  readonly standby?: Standby;
  /** The title of the operation by which this app changes the node now; missing when there is none. */
  readonly changing?: string;
  /** Its own report has the votes for quorum. */
  readonly hasVotes?: boolean;
  /** The time at which its watchdog resets it, by this computer's clock; missing unless this app has seen it lose quorum. */
  readonly resetsAtMs?: number;
  /** The config_version that its engine runs; null while unreachable. */
  readonly runningVersion: number | null;
  /** The config_version of its /etc/corosync/corosync.conf; null while unreachable. */
  readonly diskVersion: number | null;
  /** Its engine or /etc/pve is down although the agent answers, and why. */
  readonly trouble: { readonly part: 'engine' | 'files'; readonly reason: string } | null;
  /** A clause on what is wrong with its name, addresses or disks while it takes part; missing when nothing is. */
  readonly machineFault?: string;
  /** The findings of the node itself; missing when it has none. `trouble` and `machineFault` summarize them. */
  readonly findings?: readonly Finding[];
  /** The number of its virtual machines and containers, also while it is down; null when unknown. */
  readonly guests: number | null;
  /** The votes and quorum if it failed now; null when it is absent. */
  readonly ifItFailed: { readonly votes: number; readonly quorate: boolean; readonly lacksStores?: true } | null;
}

/** A corosync.conf on trial, from its apply until it is kept or the ring has recovered from its rollback. */
export interface ConfTrial extends Omit<OpenApply, 'membershipMs' | 'phase' | 'remainingMs' | 'startedMs'> {
  /** `stalled`: no node has a clock for it any more, and the cluster cannot end it. Something else is wrong. */
  readonly phase: OpenApply['phase'] | 'stalled';
  /** When the first node rolls back, by this computer's clock; null while no node's clock runs. */
  readonly rollsBackAtMs: number | null;
  /** Until then the trial explains a broken ring, by this computer's clock. */
  readonly explainsUntilMs: number;
  /** How much longer than with default timeouts the nodes may need to form a membership, in milliseconds. */
  readonly extraMs: number;
  /** The nodes that take part, and the links that were down, the verdict and the checks that passed when this app first saw the trial. */
  readonly before: {
    readonly nodeIds: readonly number[];
    readonly linksDown: readonly number[];
    readonly isSound: boolean;
    readonly passed: readonly CheckId[];
  };
  /** The nodes that take part and are outside the ring now. */
  readonly lost: readonly number[];
  /** The links that have gone down during the trial. */
  readonly linksLost: readonly number[];
  /** From then on the file counts as the cause of a broken ring; null unless it is to blame. Before, a ring may still be forming. */
  readonly brokenFromMs: number | null;
}

/** The health of a cluster, compared with its baseline from before an apply. */
export interface ApplyCheck {
  /** The version that was applied. */
  readonly version: number;
  readonly stage: 'trial' | 'rollback';
  /** Null while no current result is known. */
  readonly comparison: HealthComparison | null;
  /** Why there is no comparison; null while one is being made. */
  readonly error: string | null;
}

/** A cluster as the assessment of its hosts describes it. Its nodelist and votes are those of its main partition. */
export interface ClusterState {
  readonly id: string;
  /** Its nodes are those of the demo. */
  readonly simulated?: true;
  readonly name: string;
  readonly engine: EngineKind;
  readonly engineState: EngineState;
  readonly transport: string;
  readonly configVersion: number;
  /** Formatted ring id. */
  readonly ringId: string | null;
  readonly quorum: QuorumStatus;
  readonly members: readonly ClusterMember[];
  readonly links: readonly LinkStatus[];
  /** The host whose report this is; null when no member is reachable and this is the last known state. */
  readonly reportedBy: string | null;
  /** The time of the state shown, when it is old because no member answers; null while it is live. */
  readonly asOfMs: number | null;
  /** The votes in one sentence: `Quorate: 3 of 3 votes, 2 needed.` */
  readonly summary: string;
  /** The verdict on the facts, the findings and the last check-up. */
  readonly health: ClusterHealth;
  readonly checkup: CheckupState;
  /** Missing while the cluster has no fault that a diagnosis could explain or repair. */
  readonly diagnosis?: DiagnosisState;
  readonly facts: ReportedFacts;
  /** The findings of the rules for clusters, the worst first. */
  readonly findings: readonly Finding[];
  /** Parts that do not hear each other, the shown one first; empty when the cluster is whole. */
  readonly islands: readonly ClusterIsland[];
  /** The resources and guests that run on the reachable nodes. Missing with our agent, and when no node has told. */
  readonly workloads?: readonly Placement[];
  readonly topology: Topology;
  readonly writability: 'writable' | 'read-only' | 'unknown';
  /** The apply in progress, by any user; `atMs` is when it was reported, by this computer's clock. */
  readonly apply: (OpenApply & { readonly atMs: number }) | null;
  /** The course of that apply. It outlasts `apply` while engines restart and while the nodes roll back. */
  readonly trial?: ConfTrial;
  /** Present during a trial that has a baseline, and after its rollback until that is verified. */
  readonly applyCheck?: ApplyCheck;
  /** The change of the firewall in progress, by any user; `atMs` is when it was reported, by this computer's clock. */
  readonly firewallChange?: (OpenFirewallChange & { readonly atMs: number }) | null;
  /** A newer corosync.conf that nodes reject because it cannot work. */
  readonly rejectedConf: (RejectedConf & { readonly nodes: readonly string[] }) | null;
  /** The armed watchdog with the shortest timeout; missing when no node that answers reports one. */
  readonly watchdog?: ArmedWatchdog;
  /** Missing with our agent, without HA software, and when no node has told. */
  readonly fencing?: FencingSetup;
  /** The builds of Corosync 3 on its nodes. Missing when none is known. */
  readonly builds?: Builds;
  /** Missing until a failure drill was run with these settings. */
  readonly drill?: DrillView;
  /** Its last rolling update or reboot; missing when none is known. */
  readonly rolling?: RollingView;
  /** It is shutting down, off or starting on purpose. `health` and `findings` then leave out what that explains. */
  readonly isShutDown?: true;
  /** A sentence on why the record of a run cannot be read. */
  readonly rollingFault?: string;
  /** Facts about a cluster without our agent; null when one of its hosts has our agent. */
  readonly adopted: AdoptedCluster | null;
}

export interface ClusterView extends ClusterState {
  readonly capabilities: Capabilities;
}

// These types describe the leftovers of a node that was removed from a cluster of Proxmox VE.

export interface Leftover {
  /** The same as long as the thing is there. That of a key has its fingerprint, so that no other key goes in its place. */
  readonly id: string;
  /** Sentences: what is left, and why that matters. */
  readonly text: string;
  /** What the app would do about it; null when a person must decide. */
  readonly cleaning: string | null;
  /** The lines or files that the cleaning deletes, each as it is. */
  readonly goes: readonly string[];
  /** It is certain that the thing belongs to that node. Only then is its cleaning ticked in advance. */
  readonly isCertain: boolean;
  /** The command that the app would run, or that a person could. */
  readonly command: string | null;
}

export interface RemovedNode {
  readonly name: string;
  readonly leftovers: readonly Leftover[];
}

export interface LeftoverCalls {
  /** The former nodes of which something is left, whoever has removed them. Changes nothing. */
  leftovers(clusterId: string): Promise<RemovedNode[]>;
  /** Cleans up the chosen leftovers of a former node. Never deletes a guest's file or disk. */
  cleanUp(clusterId: string, node: string, ids: readonly string[]): Promise<{ operation: string }>;
}
