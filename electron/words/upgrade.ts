/** The upgrade of all agents of a cluster: titles, steps, and what keeps a node from being upgraded. */
export const upgrade = {
  upgradeAgents: (cluster: string) => `Upgrade the agents of ${cluster}`,
  agentsUpgraded: (cluster: string) => `Every node of ${cluster} runs the agent of this app.`,
  upgradeNeedsHosts: (names: string) =>
    `The upgrade needs a connection to every node, and the list of hosts lacks ${names}. Add the other nodes at the top of the page, and try again.`,
  upgradeNeedsConnection: (names: string) =>
    `The upgrade needs a connection to every node, and this app has none to ${names}. Hosts shows why.`,
  upgradeNeedsAll: (names: string) =>
    `Every node has to be connected, and ${names} is not. Start it, or remove it from the cluster, and try again.`,
  askDependents: 'Ask guests, HA and the rest',
  agentsCannotAsk: 'The present agents are too old for this question, so the upgrade goes on without the answers.',
  checkOthers: (name: string) => `Check that the others go on without ${name}`,
  checkIsBack: (name: string) => `Check that ${name} is back and in sync`,
  returnToFormer: (name: string, version: string) => `Give ${name} its former agent ${version} again`,
  hasFormerAgain: (name: string, version: string, why: string) =>
    `${name} did not return with the new agent and has its former one again, ${version}. The nodes after it were not upgraded. ${why}`,
  quorumNeeds: (name: string) =>
    `Without ${name} the others have no quorum, so writes to /etc/pve pause while its agent restarts. To upgrade it all the same, choose "Reinstall the agent" in its menu under Hosts.`,
  notInRing: (name: string) => `${name} is not in the ring.`,
  notQuorate: (name: string) => `${name} has no quorum.`,
  doesNotSeeInRing: (name: string, other: string) => `${name} does not see ${other} in the ring.`,
  filesSilent: (name: string) => `The file system of ${name} does not answer.`,
  filesReadOnly: (name: string, why: string) => `/etc/pve is read-only on ${name}. ${why}`,
  notInSync: (name: string) => `/etc/pve is not in sync on ${name} yet.`,
} as const;
