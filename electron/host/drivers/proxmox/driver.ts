/** The driver of clusters of Proxmox VE, which are changed through /etc/pve and its own tools. */
import { describeProxmoxHa } from '../../../../agent/core/health/forecast/forecast.ts';
import { assessFacts, forecastFailure } from '../../read-host/ask-forecast.ts';
import { sanitized } from '../../agent/received.ts';
import { author } from '../../author.ts';
import type { ClusterDriver } from '../driver.ts';
import { openAdoptedCluster } from '../addresses/adopted-cluster.ts';
import { changeAddressesWith } from '../addresses/change-addresses.ts';
import { adoptedDriver } from '../adopted/driver.ts';
import { changeQDeviceWith, joinWith, removeWith } from '../adopted/membership/operations.ts';
import { expectVotesThrough } from '../adopted/operations.ts';
import { renameWith } from '../adopted/rename.ts';
import { AdoptedEdge } from '../adopted/rolling/edge.ts';
import { standbyThrough } from '../adopted/standby.ts';
import { listBootGuests } from './boot-guests.ts';
import { changeGuests, openGuestConsole, openGuestScreen } from './change-guest.ts';
import { cleanUp, removedNodes } from './clean-up.ts';
import { planProxmoxCreation } from './creation.ts';
import { planDisarmForShutdown } from './disarm.ts';
import { applyProxmoxFirewall } from './firewall-operation.ts';
import { confirmFirewallTrial, rollBackFirewall } from './firewall-trial-end.ts';
import { firewallState, reaches } from './firewall.ts';
import { guestBackups, guestDetails } from './guest-details.ts';
import { clearHaError, pauseHa } from './ha.ts';
import { planProxmoxJoin } from './join.ts';
import { askProxmox } from './may-stop.ts';
import { readGuestsPage, readHaPage } from './pages.ts';
import { proxmoxQDevice } from './qdevice.ts';
import { recoverGuests } from './recover-guests.ts';
import { planProxmoxRemoval } from './remove-node.ts';
import { planProxmoxRename } from './rename.ts';
import { proxmoxWorkloads } from './rolling.ts';
import { proxmoxSeparation } from './separation.ts';
import { requestProxmoxStandby } from './standby.ts';
import { contentOnProxmox, storagesOnProxmox } from './storages.ts';

export const proxmoxDriver: ClusterDriver = {
  ...adoptedDriver,
  type: 'proxmox',
  traits: {
    ...adoptedDriver.traits,
    renewsQDevice: true,
    joinProxmoxHosts: true,
    removal: 'must-be-off',
    shareFiles: true,
    proxmoxConfRules: true,
    runsWorkloads: true,
    disarmsHa: true,
    keepsHaFailures: false,
    signalsHaChanges: true,
    standbyBy: 'Proxmox VE',
  },

  expectVotes: expectVotesThrough('pvecm expected'),
  configuredGuests: ({ fleet }, clusterId) => listBootGuests(fleet, clusterId),
  forecastFailure: async ({ fleet }, clusterId, loss) => {
    const facts = assessFacts(fleet.observed(clusterId));
    if (describeProxmoxHa(facts) === null) throw new Error('No node with quorum has reported the status of HA.');
    return forecastFailure(facts, loss);
  },
  askBeforeStop: async ({ fleet }, clusterId, node, alongWith) =>
    sanitized(await askProxmox(fleet, clusterId, node, alongWith)),
  haState: ({ fleet }, clusterId) => readHaPage(fleet, clusterId),
  standby: standbyThrough(requestProxmoxStandby, 'maintenance mode'),

  join: joinWith(planProxmoxJoin),
  removal: removeWith(planProxmoxRemoval),
  leftovers: { leftovers: ({ fleet }, clusterId) => removedNodes(fleet, clusterId), cleanUp },
  creation: planProxmoxCreation,
  separation: proxmoxSeparation,
  addressChange: changeAddressesWith(openAdoptedCluster),
  rename: renameWith(planProxmoxRename),
  qdevice: changeQDeviceWith(proxmoxQDevice),

  recoverGuests,
  rolling: {
    ledBy: 'app',
    edge: ({ fleet }, clusterId) => new AdoptedEdge(fleet, clusterId, proxmoxWorkloads(fleet, clusterId)),
  },
  shutdown: { kind: 'proxmox', planDisarm: ({ fleet }, clusterId) => planDisarmForShutdown(fleet, clusterId) },
  drill: true,
  firewall: {
    program: 'pve-firewall',
    firewall: ({ fleet }, clusterId) => firewallState(fleet, clusterId),
    applyFirewall: applyProxmoxFirewall,
    confirmFirewall: ({ fleet }, clusterId) => confirmFirewallTrial(fleet, clusterId),
    rollBackFirewall: ({ fleet }, clusterId) => rollBackFirewall(fleet, clusterId, author()),
    reaches: ({ fleet }, clusterId, question) => reaches(fleet, clusterId, question),
  },
  guests: {
    guests: async ({ fleet }, clusterId) => ({ guests: await readGuestsPage(fleet, clusterId), missing: [] }),
    guestDetails,
    guestBackups,
    changeGuests,
  },
  guestConsoles: { openGuestConsole, openGuestScreen },
  storage: {
    storages: ({ fleet }, clusterId) => storagesOnProxmox(fleet, clusterId),
    storageContent: ({ fleet }, clusterId, node, id) => contentOnProxmox(fleet, clusterId, node, id),
  },
  haControl: {
    clearHaError,
    pauseHa,
  },
};
