/**
 * A node as everything above this folder uses it: its files, services, engine, tree and network. this-node.ts has the real one; tests
 * pass their own.
 */
import type { EngineKind } from '../core/conf/engines.ts';
import type { OwnAddress } from '../core/conf/stable-addresses.ts';
import type { AsksHostname } from '../os/layout.ts';
import type { EngineStatus } from '../core/engine/engine.ts';
import type { FileSystemControl, FileSystemStatus } from '../core/pmxcfs/control.ts';
import type { RefusedConf } from './conf-record.ts';
import type { LeftCluster } from './left-cluster/left-cluster.ts';
import type { Services } from '../os/services.ts';
import type { Say, Clock } from '../core/procedure.ts';
import type { Login } from '../os/login.ts';
import type { Caller, JoinCalls } from './peers/join-calls.ts';
import type { TaskLog } from './task-log/record-task.ts';

/** The parts of a machine that the installation of Corosync uses. */
export interface Packages {
  /** Version of the installed Corosync, 3.1.7; null where its program or its libraries are missing. */
  installedCorosync(): Promise<string | null>;
  /** The distribution as it calls itself: Debian GNU/Linux 12 (bookworm). */
  osName(): string;
  hasProgram(name: string): boolean;
  /**
   * Runs apt-get to its end and passes each line it prints to `say`. An abort sends SIGTERM. Rejects when it cannot
   * start.
   */
  aptGet(
    args: readonly string[],
    say: Say,
    signal: AbortSignal | null,
  ): Promise<{ readonly code: number | null; readonly output: string }>;
  /** Keeps the package from starting its service until the returned function is called; `stop` stops it if it runs. */
  holdService(): Promise<(stop: boolean) => Promise<void>>;
}

/** The node's files outside the tree. */
export interface NodeFiles {
  /** /etc/corosync/corosync.conf, or null. */
  readConf(): string | null;
  writeConf(text: string): void;
  /** Keeps a copy as corosync.conf.bak beside it, if there is a file. */
  backUpConf(): void;
  removeConf(): void;
  /** /etc/corosync/authkey in base64, or null. */
  readAuthkey(): string | null;
  /** Written with mode 0400. */
  writeAuthkey(base64: string): void;
  removeAuthkey(): void;
  hasTree(): boolean;
  /** Notes how this host becomes again what it is now, before it joins a cluster as this node. */
  noteJoin(nodeId: number, allowanceMs?: number): void;
  /** It is a member, and does not roll back any more. */
  endJoin(): void;
  /** Makes the host what it was before `noteJoin`. The engine and pmxcfs must be stopped. */
  rollBackJoin(): void;
  /** Moves the tree's database aside; returns the copy's name, or null when there was none. pmxcfs must be stopped. */
  setTreeAside(): string | null;
  /** Names of the databases that were set aside, the newest first. */
  treeCopies(): string[];
  /** Replaces the present database with one that was set aside. pmxcfs must be stopped. */
  restoreTree(copy: string): void;
  /** Removes the tree's database. pmxcfs must be stopped. */
  removeTree(): void;
  /** Has pmxcfs make this node a host of its own when it starts. */
  separateAtStart(): void;
  /** For a node that was removed: sets the files of its former cluster aside. */
  forgetFormerCluster(): void;
}

export interface EngineControl {
  /** The last known status; null while this node belongs to no cluster. */
  status(): EngineStatus | null;
  setExpectedVotes(votes: number): Promise<void>;
  choice(): EngineKind;
  choose(kind: EngineKind): void;
}

/** The running pmxcfs. Every call rejects while it does not run. */
export type TreeAccess = {
  readonly [Name in Exclude<keyof FileSystemControl, 'watch' | 'status' | 'listPart'>]: (
    ...args: Parameters<FileSystemControl[Name]>
  ) => Promise<Awaited<ReturnType<FileSystemControl[Name]>>>;
} & {
  /** null while pmxcfs does not run. */
  status(): Promise<FileSystemStatus | null>;
};

export interface NodeNetwork {
  /** Addresses of a host name; empty when it cannot be resolved. */
  resolve(name: string): Promise<string[]>;
  /** The source address of packets to `address`; null when there is no route. */
  sourceFor(address: string): Promise<string | null>;
  /** The addresses of this node's interfaces. */
  addresses(): readonly OwnAddress[];
  /** Is this an address of this node? */
  isLocal(address: string): boolean;
  /** null when this UDP port of the address can be bound, else the reason. */
  udpPortTaken(address: string, port: number): Promise<string | null>;
  /** Begins to tell the members that this node is on its way. The caller ends it. */
  callMembers(ticket: Caller): JoinCalls;
}

/** Public keys as `ssh-ed25519 AAAA...`, without a comment. */
export interface SshKeys {
  /** Root of the node logs in at the other nodes with it. */
  readonly login: string;
  /** The public keys of its SSH server. */
  readonly hosts: readonly string[];
}

interface NodeSsh {
  /** The keys by which the other nodes know this one. */
  ownKeys(): Promise<SshKeys>;
  /** Copies the cluster's keys from the tree to where this node's SSH reads them. */
  copyKeys(): Promise<void>;
}

/** The person who started this process, as the histories name them. */
export const authorOf = ({ hostname, login }: Pick<Node, 'hostname' | 'login'>): string => `${login.user}@${hostname}`;

export interface Node extends AsksHostname {
  /** A node below RINGMASTER_ROOT, which may live on loopback addresses. */
  readonly rootless: boolean;
  /** Paths as they are shown in runbooks. */
  readonly paths: {
    readonly conf: string;
    readonly authkey: string;
    readonly tree: string;
    readonly mount: string;
  };
  readonly clock: Clock;
  readonly files: NodeFiles;
  readonly services: Services;
  readonly packages: Packages;
  readonly engine: EngineControl;
  readonly tree: TreeAccess;
  readonly network: NodeNetwork;
  /** Why this host must not become a node, for instance because Proxmox VE runs on it; null when it may. */
  whyForeign(): string | null;
  /** The person who started this process. */
  readonly login: Login;
  readonly tasks: TaskLog;
  /** Process id of this process. */
  readonly pid: number;
  /** The apply whose file is on trial on this node, and the milliseconds until it rolls back; or null. */
  onTrial(): { readonly id: string; readonly leftMs: number } | null;
  /** Set while this node leaves its cluster, or was removed from it. */
  leftCluster(): LeftCluster | null;
  /** A newer corosync.conf that this node does not run, or null. */
  rejectedConf(): RefusedConf | null;
  /** Null for a lab node without root, which has no SSH of its own. */
  readonly ssh: NodeSsh | null;
  /** A fresh authkey in base64. */
  newAuthkey(): string;
  /** SHA-256 in hexadecimal of the text's UTF-8 bytes. */
  digest(text: string): string;
  log(severity: 'info' | 'notice' | 'warning' | 'error', message: string): void;
}
