/** Answers the page's calls about hosts: their list, how they are reached, and their agents. */
import type { BackendApi } from '../api.ts';
import { installAgent, uninstallAgent, type ProcedureContext } from '../drivers/agent/cluster-operations.ts';
import { upgradeAgents } from '../drivers/agent/upgrade-agents.ts';
import { configuredHosts, readUserConfig } from '../ssh/user-config.ts';

type HostCalls = Pick<
  BackendApi,
  | 'addHost'
  | 'approveKey'
  | 'changeHost'
  | 'configuredHosts'
  | 'forgetSecrets'
  | 'giveSecret'
  | 'installAgent'
  | 'markCluster'
  | 'reconnect'
  | 'removeHost'
  | 'uninstallAgent'
  | 'upgradeAgents'
>;

export function hostCalls(context: ProcedureContext, changed: () => void): HostCalls {
  const { fleet } = context;
  return {
    addHost: async (host) => ({ id: fleet.add(host) }),
    configuredHosts: async () => configuredHosts(readUserConfig()),
    changeHost: async (id, host) => fleet.change(id, host),
    removeHost: async (id) => fleet.remove(id),
    reconnect: async (id) => fleet.host(id).reconnect(),
    approveKey: async (id, fingerprint) => fleet.host(id).approveKey(fingerprint),
    giveSecret: (id, question, secret, remember) => fleet.giveSecret(id, question, secret, remember),
    forgetSecrets: async (id) => {
      fleet.remembered.forget(id);
      changed();
    },
    markCluster: async (clusterId, mark) => fleet.mark(clusterId, mark),
    installAgent: async (hostId) => ({ operation: installAgent(context, hostId) }),
    uninstallAgent: async (hostId) => ({ operation: uninstallAgent(context, hostId) }),
    upgradeAgents: async (clusterId) => ({ operation: upgradeAgents(context, clusterId) }),
  };
}
