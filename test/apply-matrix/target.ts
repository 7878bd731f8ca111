/**
 * A running cluster of two or three nodes that the apply matrix tests. One cluster serves all combinations of a run.
 *
 * The matrix itself edits corosync.conf, drives the app, blocks ports (in the nftables table `inet matrix`), damages the file on
 * disk and reads Corosync's state. A target adds only what differs between kinds of clusters, with that cluster's own tools.
 */
import type { HostAddress } from '../../electron/host/api.ts';
import type { Ran } from '../../electron/lab/run.ts';
import type { History } from './availability.ts';
import type { State } from './combinations.ts';

export interface TargetNode {
  /** Its name in corosync.conf. On every node it resolves to the address of link 0. */
  readonly name: string;
  /** Its addresses for link 0 and link 1. */
  readonly addresses: readonly [string, string];
  /** How the app logs in. */
  readonly login: HostAddress;
  /** Runs a POSIX shell script as root. The node has `nft`, `ss`, `pidof`, `timeout` and Corosync's tools. */
  attempt(script: string): Promise<Ran>;
  /** Resolves when the node runs scripts again. Only what is enabled at boot starts. */
  reboot(): Promise<void>;
  cutPower(): Promise<void>;
  /** Resolves when the node runs scripts. Does nothing else to a node that is on. */
  powerOn(): Promise<void>;
}

export interface StartingPoint {
  /**
   * The text of corosync.conf. Its config_version, if it has one, is higher than all earlier ones of the run. If it has a
   * `quorum.device`, the QDevice client runs on every node; otherwise it is stopped and disabled.
   */
  readonly conf: string;
  readonly hasQDevice: boolean;
  readonly isEnabledAtBoot: boolean;
  /** Proxmox VE only: each node runs an HA guest, so all watchdogs are armed. */
  readonly hasHaGuests: boolean;
}

/** A host that can join, as after a fresh installation. */
export interface Spare {
  readonly node: TargetNode;
  /** Makes it fresh again from any state, also when it is off. */
  reset(): Promise<void>;
}

/** The part of a cluster that recovers guests or resources. */
interface ResourceManager {
  /** The longest outage after a node has died in a cluster that nobody is changing, without Corosync's timeouts. */
  readonly failoverMs: number;
  /** Resolves to the name of the CRM master or the DC, or to '' when there is none. */
  findMaster(): Promise<string>;
  readHistory(): Promise<History>;
  /** Present where the administrator pauses HA for a restart of Corosync. `resume` resolves to the refusal, or to null. */
  readonly manualPause?: { pause(): Promise<void>; resume(): Promise<string | null> };
}

export interface Target {
  readonly nodes: readonly [TargetNode, TargetNode, ...TargetNode[]];
  /** Present when the target was opened with one. */
  readonly spare?: Spare;
  readonly knownHostsFile: string;
  /** The agent's bundle for the app; null when the cluster has no agent. */
  readonly bundleDirectory: string | null;
  /** corosync.conf as the cluster's own tool wrote it: knet with encryption, link 0 only, default timeouts, no QDevice. */
  readonly conf: string;
  /** The settings of `quorum.device.net` that reach a running corosync-qnetd, without the algorithm: `host`, and maybe `tls`. */
  readonly qnetd: Readonly<Record<string, string>>;
  /** The path of corosync.conf in the cluster file system; null when there is none. The matrix tests a write next to it. */
  readonly sharedConf: string | null;
  /**
   * A shell script that prints what else must be the same before and after, as lines of `name=value`: which services run and
   * are enabled, maintenance mode, HA state, resources. It must end within seconds on a broken cluster too.
   */
  readonly factsScript: string;
  /** Lines that `factsScript` prints on every node once the cluster has started. The matrix waits for them after a reset. */
  readonly readyFacts: readonly string[];
  /** A shell script that starts the cluster's services on a node that has booted without them. */
  readonly startScript: string;
  /** A shell script that prints the recent logs of the cluster's services and of Ringmaster. */
  readonly logsScript: string;
  /**
   * For a cluster that keeps typos out of corosync.conf: a shell script that breaks another file which Corosync reads. No edit
   * corrects that file, so the apply may be refused. `reset` repairs it.
   */
  readonly breakFileScript?: string;
  /**
   * Restarts the cluster from this starting point, whatever the last combination left: stopped services, an empty file, no
   * quorum, disarmed HA. The matrix has lifted its port blocks and ended a leftover rollback timer, and waits for quorum afterwards.
   */
  reset(start: StartingPoint): Promise<void>;
  readonly resourceManager?: ResourceManager;
  close(): Promise<void>;
}

type TargetName = 'agent' | 'agent with HA' | 'pcs' | 'proxmox';

/** The argument of `describeApplyMatrix` in suite.ts, which is all that a target's test file calls. */
export interface TargetDefinition {
  readonly name: TargetName;
  /** False, or why this machine cannot run it. */
  readonly skip: string | false;
  /** The starting states that only this kind of cluster has. */
  readonly extraStates: readonly State[];
  /** Combinations as in `APPLY_MATRIX_ONLY`. A run without a seed takes these, instead of a choice by the commit. */
  readonly defaults?: string;
  open(hasSpare: boolean): Promise<Target>;
}
