/**
 * All clusters without our agent have Corosync, which this driver reads and changes over SSH. The drivers in proxmox/ and pacemaker/
 * add what their software can do.
 */
import { author } from '../../author.ts';
import type { ClusterDriver } from '../driver.ts';
import { openAdopted } from './apply.ts';
import { confirmAdopted, readApplyHealth, rollBackAdopted } from './open-trial.ts';
import { applyConf, planApplyCommands, planConf } from './operations.ts';

export const adoptedDriver: Omit<
  ClusterDriver,
  'askBeforeStop' | 'expectVotes' | 'forecastFailure' | 'haState' | 'standby' | 'type'
> = {
  traits: {
    realMachines: true,
    adjustsQDeviceVotes: false,
    renewsQDevice: false,
    joinProxmoxHosts: false,
    removal: 'stops-corosync',
    keepTaskLog: false,
    shareFiles: false,
    ackByMajority: false,
    proxmoxConfRules: false,
    pacemakerConfRules: false,
    runsWorkloads: false,
    reportsWritability: false,
    rollBackWithoutQuorum: true,
    corosyncStatistics: true,
    disarmsHa: false,
    keepsHaFailures: true,
    signalsHaChanges: false,
    listGuestsByNode: false,
    standbyBy: null,
  },

  openConf: openAdopted,
  planConf,
  planApplyCommands,
  applyConf,
  confirmConf: (context, clusterId, acceptedLosses) => confirmAdopted(context, clusterId, author(), acceptedLosses),
  rollBackConf: (context, clusterId) => rollBackAdopted(context, clusterId, author()),
  applyHealth: readApplyHealth,
  confHistory: async ({ fleet, history }, clusterId) => history.of(fleet.cluster(clusterId).name),
};
