/**
 * All clusters without our agent have Corosync, which this driver reads and changes over SSH. The drivers in proxmox/ and pacemaker/
 * add what their software can do.
 */
import { author } from '../../author.ts';
import { NOT_STRANDED, nothingToCleanUp, refused, type ClusterDriver } from '../driver.ts';
import { openAdopted } from './apply.ts';
import { confirmAdopted, readApplyHealth, rollBackAdopted } from './open-trial.ts';
import { applyConf, planConf } from './operations.ts';

/** These differ for every kind of software. */
type Own =
  | 'askBeforeStop'
  | 'clearHaError'
  | 'expectVotes'
  | 'haState'
  | 'join'
  | 'pauseHa'
  | 'planRemoval'
  | 'preflightJoin'
  | 'removeNodes'
  | 'standby';

const bridgeNeedsAgent = (cluster: string): string => `The app does not change the network cards of ${cluster}.`;

const firewallIsNotOurs = (cluster: string): string =>
  `${cluster} does not have our agent, so this app does not change its firewall.`;

const guestsSeenOnlyOnProxmox = (cluster: string): string =>
  `${cluster} is managed without this app, and only the guests of Proxmox VE can be shown.`;

const jobsAreNotOurs = (cluster: string): string =>
  `${cluster} does not have our agent, so this app does not change its backup jobs.`;

const engineIsNotOurs = (cluster: string): string =>
  `${cluster} runs without the agent, so its engine cannot be changed from here.`;

const changeUnderConfiguration = (cluster: string): string =>
  `${cluster} runs without the agent. Change its corosync.conf under Configuration, where every change is on trial.`;

const storageSeenOnlyOnProxmox = (cluster: string): string =>
  `${cluster} is managed without this app, and only the storages of Proxmox VE can be shown.`;

const nothingEmptiesNodes = (cluster: string): string =>
  `${cluster} runs neither Pacemaker nor Proxmox VE, so the app cannot empty its nodes.`;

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
    rollingBy: null,
  },

  openConf: openAdopted,
  planConf,
  applyConf,
  confirmConf: (context, clusterId, acceptedLosses) => confirmAdopted(context, clusterId, author(), acceptedLosses),
  rollBackConf: (context, clusterId) => rollBackAdopted(context, clusterId, author()),
  applyHealth: readApplyHealth,
  confHistory: async ({ fleet, history }, clusterId) => history.of(fleet.cluster(clusterId).name),
  emergencyConf: refused(
    () =>
      'Without the agent, do this by hand: copy the same corosync.conf into /etc/corosync on every node, compare the copies, and restart Corosync on all of them.',
  ),
  planLiveChange: refused(changeUnderConfiguration),
  changeLive: refused(changeUnderConfiguration),

  planMove: refused(engineIsNotOurs),
  moveEngine: refused(engineIsNotOurs),
  restartEngine: refused(engineIsNotOurs),
  bringBack: refused(() => NOT_STRANDED),
  leftovers: () => Promise.resolve([]),
  cleanUp: refused(nothingToCleanUp),
  dissolve: refused(engineIsNotOurs),
  dependents: refused(engineIsNotOurs),
  upgradeAgents: refused(engineIsNotOurs),
  planWitness: refused(engineIsNotOurs),
  addWitness: refused(engineIsNotOurs),
  planSeparation: refused(engineIsNotOurs),
  separateNode: refused(engineIsNotOurs),
  planQDeviceRemoval: refused(engineIsNotOurs),
  removeWitness: refused(engineIsNotOurs),

  firewall: refused(firewallIsNotOurs),
  applyFirewall: refused(firewallIsNotOurs),
  confirmFirewall: refused(firewallIsNotOurs),
  rollBackFirewall: refused(firewallIsNotOurs),
  reaches: refused(firewallIsNotOurs),

  guests: async ({ fleet }, clusterId) => ({
    guests: [],
    missing: [guestsSeenOnlyOnProxmox(fleet.cluster(clusterId).name)],
  }),
  guestDetails: refused(guestsSeenOnlyOnProxmox),
  guestBackups: refused(guestsSeenOnlyOnProxmox),
  guestMaterial: refused(guestsSeenOnlyOnProxmox),
  backupJobs: refused(jobsAreNotOurs),
  changeBackupJob: refused(jobsAreNotOurs),
  changeGuests: refused(guestsSeenOnlyOnProxmox),
  openGuestConsole: refused(guestsSeenOnlyOnProxmox),
  openGuestScreen: refused(guestsSeenOnlyOnProxmox),

  planBridge: refused(bridgeNeedsAgent),
  createBridge: refused(bridgeNeedsAgent),
  storages: refused(storageSeenOnlyOnProxmox),
  storageContent: refused(storageSeenOnlyOnProxmox),
  proveShared: refused(storageSeenOnlyOnProxmox),
  changeStorage: refused(storageSeenOnlyOnProxmox),

  planHa: refused(engineIsNotOurs),
  fenceParameters: refused(engineIsNotOurs),
  addToHa: refused(engineIsNotOurs),
  removeFromHa: refused(engineIsNotOurs),
  setHaRule: refused(engineIsNotOurs),
  rollingEdge: refused(nothingEmptiesNodes),
};
