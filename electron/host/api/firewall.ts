/** Types for the firewall of a cluster. */
import type { FirewallRequest, FirewallState, ReachAnswer, ReachQuestion } from '../../../agent/rpc/api.ts';

export type {
  FirewallState,
  FirewallText,
  GuestFirewall,
  NodeFirewall,
  ReachAnswer,
  ReachQuestion,
} from '../../../agent/rpc/api.ts';

/** The firewall files as the user has written them. */
export type FirewallChange = Omit<FirewallRequest, 'author'>;

export interface FirewallCalls {
  /** The firewall of all nodes of the cluster, also on Proxmox VE. Rejects for other clusters without our agent. */
  firewall(clusterId: string): Promise<FirewallState>;
  /** Gives the files to every node on trial: every node rolls back unless it is confirmed in time. */
  applyFirewall(clusterId: string, change: FirewallChange): Promise<{ operation: string }>;
  /** Confirms the trial through a new connection, which proves that there is still a way in. Resolves to a sentence. */
  confirmFirewall(clusterId: string): Promise<string>;
  /** Rolls back the trial. Resolves to a sentence when every node is back. */
  rollBackFirewall(clusterId: string): Promise<string>;
  /** Tells whether a connection from this address would reach this port of this node. */
  reaches(clusterId: string, question: ReachQuestion): Promise<ReachAnswer>;
}
