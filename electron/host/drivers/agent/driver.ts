/** The driver of clusters with our agent. */
import { measuredByPmxcfs } from '../../../../agent/core/may-stop/measured.ts';
import { sanitized } from '../../agent/received.ts';
import { author } from '../../author.ts';
import { noMemberReachable } from '../../fleet/clusters.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { Member } from '../../read-host/ask-members.ts';
import { askFailureForecast, askShutdownForecast } from '../../read-host/ask-forecast.ts';
import { openAgentCluster } from '../addresses/agent-cluster.ts';
import { changeAddressesWith } from '../addresses/change-addresses.ts';
import type { ClusterDriver, HostFiles } from '../driver.ts';
import { hostOfNode } from '../guest-operation.ts';
import { join, preflightJoin } from './add-nodes.ts';
import { planApplyCommands } from './apply-commands.ts';
import { backupJobs, changeBackupJob } from './backup-jobs.ts';
import { changeGuests } from './change-guests.ts';
import { applyConf, applyHealth, confirmConf, openConf, planConf, rollBackConf } from './conf.ts';
import { planAgentCreation } from './creation.ts';
import { moveEngine, planMove, restartEngine } from './engine.ts';
import { applyFirewall, confirmFirewall, firewallOf, reaches, rollBackFirewall } from './firewall.ts';
import { createBridge, planBridge } from './bridge.ts';
import { fileHistory } from './file-history.ts';
import { guestBackups, guestDetails, openGuestConsole, openGuestScreen } from './guest-details.ts';
import { addToHa, clearHaError, fenceParameters, haState, planHa, removeFromHa, standby } from './ha.ts';
import { configuredGuests, listGuests } from './list-guests.ts';
import { renameThroughAgent } from './rename.ts';
import { changeLive, planLiveChange } from './live-change.ts';
import { agentOn } from './members.ts';
import { memberOf } from '../../fleet/member-agent.ts';
import { dissolve, planRemoval, removeNodes } from './removal.ts';
import { expectVotesOn } from './single-host.ts';
import { changeStorage, listStorages, storageAgent } from './storages.ts';
import { planAgentUpgrade, upgradeAgents } from './upgrade-agents.ts';
import { addQDevice, planQDevice, removeQDevice } from './qdevice.ts';

function listShells(fleet: Fleet, clusterId: string): Member[] {
  const members = fleet
    .reachableMembers(clusterId)
    .flatMap(({ entry, ssh }) => (ssh === null ? [] : { name: entry.name, ssh }));
  if (members.length === 0) throw new Error(noMemberReachable(fleet.cluster(clusterId).name));
  return members;
}

export const agentDriver: ClusterDriver = {
  type: 'agent',
  traits: {
    realMachines: true,
    adjustsQDeviceVotes: true,
    renewsQDevice: false,
    joinProxmoxHosts: false,
    removal: 'leaves',
    keepTaskLog: true,
    shareFiles: true,
    ackByMajority: true,
    proxmoxConfRules: false,
    pacemakerConfRules: false,
    runsWorkloads: true,
    reportsWritability: true,
    rollBackWithoutQuorum: false,
    corosyncStatistics: false,
    disarmsHa: false,
    keepsHaFailures: true,
    signalsHaChanges: false,
    listGuestsByNode: true,
    standbyBy: null,
  },

  openConf,
  planConf,
  planApplyCommands,
  applyConf,
  confirmConf,
  rollBackConf,
  applyHealth,
  configuredGuests,
  confHistory: ({ fleet }, clusterId) => memberOf(fleet, clusterId).confHistory(),
  expectVotes: ({ fleet }, _clusterId, hostId, votes) => expectVotesOn(fleet, hostId, votes),
  forecastFailure: ({ fleet }, clusterId, loss) => {
    const members = fleet.cluster(clusterId).capabilities.isLive ? listShells(fleet, clusterId) : null;
    return askFailureForecast(members, fleet.observed(clusterId), loss, false);
  },
  askBeforeStop: async ({ fleet }, clusterId, node, alongWith) => {
    const [details, rrd] = await Promise.all([
      askShutdownForecast(listShells(fleet, clusterId), fleet.observed(clusterId), [node.nodeId, ...alongWith], false),
      fleet
        .reachableMembers(clusterId)[0]
        ?.client?.read('.rrd')
        .catch(() => undefined),
    ]);
    return rrd === undefined
      ? details
      : { ...details, ...sanitized(measuredByPmxcfs(Buffer.from(rrd, 'base64').toString())) };
  },
  haState,
  standby,

  creation: planAgentCreation,
  join: { preflightJoin, join },
  removal: { planRemoval, removeNodes },
  qdevice: { planQDevice, addQDevice, planQDeviceRemoval: async () => null, removeQDevice },
  dissolution: {
    dissolve,
    dependents: async ({ fleet }, clusterId, change) => memberOf(fleet, clusterId).dependents(change),
  },

  rename: renameThroughAgent,
  addressChange: changeAddressesWith(openAgentCluster),
  liveChange: { planLiveChange, changeLive },
  engine: { planMove, moveEngine, restartEngine },
  agentUpgrade: { planAgentUpgrade, upgradeAgents },
  shutdown: { kind: 'agent' },
  drill: true,
  rolling: { ledBy: 'nodes' },

  firewall: { program: 'agent', firewall: firewallOf, applyFirewall, confirmFirewall, rollBackFirewall, reaches },
  bridges: { planBridge, createBridge },

  guests: { guests: listGuests, guestDetails, guestBackups, changeGuests },
  guestConsoles: { openGuestConsole, openGuestScreen },
  guestEditing: {
    guestMaterial: ({ fleet }, clusterId, node) =>
      agentOn(fleet, hostOfNode(fleet, clusterId, node, node).id).guestMaterial(),
  },
  backupJobs: { backupJobs, changeBackupJob },

  storage: {
    storages: listStorages,
    storageContent: ({ fleet }, clusterId, node, id) => storageAgent(fleet, clusterId, node).storageContent(id),
  },
  storageEditing: {
    proveShared: ({ fleet }, clusterId, node, id) => storageAgent(fleet, clusterId, node).proveShared(id),
    changeStorage,
  },

  haControl: {
    clearHaError,
    pauseHa: async ({ fleet }, clusterId, isPaused) =>
      void (await memberOf(fleet, clusterId).pauseHa({ isPaused, author: author() })),
  },
  haSetup: {
    planHa,
    fenceParameters,
    addToHa,
    removeFromHa,
    setHaRule: ({ fleet }, clusterId, rule, isWanted) =>
      memberOf(fleet, clusterId).setHaRule({ rule, isWanted, author: author() }),
  },
};

/**
 * Reads and changes the files of /etc/pve on one host, through its agent. Throws an Error for the user when the host
 * cannot be reached.
 */
export function agentFiles(fleet: Fleet, hostId: string): HostFiles {
  const agent = agentOn(fleet, hostId);
  return {
    listPage: (path, query) => agent.listPage(path, query),
    read: (path) => agent.read(path),
    writeFile: (path, contents, seen) => agent.writeFile(path, contents, seen),
    removeFile: (path, seen) => agent.removeFile(path, seen),
    renameFile: (from, to) => agent.renameFile(from, to),
    makeFolder: (path) => agent.makeFolder(path),
    fileHistory: (path) => fileHistory(fleet, hostId, path),
  };
}
