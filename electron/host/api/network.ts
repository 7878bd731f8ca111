/** Types for network tests, and for the history of the links. */
import type { Cell } from '../../../agent/core/health/network/facts.ts';
import type { NetworkFinding } from '../../../agent/core/health/network/rules.ts';
import type { LinkHistory, LinkHistoryQuery } from './health.ts';

/** The result of a network test for one direction between two hosts on one link. */
export type NetworkCell = Cell;
export type { NetworkFinding };

/** The last network test of a cluster, or of the hosts that are in none. */
export interface NetworkTest {
  readonly operation: string;
  readonly clusterId: string | null;
  readonly startedMs: number;
  /** Null while it runs. */
  readonly endedMs: number | null;
  /** From 0 to 1. */
  readonly progress: number;
  /** The number of packets that each host sends to each other host on each link. */
  readonly packets: number;
  readonly hosts: readonly { readonly id: number; readonly name: string; readonly hostId: string | null }[];
  readonly links: readonly number[];
  readonly cells: readonly NetworkCell[];
  /** The worst first. */
  readonly findings: readonly NetworkFinding[];
}

export interface NetworkTestRequest {
  /** Null tests free hosts only. */
  readonly clusterId: string | null;
  /** Hosts without a cluster that take part too. */
  readonly freeHostIds: readonly string[];
  readonly packets: number;
  readonly intervalMs: number;
  /** The duration in seconds of a further test phase, which sends one packet per second. */
  readonly soakS: number;
  /** Tests multicast even if the cluster does not use it. */
  readonly multicast: boolean;
}

export interface NetworkCalls {
  testNetwork(request: NetworkTestRequest): Promise<{ operation: string }>;
  /** Round trip, loss and retransmits over time. */
  linkHistory(clusterId: string, query: LinkHistoryQuery): Promise<LinkHistory>;
}
