/** A running cluster that the test can break and restore. */
import type { HostLab } from '../hosts/lab/host-lab.ts';
import type { Host } from '../hosts/lab/host.ts';
import type { ClusterType } from './cluster.ts';
import type { BrokenState } from './states.ts';

export interface Target {
  readonly type: ClusterType;
  /** The programs that it runs, for the recordings. */
  readonly origin: string;
  readonly lab: HostLab;
  readonly nodes: readonly Host[];
  /** Sets up the intact cluster for this state, before its faults. */
  prepare(state: BrokenState): Promise<void>;
  /** Starts what has stopped, and disturbs nothing else. Resolves to false if only `reset` can undo this state. */
  resume(state: BrokenState): Promise<boolean>;
  /** Starts the cluster again with its first data, from any state. Does not wait for its resources. */
  reset(): Promise<void>;
  /** Cuts the power of all nodes, and starts the cluster with what is on their disks. Does not wait for its resources. */
  reboot(): Promise<void>;
  close(): Promise<void>;
}
