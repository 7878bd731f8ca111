/**
 * The lab: a cluster of real nodes on this machine. Its interface, and what differs between its two kinds. Types only.
 */
import type { EngineKind } from '../../agent/core/conf/engines.ts';
import type { LabPaths, LabState, NodeState } from './state.ts';

export interface LabNode {
  readonly name: string;
  /** Address of its SSH server, reachable from this machine. */
  readonly address: string;
  readonly port: number;
  readonly state: 'running' | 'stopped';
  /** Is it listed in the cluster's nodelist? */
  readonly member: boolean;
  readonly cut: boolean;
  /** The links on which its cable is pulled. Only the demo has that. */
  readonly cutLinks?: readonly number[];
}

export interface LabOptions {
  readonly directory: string;
  readonly nodes: number;
  readonly free: number;
  readonly engine: EngineKind;
}

export interface LabStatus {
  readonly directory: string;
  readonly kind: 'namespaces' | 'processes' | 'simulated';
  readonly engine: EngineKind;
  /** Account and private key with which the app connects. */
  readonly user: string;
  readonly identityFile: string;
  /** The known_hosts file with the host keys of the nodes. */
  readonly knownHostsFile: string;
  /** Its nodes are being booted and joined. */
  readonly starting: boolean;
  readonly nodes: readonly LabNode[];
}

export interface Lab {
  status(): Promise<LabStatus>;
  /** Several nodes lose their power, or boot, at the same time. */
  kill(...names: readonly string[]): Promise<void>;
  start(...names: readonly string[]): Promise<void>;
  cut(names: readonly string[]): Promise<void>;
  cutLink?(name: string, link: number): Promise<void>;
  replaceKey?(name: string): Promise<void>;
  heal(): Promise<void>;
}

/** A program to start on this machine so that it runs in a node. */
interface NodeCommand {
  readonly program: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string;
}

/** One kind of lab: network namespaces, or plain processes. */
export interface LabBackend {
  /** Why nodes cannot be cut off from each other here; null when they can. */
  readonly whyNoCut: string | null;
  /** Creates missing networks, keys and files. Starts nothing. */
  prepare(paths: LabPaths, state: LabState): Promise<void>;
  /** Starts the node unless it runs; resolves when its SSH server answers. */
  boot(paths: LabPaths, state: LabState, node: NodeState): Promise<void>;
  /** Kills all processes of the node. */
  end(paths: LabPaths, node: NodeState): Promise<void>;
  isRunning(paths: LabPaths, node: NodeState): boolean;
  /** Cuts the network between the groups of the nodes. */
  partition(state: LabState): Promise<void>;
  /** Throws when the node is stopped. */
  enter(paths: LabPaths, state: LabState, node: NodeState, command: readonly string[]): NodeCommand;
}
