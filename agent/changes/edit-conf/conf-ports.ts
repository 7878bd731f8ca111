/** The functions of a node that a change of corosync.conf uses. Types only. */
import type { EngineKind } from '../../core/conf/engines.ts';
import type { EngineStatus, ReloadReport } from '../../core/engine/engine.ts';
import type { Clock } from '../../core/procedure.ts';
import type { Fault } from '../../rollout/last-good/choose-conf.ts';
import type { RefusedConf } from '../../node/conf-record.ts';
import type { RepairedConfStore } from '../../node/repaired-conf.ts';
import type { TreeAccess } from '../../node/node.ts';
import type { OwnMachine } from '../../node/own-machine.ts';
import type { QDeviceClient } from '../qdevice/client.ts';
import type { NodeFacts } from '../../core/rollout/record.ts';
import type { RenamingPorts } from '../addresses-and-names/renaming.ts';
import type { TrialDisk } from '../../rollout/trial-disk.ts';
import type { Instant } from '../../core/stored-deadline.ts';
import type { ShapeChange } from '../../core/changes/dependents/change.ts';
import type { ClusterService } from '../../os/cluster-services.ts';
import type { PreflightFacts } from '../../core/health/baseline/preflight.ts';
import type { ClusterSnapshot } from '../../core/health/baseline/snapshot.ts';

/** The state of HA, and its resources that run. Both are null without HA. */
export interface HaAnswer {
  readonly ha: ClusterSnapshot['ha'];
  readonly resources: ClusterSnapshot['workloads'];
}

/** The programs around the engine. */
export interface Stack {
  /** Empty when their state cannot be read. */
  list(): Promise<readonly ClusterService[]>;
  runsDlm(): Promise<boolean>;
  /** Undefined where sbd does not run. */
  readSbdStart(): Promise<PreflightFacts['sbdStart']>;
  /** This node is Pacemaker's DC, and Pacemaker still runs on another node. False when that is unknown. */
  isDcOfOthers(): Promise<boolean>;
  /** Pacemaker's controller on this node has joined a DC, which has nothing left to do. */
  hasIdleDc(): Promise<boolean>;
  readHa(): Promise<HaAnswer>;
  /** Corosync's log since this time of the wall clock. */
  readLog(sinceMs: number): Promise<string>;
  /** Neither changes whether the service starts at boot. */
  stop(name: 'pacemaker' | 'qdevice'): Promise<void>;
  start(name: 'pacemaker' | 'qdevice'): Promise<void>;
}

export interface ConfPartPorts {
  readonly self: { readonly nodeId: number; readonly name: string };
  readonly disk: TrialDisk;
  readonly tree: TreeAccess;
  readonly clock: Clock;
  /** Milliseconds of a clock that never goes back. */
  monotonic(): number;
  /** Now, for the deadline on disk. */
  instant(): Instant;
  readonly engine: {
    kind(): EngineKind;
    status(): EngineStatus;
    setExpectedVotes(votes: number): Promise<void>;
    reload(): Promise<Pick<ReloadReport, 'needsRestart'>>;
    /** A sentence for each setting of this text that the engine does not run. */
    readBack(text: string): Promise<readonly string[]>;
    listUnreadKeys?(text: string): Promise<string[]>;
    /** See Engine.startupSettings. */
    startupSettings?(): NodeFacts['kept'] | null;
    restart(): Promise<void>;
    /** Stops the engine, has the file put in its place, and starts the engine `to`. May be repeated from anywhere. */
    changeTo(to: EngineKind, placeConf: () => void): Promise<void>;
  };
  readonly host: RenamingPorts['host'];
  readonly qdevice: QDeviceClient;
  /** A node that has it answers questions for its health. A node of the rollout simulation has none. */
  readonly stack?: Stack;
  /** Why a dependent of this node refuses the changes, such as its sbd; or null. A simulated node has none. */
  whyRefused?(changes: readonly ShapeChange[]): Promise<string | null>;
  /** The facts of this machine for a change. A node that has them answers the questions of plans; a simulated one has none. */
  machine?(change: { readonly before: string; readonly after: string }): Promise<OwnMachine>;
  /** Writers to the tree wait instead of being refused, until the new engine has quorum. */
  holdWrites(): void;
  /** Why this engine could not run with this text on this node, or null. `isRunning`: on another node of the ring it does. */
  startFault(text: string, engine: EngineKind, isRunning?: boolean): Promise<Fault | null>;
  /** This node's record of the files that the cluster has confirmed (last-good/). */
  readonly confirmed: {
    has(text: string): boolean;
    /**
     * The engine ran this file here and formed no ring, so this node asks the others before it installs the file again.
     */
    hasGivenUp(text: string): boolean;
    /** This node tries a file again that it had given up, because the cluster had confirmed it. */
    triesAgain(text: string): boolean;
    /** The cluster has confirmed another file with the config_version of this one. */
    isEdited(text: string): boolean;
    /** `isWhole`: all of its settings are in effect. Resolves when it is on disk. */
    add(text: string, engine: EngineKind, isWhole: boolean): Promise<void>;
  };
  /** The file that a repair has installed. A node of the rollout simulation has no such record. */
  readonly repaired?: RepairedConfStore;
  /** Notes the refused file for `pvecm status` and the app. */
  refused(conf: Omit<RefusedConf, 'sinceMs'>): void;
  digest(text: string): string;
  /** Digest of the cluster's key; null without one. */
  sealingKey(): string | null;
  /** The size of that key; 0 without one. A node of the rollout simulation does not tell. */
  keyBytes?(): number;
  log(severity: 'info' | 'notice' | 'warning' | 'error', message: string): void;
}
