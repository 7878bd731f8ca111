/** What the split-brain matrix needs of a cluster of three nodes with HA. */
import type { HostLab } from '../../lab/host-lab.ts';
import type { Host } from '../../lab/host.ts';

export interface SplitTarget {
  readonly lab: HostLab;
  readonly nodes: readonly [Host, Host, Host];
  readonly bundleDirectory?: string;
  /** The HA workloads in the run log. */
  readonly haIds: readonly string[];
  /** The names of the nodes that a watchdog or a fence device has reset, oldest first. */
  listResets(): readonly string[];
  /** Puts an HA workload on each side of the coming split, where the last node is alone. */
  prepare(): Promise<void>;
  /** The fault of the network also takes the fence device away. */
  setFencing(works: boolean): void;
  readonly forceQuorum: string;
  /** A script for the discarded side that saves waiting for its HA. */
  readonly hurry?: string;
  /** Resolves when both sides run the HA workloads. */
  startTwice(): Promise<void>;
  /** Each is a script. `write` makes at least `count` changes, and `list` prints the names of all. */
  readonly data: {
    write(name: string, count: number): string;
    readonly list: string;
    /** Prints the names in the backups of the repair on this node. */
    readonly listBackups: string;
  };
  /** Null if all nodes are online and each workload runs; otherwise what the cluster's tools say. */
  findProblem(): Promise<string | null>;
  waitForBoots(): Promise<void>;
  close(): Promise<void>;
}

export const BACKUPS = '/var/lib/ringmaster-backups';
/** The names of the matrix's changes. */
export const NAME = 'ack-[a-z0-9-]*';
