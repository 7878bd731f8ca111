/** Switches the port for metrics on and off. A change that fails leaves the former setting at work. */
import { once } from 'node:events';
import { get } from 'node:http';
import type { NodeLayout } from '../os/layout.ts';
import { endpointOf, readMetricsPort, writeMetricsPort, type MetricsPort } from '../os/metrics-port.ts';
import type { Services } from '../os/services.ts';
import { until } from '../os/wait.ts';
import { serveMetrics } from './server.ts';

const START_MS = 30_000;
const ANSWER_MS = 10_000;

/** Whether our service answers there. Linux takes the addresses 0.0.0.0 and :: for this machine. */
export const servesMetrics = ({ address, port }: MetricsPort): Promise<boolean> =>
  new Promise((resolve) => {
    const options = { host: address, port, path: '/metrics', agent: false, signal: AbortSignal.timeout(ANSWER_MS) };
    get(options, (response) => {
      response.once('error', () => resolve(false)).once('close', () => resolve(false));
      response.once('data', (first: Buffer) => {
        resolve(first.includes('ringmaster_agent_info'));
        response.destroy();
      });
    }).on('error', () => resolve(false));
  });

function formerPort(layout: NodeLayout): MetricsPort | null {
  try {
    return readMetricsPort(layout);
  } catch {
    return null;
  }
}

/** Resolves when the port has answered. */
export async function enablePort(layout: NodeLayout, services: Services, where: MetricsPort): Promise<void> {
  const former = formerPort(layout);
  if (former?.address === where.address && former.port === where.port && (await servesMetrics(where))) return;
  const tryPort = async (): Promise<void> =>
    void (await once((await serveMetrics(where, () => Promise.resolve(''))).close(), 'close'));
  // Our own service may have the port. Any other one is tried while the service goes on.
  const isOurs = former?.port === where.port;
  if (!isOurs) await tryPort();
  await services.stop('metrics');
  try {
    if (isOurs) await tryPort();
    writeMetricsPort(layout, where);
    await services.start('metrics');
    if (!(await until(() => servesMetrics(where), START_MS, 100)))
      throw new Error(
        `the metrics endpoint ${endpointOf(where)} is not responding; check the events of this node for the cause`,
      );
  } catch (error) {
    writeMetricsPort(layout, former);
    await (former === null ? services.stop('metrics') : services.restart('metrics'));
    throw error;
  }
}

export async function disablePort(layout: NodeLayout, services: Services): Promise<void> {
  writeMetricsPort(layout, null);
  await services.stop('metrics');
}
