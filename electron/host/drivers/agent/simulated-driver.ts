/** The demo uses the driver of our agent, without the features that need a kernel, Corosync or Pacemaker. */
import { askFailureForecast } from '../../read-host/ask-forecast.ts';
import type { ClusterDriver } from '../driver.ts';
import { agentDriver } from './driver.ts';

const {
  addressChange: _addressChange,
  agentUpgrade: _agentUpgrade,
  bridges: _bridges,
  drill: _drill,
  engine: _engine,
  guestConsoles: _guestConsoles,
  haControl: _haControl,
  haSetup: _haSetup,
  shutdown: _shutdown,
  ...simulated
} = agentDriver;

export const simulatedDriver: ClusterDriver = {
  ...simulated,
  type: 'demo',
  forecastFailure: ({ fleet }, clusterId, loss) => askFailureForecast(null, fleet.observed(clusterId), loss, false),
  traits: { ...agentDriver.traits, realMachines: false },
};
