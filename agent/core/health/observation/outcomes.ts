/** The facts by which the checks measure outcomes directly. They are missing in older captures and recordings. */
import type { Transfers } from '../../conf/datacenter.ts';
import type { GuestLock } from '../../tool-output/guest-locks.ts';
import type { HostNames } from '../../tool-output/host-names.ts';
import type { PeerLogin } from '../../tool-output/peer-logins.ts';
import type { PmxcfsView } from '../../tool-output/proxmox-members.ts';
import type { FailingMigration } from '../../tool-output/proxmox-migrations.ts';
import type { FailedTask } from '../../tool-output/proxmox-tasks.ts';
import type { SshServer } from '../../tool-output/ssh-server.ts';
import type { GuestMeans, HaRules, Ties } from './ha-rules.ts';
import type { NodeStatus } from './proxmox-status.ts';

/** What the HA services of Proxmox VE have logged on one node. All times are milliseconds since 1970. */
export interface ResetLog {
  /** The time of the oldest entry of the journal. One that is not persistent begins at the last boot. */
  readonly beginMs: number;
  /** The resets of this node by its watchdog, each with the last line before it. */
  readonly resets: readonly { readonly atMs: number; readonly line: string }[];
  /** The orderly shutdowns and reboots of this node. */
  readonly shutdownsMs: readonly number[];
  /** The times at which this node has got its HA lock. Missing in older recordings. */
  readonly locksMs?: readonly number[];
  /** The nodes that this node has fenced as the HA manager. It also fences a node that was shut down with HA guests. */
  readonly fencings: readonly { readonly node: string; readonly atMs: number }[];
}

/** All times are milliseconds since 1970. */
export interface Boots {
  /** The start of the first process. */
  readonly initMs?: number;
  /** The times of the first and the last line of each earlier boot in the journal, the oldest first. */
  readonly past: readonly { readonly beginMs: number; readonly endMs: number }[];
}

export interface OutcomeValues {
  readonly pmxcfsView: PmxcfsView;
  /** The IDs of the nodes whose pmxcfs runs, but has left the group that replicates the files. */
  readonly givenUp: readonly number[];
  /** pve-ha-lrm is running. */
  readonly lrmStart: boolean;
  readonly haRules: HaRules;
  /** By the ID of an HA guest: `vm:100`. An older recording has only those with local disks or devices. */
  readonly haTies: Readonly<Record<string, Ties>>;
  readonly guestMeans: GuestMeans;
  readonly nodeStatus: NodeStatus;
  /** By the ID of the guest. Only the node of the HA manager knows them, and they are collected only while HA migrates a guest. */
  readonly failingMigrations: Readonly<Record<string, FailingMigration>>;
  /** The HA guests that should run, and whose start no LRM has confirmed yet. */
  readonly haStarts: readonly string[];
  /** The node that has the configuration of each guest. */
  readonly guestOwners: Readonly<Record<string, string>>;
  /** By the ID of a guest in the error state of HA. It is collected only once there is such a guest. */
  readonly failedTasks: Readonly<Record<string, FailedTask>>;
  /** The locks of this node's guests. */
  readonly guestLocks: readonly GuestLock[];
  readonly resetLog: ResetLog;
  readonly boots: Boots;
  readonly transfers: Transfers;
  readonly peerLogins: readonly PeerLogin[];
  readonly sshServer: SshServer;
  readonly hostNames: HostNames;
  /** The last log lines of each cluster service that is stopped or in trouble. */
  readonly unitLogs: Readonly<Record<string, readonly string[]>>;
}
