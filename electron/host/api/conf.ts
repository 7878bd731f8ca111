/** Types for corosync.conf, the engine and the votes of a cluster. */
import type { Machine } from '../../../agent/core/conf/index.ts';
import type { TimerChange } from '../../../agent/core/conf/watchdogs/dependent-timers.ts';
import type {
  ApplyMethod,
  ApplyPlan,
  ConfFile,
  EndedApply,
  EngineMovePlan,
  LivePlan,
  LiveRequest,
} from '../../../agent/rpc/api.ts';
import type { PlannedCommands } from './commands.ts';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';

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

/** Describes the cluster's active HA. It can reset nodes if an unconfirmed change breaks quorum. */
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
  /** Instructions for the timers that the administrator must change by hand. */
  readonly manual: readonly string[];
}

/** A reviewed plan with the options the user chose. */
export interface ApplyConfRequest {
  /** Disarms HA during the trial, if the plan allows it. */
  readonly disarmHa?: boolean | undefined;
  /** Raises the timers of the plan in the same trial. */
  readonly raiseTimers?: boolean | undefined;
  /** Applies despite the `quorumLoss` of the plan, to test the rollback. */
  readonly allowQuorumLoss?: boolean | undefined;
  readonly text: string;
  readonly baseDigest: string;
  readonly method: ApplyMethod;
  /** The config_version of the plan. The apply is refused when it would get another by now. */
  readonly version?: number | undefined;
  readonly confirmWithinMs: number;
}

export interface ConfCalls {
  openConf(clusterId: string): Promise<OpenedConf>;
  /** Returns the facts about the hosts that the editor needs to validate corosync.conf. Each reachable node also resolves the host names in `names`. */
  machines(clusterId: string, names: readonly string[]): Promise<Machine[]>;
  /** Plans an apply without changing anything. Rejects with the reason when it is impossible. */
  planConf(clusterId: string, text: string, baseDigest: string): Promise<ConfPlan>;
  /** Applies the plan on trial: every node rolls back unless it is confirmed in time. */
  applyConf(clusterId: string, request: ApplyConfRequest): Promise<{ operation: string }>;
  /** The commands that `applyConf` would send for this request. Changes nothing. */
  planApplyCommands(clusterId: string, request: ApplyConfRequest): Promise<PlannedCommands>;
  /** Confirms the change. Rejects if the health comparison found problems, unless `acceptedLosses` lists the key of each one. */
  confirmConf(clusterId: string, acceptedLosses?: readonly string[]): Promise<string>;
  /** Rolls back the unconfirmed change. Resolves to a message for the user once all nodes have restored their files. */
  revertConf(clusterId: string): Promise<string>;
  /** Ended applies, newest first. */
  confHistory(clusterId: string): Promise<EndedApply[]>;
  /**
   * Sets the expected votes of this node, to regain quorum ("Write Configuration When Not Quorate" in the Proxmox VE
   * manual). Dangerous while unreachable nodes may still run.
   */
  expectVotes(hostId: string, votes: number): Promise<void>;
  /**
   * Plans a change of the engine on all nodes without changing anything. Rejects with the reason when it is impossible.
   */
  planMove(clusterId: string, to: EngineKind): Promise<EngineMovePlan>;
  /** Installs Corosync if needed, then changes the engine of all nodes together. */
  moveEngine(clusterId: string, to: EngineKind): Promise<{ operation: string }>;
  /** Restarts the engine of one node, which leaves the ring for some seconds. */
  restartEngine(clusterId: string, nodeId: number): Promise<{ operation: string }>;
  /** Plans another address, link or name without changing anything. Rejects with the reason when it is impossible. */
  planLiveChange(clusterId: string, request: LiveRequest): Promise<LivePlan>;
  /** Changes an address, link or name while the cluster is running. */
  changeLive(clusterId: string, request: LiveRequest): Promise<{ operation: string }>;
}
