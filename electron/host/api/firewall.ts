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
  /** Applies the firewall files on all nodes. Each node rolls back unless the change is confirmed in time. */
  applyFirewall(clusterId: string, change: FirewallChange): Promise<{ operation: string }>;
  /** Confirms the change over a new SSH connection, to prove that the rules still allow logins. Resolves to a message for the user. */
  confirmFirewall(clusterId: string): Promise<string>;
  /** Rolls back the unconfirmed change. Resolves to a message for the user once all nodes have restored their files. */
  rollBackFirewall(clusterId: string): Promise<string>;
  /** Tells whether a connection from this address would reach this port of this node. */
  reaches(clusterId: string, question: ReachQuestion): Promise<ReachAnswer>;
}
