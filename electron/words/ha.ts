/** High availability: guests and services that are started again when they or their node fail. */
export const ha = {
  olderAgentKnowsNoHa: (cluster: string) =>
    `The agents of ${cluster} are too old to keep guests running. Upgrade them.`,
  addToHa: (names: string) => `Keep ${names} running`,
  addedToHa: 'It is started again when it or its node fails.',
  removeFromHa: (names: string) => `No longer keep ${names} running`,
  runsAlone: 'It goes on running, but is not started again when it or its node fails.',
  notAnHaName: 'is neither a guest such as vm:100 nor a service such as service:nginx',
  notAFenceAgent: 'is not the name of an agent such as fence_ipmilan',
} as const;
