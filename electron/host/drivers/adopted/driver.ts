/**
 * All clusters without our agent have Corosync, which this driver reads and changes over SSH. The drivers in proxmox/ and pacemaker/
 * add what their software can do.
 */
import { words } from '../../../words/index.ts';
import { author } from '../../author.ts';
import { refused, type ClusterDriver } from '../driver.ts';
import { confirmAdopted, openAdopted, rollBackAdopted } from './apply.ts';
import { applyConf, planConf } from './operations.ts';

/** These differ for every kind of software. */
type Own =
  | 'askBeforeStop'
  | 'expectVotes'
  | 'haState'
  | 'join'
  | 'pauseHa'
  | 'planRemoval'
  | 'preflightJoin'
  | 'removeNodes'
  | 'standby';

export const adoptedDriver: Omit<ClusterDriver, Own> = {
  capabilities: {
    realMachines: true,
    changeLive: false,
    changeEngine: false,
    changeWitness: false,
    dissolve: false,
    upgradeAgents: false,
    joinSeveral: false,
    joinProxmoxHosts: false,
    removeWithoutQuorum: false,
    removal: 'stops-corosync',
    testNetwork: false,
    keepTaskLog: false,
    shareFiles: false,
    ackByMajority: false,
    proxmoxConfRules: false,
    firewall: null,
    listGuests: false,
    listGuestsByNode: false,
    editGuests: false,
    listStorages: false,
    editStorages: false,
    standbyBy: null,
  },

  openConf: ({ fleet }, clusterId) => openAdopted(fleet, clusterId),
  planConf,
  applyConf,
  confirmConf: ({ fleet, history }, clusterId) => confirmAdopted(fleet, history, clusterId, author()),
  rollBackConf: ({ fleet, history }, clusterId) => rollBackAdopted(fleet, history, clusterId, author()),
  confHistory: async ({ fleet, history }, clusterId) => history.of(fleet.cluster(clusterId).name),
  emergencyConf: refused(() => words.emergencyByHand),
  planLiveChange: refused(words.changeUnderConfiguration),
  changeLive: refused(words.changeUnderConfiguration),

  planMove: refused(words.engineIsNotOurs),
  moveEngine: refused(words.engineIsNotOurs),
  restartEngine: refused(words.engineIsNotOurs),
  bringBack: refused(() => words.isNotStranded),
  leftovers: () => Promise.resolve([]),
  cleanUp: refused(words.nothingToCleanUp),
  dissolve: refused(words.engineIsNotOurs),
  dependents: refused(words.engineIsNotOurs),
  upgradeAgents: refused(words.engineIsNotOurs),
  planWitness: refused(words.engineIsNotOurs),
  addWitness: refused(words.engineIsNotOurs),
  removeWitness: refused(words.engineIsNotOurs),

  firewall: refused(words.firewallIsNotOurs),
  applyFirewall: refused(words.firewallIsNotOurs),
  confirmFirewall: refused(words.firewallIsNotOurs),
  rollBackFirewall: refused(words.firewallIsNotOurs),
  reaches: refused(words.firewallIsNotOurs),

  guests: async ({ fleet }, clusterId) => ({
    guests: [],
    missing: [words.guestsSeenOnlyOnProxmox(fleet.cluster(clusterId).name)],
  }),
  guestDetails: refused(words.guestsSeenOnlyOnProxmox),
  guestBackups: refused(words.guestsSeenOnlyOnProxmox),
  guestMaterial: refused(words.guestsSeenOnlyOnProxmox),
  changeGuests: refused(words.guestsSeenOnlyOnProxmox),
  openGuestConsole: refused(words.guestsSeenOnlyOnProxmox),
  openGuestScreen: refused(words.guestsSeenOnlyOnProxmox),

  planBridge: refused(words.bridgeNeedsAgent),
  createBridge: refused(words.bridgeNeedsAgent),
  storages: refused(words.storageSeenOnlyOnProxmox),
  storageContent: refused(words.storageSeenOnlyOnProxmox),
  proveShared: refused(words.storageSeenOnlyOnProxmox),
  changeStorage: refused(words.storageSeenOnlyOnProxmox),

  planHa: refused(words.engineIsNotOurs),
  fenceParameters: refused(words.engineIsNotOurs),
  addToHa: refused(words.engineIsNotOurs),
  removeFromHa: refused(words.engineIsNotOurs),
  setHaRule: refused(words.engineIsNotOurs),
};
