/** The one set of facts about a cluster, with or without our agent. assess.ts makes it; every rule reads it. */
import type { Deciding, Votes } from '../../quorum/failures.ts';
import type { Finding } from '../finding.ts';
import type { NodeFinding } from '../node/fault.ts';
import type { StoreFault } from '../node/store-fault.ts';
import type { EngineState, MemberStatus } from '../observation/engine-status.ts';
import type { Observation } from '../observation/observation.ts';
import type { OperationMark } from '../observation/operation-mark.ts';
import type { Acknowledgement } from '../past-events.ts';
import type { Contest } from './contest.ts';
import type { KilledGuests } from './killed-guests.ts';
import type { NodeStatus } from './node-state.ts';
import type { AssessedNode } from './nodes.ts';
import type { Partition } from './partitions.ts';
import type { PortStatus } from './port-state.ts';

export interface NodeFacts {
  readonly nodeId: number;
  readonly name: string;
  readonly votes: number;
  /** The states of the engine, and `behind`: a member whose /etc/pve is not served, or lacks the latest files. */
  readonly state: MemberStatus['state'] | 'behind';
  /** Every screen takes the state of the node, and its word, from this. */
  readonly status: NodeStatus;
  /** Its ports that are not up; missing when all are. */
  readonly ports?: readonly PortStatus[];
  /** The node itself answers. Of the other nodes only the ring tells. */
  readonly hasReported?: boolean;
  readonly inStandby?: boolean;
  /** Its standby was set with the tools of Pacemaker, where a node may stay in standby for good. */
  readonly hasForeignStandby?: true;
  /** It is off on purpose, and nothing contradicts that (off-nodes.ts). */
  readonly isOff?: boolean;
  /** The app or a command of our agent is changing it, so it may be absent on purpose. */
  readonly isChanging?: boolean;
  /** It is absent or no node reports, and the app reaches it over SSH. */
  readonly isOn?: boolean;
  /** Its /etc/pve does not work, or its name, an address or a disk is wrong. */
  readonly fault?: 'files' | 'machine';
  /** With our agent: why it cannot store writes to /etc/pve. */
  readonly storeFault?: StoreFault;
  /** The time at which its watchdog resets it, because it has lost quorum. Milliseconds since 1970. */
  readonly resetsAtMs?: number;
  /** Its watchdog resets it if it loses quorum. */
  readonly isWatchdogArmed?: true;
  /** Its watchdog could not be read, and the cluster may use watchdogs. */
  readonly isWatchdogUnknown?: true;
  /** It has no quorum and an armed watchdog, but the app has not seen it lose quorum. */
  readonly mayBeReset?: true;
  /** Bytes; null when unknown. */
  readonly freeMemory?: number | null;
  /** The number of its guests; null when unknown. */
  readonly guests?: number | null;
  /** On Proxmox VE: the guests that its shutdown would kill now. */
  readonly killedAtStop?: KilledGuests;
}

export interface BrokenLink {
  /** The lower id first. */
  readonly nodes: readonly [number, number];
  readonly link: number;
}

/** The facts about the whole cluster. They are small, because the page gets them each second. */
export interface ClusterFacts {
  /** All nodes of the cluster. */
  readonly nodes: readonly NodeFacts[];
  readonly quorum: Votes;
  readonly deciding: Deciding;
  /** The ring has quorum, but /etc/pve refuses writes on all nodes, or on the reporting one. */
  readonly writeFault?: { readonly scope: 'cluster' | 'reporter'; readonly faults: readonly StoreFault[] };
  /** The nodes share /etc/pve, which needs quorum. Other clusters pause their services without it. */
  readonly hasFiles: boolean;
  /** A drained node is in "maintenance mode", as Proxmox VE calls it, and not in "standby". */
  readonly hasMaintenanceMode?: true;
  /** Pacemaker has no-quorum-policy=ignore, so it keeps running and recovering resources without quorum. */
  readonly ignoresQuorum?: true;
  /** Pairs of members that reach each other only through a third one. */
  readonly apart: readonly (readonly [number, number])[];
  /** The numbers of all links. */
  readonly links?: readonly number[];
  /** The workloads that run only on nodes which have left the cluster. */
  readonly runningOutside?: readonly { readonly id: string; readonly nodes: readonly string[] }[];
  /** The guests without HA whose nodes are out of the cluster, and do not respond. */
  readonly unseenGuests?: readonly string[];
  /** The links between members that are down. */
  readonly linksDown: readonly BrokenLink[];
  /** The facts come from a report or from pasted status output, and most are unknown. */
  readonly isPartial?: true;
  /** The nodes are the simulated machines of the demo. */
  readonly isSimulated?: true;
  /** The expected votes that belong to no listed node. Only a partial capture without corosync.conf lacks nodes. */
  readonly unnamedVotes?: number;
  /** The partial capture has no votes, so the number of failures that the cluster tolerates is unknown. */
  readonly lacksVotes?: true;
  /** It does not even show whether there is quorum. */
  readonly lacksQuorumState?: true;
  /** Quorum is forced or split, so the other nodes must not simply return. */
  readonly contest?: Contest;
  /** The QDevice of the cluster does not vote. */
  readonly qdeviceAway: boolean;
  /** The operation that an app or a command is running on the cluster, from any computer. */
  readonly operation?: OperationMark;
  /** A sentence for each change that the nodes carry out by themselves, such as a trial. */
  readonly underWay: readonly string[];
}

