/** The drivers of clusters that run Corosync with Pacemaker, or alone. */
import { words } from '../../../../words/index.ts';
import { askForecast } from '../../../inspect/ask-forecast.ts';
import { refused, type ClusterDriver } from '../../driver.ts';
import { adoptedDriver } from '../driver.ts';
import { membersOf } from '../members.ts';
import { pauseHa } from '../pause-ha.ts';
import { standbyThrough } from '../standby.ts';
import { askPacemakerHa, NO_HA, pacemakerHa } from './ha.ts';
import { requestPacemakerStandby } from './standby.ts';

export const pacemakerDriver: ClusterDriver = {
  ...adoptedDriver,
  capabilities: { ...adoptedDriver.capabilities, standbyBy: 'Pacemaker' },
  askBeforeStop: ({ fleet }, clusterId, node) => askForecast(membersOf(fleet, clusterId), node, true),
  haState: ({ fleet }, clusterId) => pacemakerHa(fleet, clusterId),
  pauseHa: ({ fleet }, clusterId, isPaused) => pauseHa('pacemaker', () => askPacemakerHa(fleet, clusterId), isPaused),
  standby: standbyThrough(requestPacemakerStandby),
};

export const corosyncAloneDriver: ClusterDriver = {
  ...adoptedDriver,
  askBeforeStop: ({ fleet }, clusterId, node) => askForecast(membersOf(fleet, clusterId), node, false),
  haState: async () => NO_HA,
  pauseHa: refused(() => words.noHaRuns),
  // It looks at the nodes anew, so it also finds a Pacemaker that was installed a moment ago.
  standby: pacemakerDriver.standby,
};
