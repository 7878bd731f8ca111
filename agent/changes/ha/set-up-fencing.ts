/** Gives the cluster fencing, and tests everything about it that fences no node. */
import { until as poll } from '../../os/wait.ts';
import {
  listFencingSwitches,
  listRequestedDevices,
  storeDevicesIn,
  type FenceDeviceRequest,
} from '../../core/pacemaker/fencing/store-devices.ts';
import { testDevices } from '../../core/pacemaker/fencing/test-devices.ts';
import {
  isInstalled,
  lookAtPacemaker,
  presentConfiguration,
  putIntoConfiguration,
  removeFromConfiguration,
  setProperty,
} from '../../pacemaker/pacemaker.ts';
import { deviceId, type WrittenDevice } from '../../core/pacemaker/written.ts';
import type { Say } from '../../core/procedure.ts';
import type { NodeWith } from './reach-nodes.ts';

const WORKS_MS = 60_000;
const POLL_MS = 500;

/**
 * Asks the device of each node whether it belongs to that node. Changes nothing. Rejects with a sentence when one does not.
 */
export async function tryDevices(
  reached: readonly NodeWith<'askDevice' | 'installFenceAgent' | 'ownController'>[],
  request: FenceDeviceRequest,
  say: Say,
): Promise<readonly WrittenDevice[]> {
  const names = reached.map(({ name }) => name);
  const present = isInstalled() ? await presentConfiguration().catch(() => null) : null;
  const devices = listRequestedDevices(request, names, present);
  await Promise.all(reached.map(({ part }) => part.installFenceAgent(request.agent)));
  const { shared, tests } = await testDevices(reached, devices, names);
  for (const { verdict } of tests) if (!verdict.ok) throw new Error(verdict.error);
  if (shared !== null) throw new Error(shared);
  for (const { device, verdict } of tests) if (verdict.ok) say(`the device for ${device.node}: ${verdict.value}`);
  return devices;
}

export async function useDevices(devices: readonly WrittenDevice[]): Promise<void> {
  await storeDevices(devices);
  await allowFencing();
  await until('Some fence devices are not responding to Pacemaker: see pvecm ha status', async () => {
    const { fencing, isPaused } = await lookAtPacemaker();
    // In maintenance mode Pacemaker starts no device.
    if (isPaused) return true;
    return devices.every(({ node }) =>
      fencing.devices.some(({ id, runsOn }) => id === deviceId(node) && runsOn !== null),
    );
  });
}

export const storeDevices = (devices: readonly WrittenDevice[]): Promise<void> =>
  storeDevicesIn({ presentConfiguration, putIntoConfiguration, removeFromConfiguration, setProperty }, devices);

/** Switches fencing on, which somebody may have switched off while there were no devices. */
export async function allowFencing(): Promise<void> {
  for (const name of listFencingSwitches(await presentConfiguration())) await setProperty(name, 'true');
}

export async function until(otherwise: string, look: () => Promise<boolean>): Promise<void> {
  if (!(await poll(look, WORKS_MS, POLL_MS))) throw new Error(otherwise);
}
