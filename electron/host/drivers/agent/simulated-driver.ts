/** The demo uses the driver of our agent, without the features that need a kernel, Corosync or Pacemaker. */
import { NO_FORECAST } from '../../../../agent/core/health/failure-forecast.ts';
import type { ClusterDriver } from '../driver.ts';
import { agentDriver } from './driver.ts';

const {
  addressChange: _addressChange,
  agentUpgrade: _agentUpgrade,
  bridges: _bridges,
  engine: _engine,
  guestConsoles: _guestConsoles,
  haControl: _haControl,
  haSetup: _haSetup,
  ...simulated
} = agentDriver;

export const simulatedDriver: ClusterDriver = {
  ...simulated,
  type: 'demo',
  forecastFailure: async () => NO_FORECAST,
  traits: { ...agentDriver.traits, realMachines: false },
};