export const nameStandby = ({ hasMaintenanceMode }: Pick<ClusterFacts, 'hasMaintenanceMode'>): string =>
  hasMaintenanceMode ? 'maintenance mode' : 'standby';

export type { ArmedWatchdog } from '../../conf/facts.ts';

/** A trial whose rollback timer has stopped on some nodes. */
export interface StoppedTrial {
  /** The config_version on trial; null for a change of the firewall. */
  readonly version: number | null;
  /** The names of those nodes. */
  readonly nodes: readonly string[];
  readonly decided: 'open' | 'confirmed' | 'reverted';
  /** The change is in effect on all nodes that take part. */
  readonly canKeep: boolean;
}

/** The facts about a cluster, with those about the node whose report tells the ring and its votes. */
export interface ReportedFacts extends ClusterFacts {
  readonly reporter: {
    readonly name: string;
    /** It answers now; otherwise no node does, and these are the last facts. */
    readonly isLive: boolean;
    readonly engine: EngineState['kind'];
    /**
     * Null unless its /etc/pve refuses writes. `reason` is null while that is being synchronized. `forcing`: how to go on with fewer
     * votes, which is safe only while the absent nodes are off.
     */
    readonly readOnly: { readonly reason: string | null; readonly forcing?: string } | null;
  };
  /** The bundled engine forwards the packets between two members through a third one. */
  readonly detours: readonly { readonly from: number; readonly to: number; readonly through: number }[];
  readonly stoppedTrial?: StoppedTrial;
}

/** The facts that one host has reported about itself. */
export interface HostFacts {
  readonly name: string;
  /** Null when the host cannot be matched with a node. */
  readonly nodeId: number | null;
  /** It answers now; otherwise these are the last facts that it gave. */
  readonly isLive: boolean;
  readonly observation: Observation;
  /** The findings of the node itself. */
  readonly findings: readonly NodeFinding[];
}

export interface Facts {
  readonly cluster: ReportedFacts;
  readonly hosts: readonly HostFacts[];
  readonly nodes: readonly AssessedNode[];
  readonly partitions: readonly Partition[];
  /** Reachable hosts that still have the cluster's configuration, although the nodelist has lost them. */
  readonly unlisted: readonly Observation[];
  /** False for a command, which knows only the nodes that it has asked. */
  readonly hasHostList: boolean;
  /** The changes that the app, our agents or the rollback timers are making. */
  readonly changes: readonly RunningChange[];
  readonly acknowledged: readonly Acknowledgement[];
  /** The findings of the last assessment. A command has none. */
  readonly shownBefore: readonly Pick<Finding, 'fault' | 'id' | 'nodes' | 'subjects'>[];
}

/**
 * The temporary effects of a change. `files`: the copies of corosync.conf differ. `membership`: the nodelist, the votes or the QDevice
 * change. `ha`: HA is disarmed, which on Proxmox VE 8 stops its services. `restart`: the cluster services restart. `host`: a join or a
 * removal writes and deletes the files of its host. `update`: a rolling update has not reached every node yet.
 */
export type ChangeEffect = 'files' | 'membership' | 'ha' | 'restart' | 'host' | 'update';

export interface RunningChange {
  /** Null for a change of a single host, which the node itself shows. */
  readonly title: string | null;
  readonly effects: readonly ChangeEffect[];
  /** The names of the nodes that it touches; null for all. */
  readonly nodes: readonly string[] | null;
}
