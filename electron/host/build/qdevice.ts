/** The part of a build's plan that concerns the drawn QDevice. Changes nothing. */
import { deviceOf } from '../../../agent/core/conf/index.ts';
import type { ProcedurePlan } from '../api.ts';
import { failOn } from '../drivers/adopted/membership/procedure.ts';
import type { Design } from '../drivers/creation/design.ts';
import type { ClusterDriver, DriverContext } from '../drivers/driver.ts';
import { notConnected, type RemoteHost } from '../fleet/remote-host.ts';

interface DrawnQDevice extends Required<Pick<ProcedurePlan, 'checks' | 'confirmations' | 'notes'>> {
  /** Null unless the build itself sets it up. */
  readonly server: RemoteHost | null;
  /** A sentence for the result. */
  readonly pending: string | null;
}

const NOTHING: DrawnQDevice = { checks: [], confirmations: [], notes: [], server: null, pending: null };

export function planDrawnQDevice({ fleet }: DriverContext, design: Design, driver: ClusterDriver): DrawnQDevice {
  const device = deviceOf(design.drawn);
  if (device === null) return NOTHING;
  const server = design.qdeviceHostId === undefined ? null : fleet.host(design.qdeviceHostId);
  const checks = failOn('qdevice', 'QDevice', [
    driver.qdevice === undefined && 'This demo has no QDevice. Remove it from the file.',
    design.nodes.some(({ link }) => link === server) && 'The QDevice must run on a host outside of the cluster.',
    server?.ssh === null && notConnected(server.entry.name),
  ]);
  if (server === null)
    return {
      ...NOTHING,
      checks,
      notes: [
        `The app has no connection to ${device.host}. Once the cluster runs, it shows the one command that you run there to add the QDevice.`,
      ],
      pending: `The QDevice on ${device.host} has yet to be added.`,
    };
  const text = `Install the QDevice software on ${server.entry.name} and on the nodes, where it is missing`;
  return { ...NOTHING, checks, server, confirmations: [{ id: 'install-qdevice', text }] };
}
