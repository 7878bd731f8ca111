/** The driver of clusters with our agent. */
import { measuredByPmxcfs } from '../../../../agent/may-stop/measured.ts';
import { inOrder, pageOf } from '../../../../agent/tree/folder-order.ts';
import { sanitized } from '../../agent/received.ts';
import { author } from '../../author.ts';
import { noMemberReachable } from '../../fleet/clusters.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { askForecast } from '../../inspect/ask-forecast.ts';
import { NOT_STRANDED, nothingToCleanUp, refused, type HostFiles, type ClusterDriver } from '../driver.ts';
import { hostOfNode } from '../guest-operation.ts';
import { join, preflightJoin } from './add-nodes.ts';
import { backupJobs, changeBackupJob } from './backup-jobs.ts';
import { changeGuests } from './change-guests.ts';
import { applyConf, applyHealth, confirmConf, openConf, planConf, rollBackConf, startEmergencyConf } from './conf.ts';
import { moveEngine, planMove, restartEngine } from './engine.ts';
import { applyFirewall, confirmFirewall, firewallOf, reaches, rollBackFirewall } from './firewall.ts';
import { createBridge, planBridge } from './bridge.ts';
import { fileHistory } from './file-history.ts';
import { guestBackups, guestDetails, openGuestConsole, openGuestScreen } from './guest-details.ts';
import { addToHa, clearHaError, fenceParameters, haState, planHa, removeFromHa, standby } from './ha.ts';
import { listGuests } from './list-guests.ts';
import { changeLive, planLiveChange } from './live-change.ts';
import { agentOn, memberOf } from './members.ts';
import { dissolve, planRemoval, removeNodes } from './removal.ts';
import { expectVotesOn } from './single-host.ts';
import { changeStorage, listStorages, storageAgent } from './storages.ts';
import { upgradeAgents } from './upgrade-agents.ts';
import { addWitness, planWitness, removeWitness } from './witness.ts';

export const agentDriver: ClusterDriver = {
  capabilities: {
    realMachines: true,
    changeLive: true,
    changeEngine: true,
    changeWitness: true,
    dissolve: true,
    upgradeAgents: true,
    joinSeveral: true,
    joinProxmoxHosts: false,
    removeWithoutQuorum: true,
    removal: 'leaves',
    testNetwork: true,
    keepTaskLog: true,
    shareFiles: true,
    ackByMajority: true,
    proxmoxConfRules: false,
    firewall: 'agent',
    listGuests: true,
    listGuestsByNode: true,
    editGuests: true,
    listStorages: true,
    editStorages: true,
    standbyBy: null,
    rollingBy: 'nodes',
  },

  openConf,
  planConf,
  applyConf,
  confirmConf,
  rollBackConf,
  applyHealth,
  confHistory: ({ fleet }, clusterId) => memberOf(fleet, clusterId).confHistory(),
  emergencyConf: startEmergencyConf,
  planLiveChange,
  changeLive,

  planMove,
  moveEngine,
  restartEngine,
  // Our nodes fetch a file that they have missed by themselves.
  bringBack: refused(() => NOT_STRANDED),
  leftovers: () => Promise.resolve([]),
  cleanUp: refused(nothingToCleanUp),
  expectVotes: ({ fleet }, _clusterId, hostId, votes) => expectVotesOn(fleet, hostId, votes),

  preflightJoin,
  join,
  planRemoval,
  removeNodes,
  dissolve,
  dependents: async ({ fleet }, clusterId, change) => {
    const able = fleet.reachableMembers(clusterId).find(({ client }) => client?.can('dependents'));
    return (await able?.client?.dependents(change)) ?? [];
  },
  upgradeAgents,
  planWitness,
  addWitness,
  planSeparation: refused((cluster) => `Remove the node from ${cluster}: it then becomes standalone.`),
  separateNode: refused((cluster) => `Remove the node from ${cluster}: it then becomes standalone.`),
  planQDeviceRemoval: async () => null,
  removeWitness,
  askBeforeStop: async ({ fleet }, clusterId, node) => {
    const hosts = fleet.reachableMembers(clusterId);
    const members = hosts.flatMap(({ entry, ssh }) => (ssh === null ? [] : [{ name: entry.name, ssh }]));
    if (members.length === 0) throw new Error(noMemberReachable(fleet.cluster(clusterId).name));
    const [details, rrd] = await Promise.all([
      askForecast(members, node, false),
      hosts[0]?.client?.read('.rrd').catch(() => undefined),
    ]);
    return rrd === undefined
      ? details
      : { ...details, ...sanitized(measuredByPmxcfs(Buffer.from(rrd, 'base64').toString())) };
  },

  firewall: firewallOf,
  applyFirewall,
  confirmFirewall,
  rollBackFirewall,
  reaches,

  guests: listGuests,
  guestDetails,
  guestBackups,
  guestMaterial: ({ fleet }, clusterId, node) =>
    agentOn(fleet, hostOfNode(fleet, clusterId, node, node).id).guestMaterial(),
  backupJobs,
  changeBackupJob,
  changeGuests,
  openGuestConsole,
  openGuestScreen,

  storages: listStorages,
  storageContent: ({ fleet }, clusterId, node, id) => storageAgent(fleet, clusterId, node).storageContent(id),
  proveShared: ({ fleet }, clusterId, node, id) => storageAgent(fleet, clusterId, node).proveShared(id),
  changeStorage,

  haState,
  planBridge,
  createBridge,
  planHa,
  fenceParameters,
  addToHa,
  removeFromHa,
  clearHaError,
  setHaRule: ({ fleet }, clusterId, rule, isWanted) =>
    memberOf(fleet, clusterId).setHaRule({ rule, isWanted, author: author() }),
  pauseHa: async ({ fleet }, clusterId, isPaused) =>
    void (await memberOf(fleet, clusterId).pauseHa({ isPaused, author: author() })),
  standby,
  rollingEdge: refused((cluster) => `The nodes of ${cluster} have the agent, and lead a rolling update themselves.`),
};

/**
 * Reads and changes the files of /etc/pve on one host, through its agent. Throws an Error for the user when the host
 * cannot be reached.
 */
export function agentFiles(fleet: Fleet, hostId: string): HostFiles {
  const agent = agentOn(fleet, hostId);
  return {
    listPage: async (path, query) =>
      agent.can('listPage') ? agent.listPage(path, query) : pageOf((await agent.list(path)).sort(inOrder), query),
    read: (path) => agent.read(path),
    writeFile: (path, contents, seen) => agent.writeFile(path, contents, seen),
    removeFile: (path, seen) => agent.removeFile(path, seen),
    renameFile: (from, to) => agent.renameFile(from, to),
    makeFolder: (path) => agent.makeFolder(path),
    fileHistory: (path) => fileHistory(fleet, hostId, path),
  };
}
