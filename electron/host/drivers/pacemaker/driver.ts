/** The drivers of clusters that run Corosync with Pacemaker, or alone. */
import { askFailureForecast, askShutdownForecast } from '../../read-host/ask-forecast.ts';
import type { ClusterDriver } from '../driver.ts';
import { openAdoptedCluster } from '../addresses/adopted-cluster.ts';
import { changeAddressesWith } from '../addresses/change-addresses.ts';
import { adoptedDriver } from '../adopted/driver.ts';
import { membersOf } from '../adopted/members.ts';
import { changeQDeviceWith, joinWith, removeWith } from '../adopted/membership/operations.ts';
import { expectVotesThrough } from '../adopted/operations.ts';
import { checkArming, setMaintenanceMode } from '../adopted/maintenance-mode.ts';
import { renameWith } from '../adopted/rename.ts';
import { AdoptedEdge } from '../adopted/rolling/edge.ts';
import { standbyThrough } from '../adopted/standby.ts';
import { fencingSetup } from './fence-devices/set-up.ts';
import { askPacemakerHa, clearHaError, NO_HA, readHaPage } from './ha.ts';
import { planJoinByTool, planRemovalByTool } from './membership/by-tool.ts';
import { planPcsCreation } from './pcs/creation.ts';
import { pcsQDevicePlanners } from './pcs/qdevice.ts';
import { planPcsRename } from './pcs/rename.ts';
import { pacemakerWorkloads } from './rolling.ts';
import { requestPacemakerStandby } from './standby.ts';

const forecastBy = (hasPacemaker: boolean): Pick<ClusterDriver, 'askBeforeStop' | 'forecastFailure'> => ({
  askBeforeStop: ({ fleet }, clusterId, { nodeId }, alongWith) =>
    askShutdownForecast(membersOf(fleet, clusterId), fleet.observed(clusterId), [nodeId, ...alongWith], hasPacemaker),
  forecastFailure: ({ fleet }, clusterId, loss) => {
    const members = fleet.cluster(clusterId).capabilities.isLive ? membersOf(fleet, clusterId) : null;
    return askFailureForecast(members, fleet.observed(clusterId), loss, hasPacemaker);
  },
});

/** Joins, removals and standby inspect the nodes again, and leave out the steps for Pacemaker where there is none. */
export const corosyncAloneDriver: ClusterDriver = {
  ...adoptedDriver,
  type: 'corosync',
  expectVotes: expectVotesThrough('corosync-quorumtool -e'),
  ...forecastBy(false),
  haState: async () => NO_HA,
  standby: standbyThrough(requestPacemakerStandby),

  join: joinWith(planJoinByTool),

  removal: removeWith(planRemovalByTool),
};

/** Pacemaker with neither pcs nor crmsh. */
export const pacemakerDriver: ClusterDriver = {
  ...corosyncAloneDriver,
  type: 'pacemaker',
  traits: {
    ...adoptedDriver.traits,
    pacemakerConfRules: true,
    runsWorkloads: true,
    standbyBy: 'Pacemaker',
  },
  ...forecastBy(true),
  haState: ({ fleet }, clusterId) => readHaPage(fleet, clusterId),
  haControl: {
    clearHaError,
    async pauseHa({ fleet }, clusterId, isPaused) {
      if (!isPaused) checkArming(fleet.cluster(clusterId));
      await setMaintenanceMode(() => askPacemakerHa(fleet, clusterId), isPaused);
    },
  },
  fencing: fencingSetup,
  shutdown: { kind: 'pacemaker' },
  drill: true,
  rolling: {
    ledBy: 'app',
    edge: ({ fleet }, clusterId) => new AdoptedEdge(fleet, clusterId, pacemakerWorkloads(fleet, clusterId)),
  },
};

export const pcsDriver: ClusterDriver = {
  ...pacemakerDriver,
  type: 'pcs',
  creation: planPcsCreation,
  addressChange: changeAddressesWith(openAdoptedCluster),
  qdevice: changeQDeviceWith(pcsQDevicePlanners),
  rename: renameWith(planPcsRename),
};

export const crmDriver: ClusterDriver = {
  ...pacemakerDriver,
  type: 'crm',
};
