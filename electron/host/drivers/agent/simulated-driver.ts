/** The driver of the demo's clusters: that of our agent, without what needs a kernel or other programs. */
import { clusterIsSimulated } from '../../../demo/plan.ts';
import { refused, type ClusterDriver } from '../driver.ts';
import { agentDriver } from './driver.ts';

const needsMachines = refused(clusterIsSimulated);

export const simulatedDriver: ClusterDriver = {
  ...agentDriver,
  capabilities: {
    ...agentDriver.capabilities,
    realMachines: false,
    changeLive: false,
    changeEngine: false,
    changeWitness: false,
    upgradeAgents: false,
    testNetwork: false,
    firewall: null,
    listGuests: false,
    editGuests: false,
    listStorages: false,
    editStorages: false,
  },

  planLiveChange: needsMachines,
  changeLive: needsMachines,
  planMove: needsMachines,
  moveEngine: needsMachines,
  restartEngine: needsMachines,
  upgradeAgents: needsMachines,
  planWitness: needsMachines,
  addWitness: needsMachines,
  removeWitness: needsMachines,
  askBeforeStop: async () => ({ pacemaker: null, free: {}, ownStorages: {} }),

  firewall: needsMachines,
  applyFirewall: needsMachines,
  confirmFirewall: needsMachines,
  rollBackFirewall: needsMachines,
  reaches: needsMachines,

  guestDetails: needsMachines,
  guestBackups: needsMachines,
  guestMaterial: needsMachines,
  changeGuests: needsMachines,
  openGuestConsole: needsMachines,
  openGuestScreen: needsMachines,

  planBridge: needsMachines,
  createBridge: needsMachines,
  storages: needsMachines,
  storageContent: needsMachines,
  proveShared: needsMachines,
  changeStorage: needsMachines,

  planHa: needsMachines,
  fenceParameters: needsMachines,
  addToHa: needsMachines,
  removeFromHa: needsMachines,
  setHaRule: needsMachines,
  pauseHa: needsMachines,
};
