/** Describes the part of the app's snapshot that the guard reads. */
import type { VersionGap } from '../agent-version.ts';
import type { ReportedFacts } from '../health/cluster/facts.ts';
import type { Topology } from '../health/topology/topology.ts';
import type { Run } from '../rolling/run.ts';
import type { NeededProcedure } from './actions.ts';

export interface Unsupported {
  readonly reason: string;
  readonly command?: string;
}

export interface GuardedCluster {
  readonly id: string;
  readonly name: string;
  readonly capabilities: {
    readonly isLive: boolean;
    readonly isMonitored?: true;
    readonly joinProxmoxHosts: boolean;
    readonly procedures: Readonly<Record<NeededProcedure, { readonly unavailable?: Unsupported }>>;
  };
  readonly adopted: { readonly readOnly?: string } | null;
  readonly reportedBy: string | null;
  readonly quorum: { readonly quorate: boolean };
  readonly islands: readonly { readonly quorate: boolean }[];
  readonly writability: 'writable' | 'read-only' | 'unknown';
  readonly members: readonly {
    readonly nodeId: number;
    readonly name: string;
    readonly state: 'member' | 'absent';
    readonly hostId: string | null;
  }[];
  readonly facts: Pick<ReportedFacts, 'hasFiles' | 'operation' | 'underWay' | 'writeFault'>;
  readonly topology: Topology;
  readonly apply: { readonly author: string } | null;
  readonly firewallChange?: { readonly author: string } | null;
  readonly rolling?: { readonly run: Run };
}

interface Address {
  readonly name: string;
  readonly address: string;
  readonly port: number;
}

export interface GuardedHost {
  readonly id: string;
  readonly host: Address;
  readonly connection: { readonly kind: string; readonly isMonitoring?: true };
  readonly agent: { readonly kind: string; readonly version?: string; readonly gap?: VersionGap };
  readonly clusterId: string | null;
  readonly leftCluster: boolean;
  readonly listedIn?: object;
  readonly adopted: object | null;
  readonly foreign: { readonly owner: string; readonly remainsOnly: boolean } | null;
  readonly filesOverSsh?: boolean;
}

export interface GuardedOperation {
  readonly id: string;
  readonly kind: string;
  readonly title: string;
  readonly state: string;
  readonly clusterId: string | null;
  readonly hostIds: readonly string[];
  readonly guests?: object;
  readonly isWatching?: true;
}

export interface GuardState {
  readonly clusters: readonly GuardedCluster[];
  readonly hosts: readonly GuardedHost[];
  readonly captures?: readonly Pick<GuardState, 'clusters' | 'hosts'>[];
  readonly operations: readonly GuardedOperation[];
  readonly shutdowns?: readonly {
    readonly id: string;
    readonly clusterId: string | null;
    readonly nodes: readonly { readonly host: Address }[];
  }[];
  /** A command such as `check` runs the back end. */
  readonly onlyReads?: boolean;
  /** By the id of a cluster, or of a host that is in none. */
  readonly marks: Readonly<Record<string, { readonly readOnly: boolean }>>;
}
