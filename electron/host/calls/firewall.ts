/** Answers the page's calls about the firewall of a cluster. */
import type { BackendApi } from '../api.ts';
import type { ProcedureContext } from '../drivers/agent/cluster-operations.ts';
import { applyFirewall, confirmFirewall, firewallOf, reaches, undoFirewall } from '../drivers/agent/firewall.ts';

type FirewallCalls = Pick<BackendApi, 'applyFirewall' | 'confirmFirewall' | 'firewall' | 'reaches' | 'undoFirewall'>;

export const firewallCalls = (context: ProcedureContext): FirewallCalls => ({
  firewall: async (clusterId) => firewallOf(context, clusterId),
  applyFirewall: async (clusterId, change) => ({ operation: applyFirewall(context, clusterId, change) }),
  confirmFirewall: async (clusterId) => confirmFirewall(context, clusterId),
  undoFirewall: async (clusterId) => undoFirewall(context, clusterId),
  reaches: async (clusterId, question) => reaches(context, clusterId, question),
});
