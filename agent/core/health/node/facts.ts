/** The facts that a node with our agent knows about itself. agent/inspect collects them. */
import type { Diagnostic } from '../../conf/index.ts';
import type { EngineState } from '../observation/engine-status.ts';
import type { StoreHealth } from './store-fault.ts';

/** The reason of a stopped service whose unit systemd is still starting. */
export const ACTIVATING = 'starting';

export interface ServiceFacts {
  readonly state: 'running' | 'stopped' | 'failed';
  readonly pid: number | null;
  readonly reason: string | null;
}

/** A process that should run. */
export interface ProcessFacts {
  /** Null when its supervisor does not tell. */
  readonly service: ServiceFacts | null;
  /** `paused`: by a signal. `waits`: for the kernel. */
  readonly process: 'paused' | 'waits' | 'lives' | null;
  /** It does not answer. `sinceMs`: since when, in milliseconds since 1970; null when unknown. */
  readonly silence: { readonly sinceMs: number | null } | null;
}

interface FileSystemFacts {
  readonly mode?: 'cluster' | 'local';
  readonly pid?: number;
  readonly mount: { readonly kind: 'mounted' } | { readonly kind: 'none'; readonly reason: string };
  readonly synced: boolean;
  readonly writability: { readonly kind: 'writable' } | { readonly kind: 'read-only'; readonly reason: string };
  readonly stores?: StoreHealth;
}

export interface ProgramFacts {
  readonly status: {
    readonly localNode?: number;
    readonly state: EngineState;
    readonly quorum: { readonly quorate: boolean };
  };
  readonly pmxcfs: ProcessFacts;
  /** Null where the engine runs in pmxcfs. */
  readonly corosync: ProcessFacts | null;
  /** The engine in pmxcfs; null where the node uses Corosync, and until pmxcfs tells it. */
  readonly bundledEngine: ServiceFacts | null;
  readonly fileSystem: FileSystemFacts | null;
  /** False on a node of a lab without root. */
  readonly needsMount: boolean;
  /** The shell command for a service. */
  command(verb: 'start' | 'stop' | 'restart', name: 'engine' | 'pmxcfs'): string;
}

/** To be heard, the engine needs one of its addresses, and its port. */
export interface EndpointFacts {
  readonly confPath: string;
  /** The shell command that restarts the engine. */
  readonly restart: string;
  /** The addresses of this node in corosync.conf, if no interface has any of them; else empty. */
  readonly lostAddresses: readonly string[];
  readonly port: number;
  /** Null when no program listens on the port. */
  readonly portOwner: { readonly pid: number; readonly program: string } | 'unknown' | null;
  readonly engineRuns: boolean;
}

/** The answer of an absent node that this node has asked. */
export interface PeerAnswer {
  readonly name: string;
  /** `other`: it answers, and tells nothing of use. */
  readonly kind: 'silent' | 'other-key' | 'member' | 'other';
  /** The corosync.conf of a member. */
  readonly conf: string | null;
  /** The engine reports every link to it as down. */
  readonly linksAreDown: boolean;
}

export interface PeerFacts extends Pick<EndpointFacts, 'confPath' | 'port' | 'restart'> {
  readonly keyPath: string;
  /** The corosync.conf of this node. */
  readonly conf: string;
  readonly answers: readonly PeerAnswer[];
}

export interface DiskFacts {
  /** A folder on it in which the node keeps files or logs. */
  readonly folder: string;
  readonly device: number;
  readonly freeBytes: number;
  /** Null where the file system has no limit. */
  readonly freeFiles: number | null;
  readonly isReadOnly: boolean;
}

export interface MachineFacts {
  readonly hostname: string;
  /** The name of its node in corosync.conf; null when unknown. */
  readonly nodeName: string | null;
  readonly disks: readonly DiskFacts[];
  /** Root's authorized_keys lacks keys of the cluster, which were copied there before. */
  readonly hasLostLogins?: boolean;
  /** The result of checking its corosync.conf against the machine. */
  readonly confDiagnostics: readonly Pick<Diagnostic, 'folder' | 'message' | 'rule'>[];
}
