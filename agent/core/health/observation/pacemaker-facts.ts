/** The facts that say why a Pacemaker resource is not running, and where it would go. Older recordings have none of them. */

export interface ResourceDetails {
  /** `ocf:heartbeat:IPaddr2`, `systemd:nginx` */
  readonly agent?: string;
  /** The ids of the group, clone and bundle around it, the nearest first. */
  readonly parents?: readonly string[];
  readonly bundle?: string;
  /** Pacemaker has created it for a bundle, or it is the connection to a remote or guest node. */
  readonly purpose?: 'container' | 'address' | 'connection';
  /** The member of its group that starts before it. */
  readonly follows?: string;
  /** The nodes on which it was last seen, and which Pacemaker no longer monitors. */
  readonly lostOn?: readonly string[];
  /** The nodes on which it has failed, and has not been stopped yet. */
  readonly failedOn?: readonly string[];
  /** The nodes with an instance that Pacemaker does not manage, even if it has failed. */
  readonly unmanagedOn?: readonly string[];
  /** shutdown-lock reserves it for this node, which has shut down. */
  readonly lockedTo?: string;
  /** Its agent runs a whole virtual machine. */
  readonly isMachine?: true;
  /** Its meta attribute `maintenance` is set. Pacemaker reports this since 2.1.6. */
  readonly isInMaintenance?: true;
}

/** A location constraint that now gives a node a negative score. */
interface Ban {
  readonly id: string;
  readonly resource: string;
  readonly node: string;
  readonly isPromotedOnly: boolean;
}

/** A fencing that Pacemaker reports as successful. */
export interface ReportedFencing {
  readonly node: string;
  /** Its end, in milliseconds since 1970. */
  readonly atMs: number;
  /** The node that has run the fence agent. */
  readonly executor?: string;
  /** stonith_admin has asked for it, as `pcs stonith fence` does, and not the cluster itself. */
  readonly isRequested?: true;
}

export interface StatusDetails {
  readonly bans?: readonly Ban[];
  /** The fail counts that have reached migration-threshold. */
  readonly exhausted?: readonly { readonly resource: string; readonly node: string }[];
  /** All fail counts above 0. */
  readonly failCounts?: readonly { readonly resource: string; readonly node: string; readonly count: number }[];
  /** The status was read from a text that has failed actions, but no fail counts. */
  readonly lacksFailCounts?: true;
  /** The nodes that Pacemaker itself keeps free of resources: for their health attributes, or after an action with on-fail=standby. */
  readonly excluded?: Readonly<Record<string, 'unhealthy' | 'on-fail'>>;
  /** The tickets that are granted, and not in standby. */
  readonly tickets?: readonly string[];
  /** The resource that runs each guest node. */
  readonly containers?: Readonly<Record<string, string>>;
  /** The exit reason of the last failed fencing of each node, where the fencer has given one. */
  readonly fencingErrors?: Readonly<Record<string, string>>;
  /** The nodes that an administrator has confirmed as off after their fencing had failed. No device has fenced them since. */
  readonly confirmedByHand?: readonly string[];
  /** The last fencing of each offline node, if a device has carried it out. The node may have returned and stopped since. */
  readonly fenced?: readonly { readonly node: string; readonly atMs: number }[];
  /** Every fencing in the history that a device or a watchdog has carried out, the newest first. */
  readonly fencings?: readonly ReportedFencing[];
  /** The nodes for which a fencing action is still running. */
  readonly beingFenced?: readonly string[];
  /** stop-all-resources is set. */
  readonly stopsAll?: true;
  /** symmetric-cluster is false, so a resource runs only where a constraint allows it. */
  readonly isOptIn?: true;
}

/** A mandatory constraint between two resources. */
export interface Dependency {
  readonly id: string;
  readonly kind: 'after' | 'with' | 'apart';
  readonly resource: string;
  readonly other: string;
  /** It applies only to the promoted role of `resource`. */
  readonly isPromotedOnly: boolean;
  /** It needs the promoted role of `other`. */
  readonly needsPromoted: boolean;
}

export interface Constraints {
  readonly dependencies: readonly Dependency[];
  readonly tickets: readonly { readonly resource: string; readonly ticket: string; readonly isPromotedOnly: boolean }[];
  /** The location constraints without a negative score. `resource` is null for a pattern, and `node` for a rule. */
  readonly allowed: readonly { readonly resource: string | null; readonly node: string | null }[];
  /** The ids of the location constraints and rules that depend on the time or on a node attribute, such as that of ping. */
  readonly conditional: readonly string[];
  /** The ids among them that depend only on the time, without the bans that have a lifetime. */
  readonly timed?: readonly string[];
  /** The ids among them that test no transient node attribute, so that they hold while a node is offline too. */
  readonly lasting?: readonly string[];
  /** `target` is a name, and `pattern` a regular expression. A level for a node attribute has neither. */
  readonly fencingLevels: readonly {
    readonly target: string;
    readonly pattern: string;
    readonly devices: readonly string[];
  }[];
}

/** One line of the transition summary of crm_simulate(8). */
export interface PlannedAction {
  /** `Start`, `Stop`, `Move`, `Promote` and the like. */
  readonly verb: string;
  readonly resource: string;
  readonly from: string;
  readonly to: string;
  /** The resource has the promoted role afterwards. */
  readonly isPromoted: boolean;
  readonly isBlocked: boolean;
  /** The scheduler's words after "due to"; empty without any. */
  readonly reason: string;
}

export interface Transition {
  readonly actions: readonly PlannedAction[];
  readonly fenced: readonly string[];
  /** The nodes that score at least as high for a resource as the one that it gets. Missing when the scores were not read. */
  readonly ties?: readonly { readonly resource: string; readonly nodes: readonly string[] }[];
}

/** A probe that has answered "not installed" or "invalid parameter". It keeps the resource off the node, and crm_mon lists no failure. */
export interface FailedProbe {
  readonly resource: string;
  readonly node: string;
  readonly reason: string;
}

/** A line that an agent has written. The journal does not always name the program. */
export interface AgentLine {
  readonly tool?: string;
  readonly text: string;
}

/** The last failure of each action in the journal of one host. `atS`: its end, in seconds since 1970. */
export interface FailureLog {
  readonly actions: readonly {
    readonly resource: string;
    readonly operation: string;
    readonly node: string;
    readonly atS: number;
    readonly line: AgentLine;
  }[];
  /** The last attempt to fence each node. It has no line if it has worked, or if the agent said nothing. */
  readonly fencings: readonly { readonly target: string; readonly atS: number; readonly line: AgentLine | null }[];
}

export interface SchedulerForecast {
  readonly failedProbes?: readonly FailedProbe[];
  /** The actions that Pacemaker will take next. */
  readonly next: Transition;
  /** The scores of the resources that no node accepts: `n1: -INFINITY, n2: -INFINITY`. */
  readonly refused: Readonly<Record<string, string>>;
  /** The simulated actions after each node's failure. A node has no entry if it runs nothing, or if the simulation ran out of time. */
  readonly losses: Readonly<Record<string, Transition>>;
}

/** The result of a node's own login to some fence devices, by their ids. `unused`: its fencer does not use the device. */
export interface FenceLogins {
  /** Pacemaker's name of the node. */
  readonly node: string;
  readonly devices: Readonly<Record<string, 'works' | 'fails' | 'late' | 'unused'>>;
}
