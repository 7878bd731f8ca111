/**
 * `ringmaster-agent witness serve|accept|forget`: the QDevice of clusters that this host is no member of. `accept` reads the name of
 * a cluster and its key from standard input, as a member has written them, and prints the key again.
 */
import { text } from 'node:stream/consumers';
import { acceptCluster, forgetCluster, PORT, serveQDevice, qdeviceClusters } from '../../engine/qdevice/server.ts';
import { eventLog } from '../../os/event-log.ts';
import { knock } from '../../os/knock.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { openServices } from '../../os/services.ts';
import { preferredEngine } from '../../os/engine-preference.ts';
import { until } from '../../os/wait.ts';

const START_MS = 10_000;
const USAGE = 'usage: ringmaster-agent witness serve | accept | forget CLUSTER\n';

export async function run([verb, ...rest]: string[], layout: NodeLayout): Promise<number> {
  const services = openServices(layout, () => preferredEngine(layout));
  if (verb === 'serve' && rest.length === 0) return serve(layout);
  if (verb === 'accept' && rest.length === 0) {
    const [clusterName = '', key = ''] = (await text(process.stdin)).trim().split(' ');
    if (Buffer.from(key, 'base64').length < 16) throw new Error('the cluster key is missing');
    acceptCluster(layout, clusterName, key);
    eventLog(layout, 'engine')('notice', `this host is the QDevice of the cluster ${clusterName}`);
    await services.restart('witness');
    await untilListening();
    process.stdout.write(key);
    return 0;
  }
  const [clusterName] = rest;
  if (verb === 'forget' && clusterName !== undefined && rest.length === 1) {
    if (!forgetCluster(layout, clusterName)) throw new Error(`this host is not the QDevice of ${clusterName}`);
    if (qdeviceClusters(layout).length === 0) await services.stop('witness');
    return 0;
  }
  process.stderr.write(USAGE);
  return 2;
}

/** The nodes connect as soon as this command has ended. */
async function untilListening(): Promise<void> {
  if (!(await until(async () => (await knock('localhost', PORT, START_MS)) === 'open', START_MS, 50)))
    throw new Error(`the QDevice service did not start on TCP port ${PORT}; see the event log of this host`);
}

async function serve(layout: NodeLayout): Promise<number> {
  const signal = new Promise((resolve) => {
    for (const name of ['SIGTERM', 'SIGINT'] as const) process.once(name, resolve);
  });
  await serveQDevice(layout, eventLog(layout, 'engine'));
  await signal;
  return 0;
}
