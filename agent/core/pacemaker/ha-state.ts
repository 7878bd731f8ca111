/** The state of high availability: the resources of Pacemaker and their nodes. Types for the commands and the app. */
import type { Check } from '../procedure.ts';

export interface HaState {
  /**
   * `absent`: Pacemaker is not installed on this node. `stopped`: it is installed and does not answer; `reason` says why.
   */
  readonly pacemaker: 'running' | 'stopped' | 'absent';
  readonly reason: string | null;
  /** False when a stopped Pacemaker has never run on this node. */
  readonly isSetUp?: boolean;
  /** Pacemaker does not run on this node, and was seen to run on another one. */
  readonly runsElsewhere?: boolean;
  /** Pacemaker leaves everything as it is and fences no node, while it is in maintenance mode ("pvecm ha pause"). */
  readonly isPaused: boolean;
  /** Without quorum nothing is started. */
  readonly isQuorate: boolean;
  readonly nodes: readonly HaNode[];
  /** All resources of Pacemaker, whatever made them. */
  readonly resources: readonly HaResource[];
  readonly rules: readonly HaRule[];
  readonly fencing: HaFencing;
  /** The requirements of high availability, and whether this cluster meets them. */
  readonly checks: readonly Check[];
}

export interface HaNode {
  readonly name: string;
  /**
   * `standby`: it gives away what it runs. `unclean`: it failed, and may still run something: it is about to be fenced. `maintenance`:
   * Pacemaker leaves alone what runs there.
   */
  readonly state: 'online' | 'pending' | 'standby' | 'maintenance' | 'offline' | 'unclean';
  /** It is in the ring, and was seen to run no Pacemaker. A check says why. */
  readonly isOutside?: boolean;
}

export interface HaResource {
  /** The id of the resource in Pacemaker. */
  readonly id: string;
  /**
   * The name that people use: vm:100, ct:101, service:nginx. For other resources it is the agent, such as
   * ocf:heartbeat:IPaddr2.
   */
  readonly name: string;
  /** The number of the guest; null for anything else. */
  readonly vmid: number | null;
  /** Resources of one group run on one node, and start in their order. */
  readonly group: string | null;
  /** `blocked`: it failed, and Pacemaker can do nothing more until a person has helped. */
  readonly state: 'running' | 'starting' | 'stopping' | 'moving' | 'stopped' | 'failed' | 'blocked';
  /** `queued`: HA has yet to take up a request for it. `unknown`: nobody reports it, and `state` says nothing. */
  readonly doubt?: 'queued' | 'unknown';
  /** The nodes on which the resource runs. */
  readonly nodes: readonly string[];
  /** The nodes on which a promotable clone has its promoted role. Missing when there is none. */
  readonly promotedOn?: readonly string[];
  /** False when a person has stopped the resource. */
  readonly isWanted: boolean;
  /** False while Pacemaker neither starts nor stops the resource. */
  readonly isManaged: boolean;
  /** The only nodes on which it may run, for a guest with disks that others do not have; null for all. */
  readonly onlyOn: readonly string[] | null;
  /** The storages of its disks that do not answer on its node now. A check says more. */
  readonly awayStorages?: readonly string[];
  /** The newest first. */
  readonly failures: readonly HaFailure[];
}

export interface HaFailure {
  readonly node: string;
  /** start, stop, monitor and the like. */
  readonly operation: string;
  readonly reason: string;
  /** Milliseconds since 1970; null when Pacemaker does not say it. */
  readonly atMs: number | null;
}

export interface HaFencing {
  /** `none`: Pacemaker cannot fence a failed node, and what ran there must not start elsewhere. */
  readonly kind: 'none' | 'watchdog' | 'devices';
  readonly devices: readonly FenceDevice[];
  /** The last fencing events, the newest first. */
  readonly resets: readonly FencingEvent[];
}

export interface FenceDevice {
  readonly id: string;
  /** fence_ipmilan */
  readonly agent: string;
  /** The nodes that the device fences. Empty when only the device itself knows them. */
  readonly targets: readonly string[];
  /** The node that watches the device; null when the device does not work. */
  readonly runsOn: string | null;
}

export interface FencingEvent {
  readonly node: string;
  readonly state: 'done' | 'failed' | 'running';
  /** Milliseconds since 1970; null while it runs. */
  readonly atMs: number | null;
  /** An administrator has confirmed that the node is off. No device has acted. */
  readonly isConfirmation?: true;
}

export interface HaRule {
  readonly id: string;
  /** `only`: the guest has its disks on those nodes alone. `other`: a constraint that somebody made with other tools. */
  readonly kind: 'together' | 'apart' | 'prefer' | 'only' | 'other';
  /** Ids of resources. */
  readonly resources: readonly string[];
  /** For `prefer` and `only`; empty for the others. */
  readonly nodes: readonly string[];
}
