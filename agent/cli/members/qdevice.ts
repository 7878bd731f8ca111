/**
 * `ringmaster-agent witness serve|accept|enroll|forget`: the QDevice of clusters that this host is no member of. `accept` reads the name
 * of a cluster and its key from standard input, as a member has written them, and prints the key again. `enroll` is for a host without
 * SSH: it makes the key itself, and prints it encrypted for the member.
 */
import { randomBytes } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { acceptCluster, forgetCluster, PORT, serveQDevice, qdeviceClusters } from '../../engine/qdevice/server.ts';
import { eventLog } from '../../os/event-log.ts';
import { knock } from '../../os/knock.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { formatKeyAnswer } from '../../os/qdevice-answer.ts';
import { openServices } from '../../os/services.ts';
import { preferredEngine } from '../../os/engine-preference.ts';
import { until } from '../../os/wait.ts';

const START_MS = 10_000;
const USAGE = 'usage: ringmaster-agent witness serve | accept | enroll CLUSTER REQUEST | forget CLUSTER\n';

export async function run([verb, ...rest]: string[], layout: NodeLayout): Promise<number> {
  const services = openServices(layout, () => preferredEngine(layout));
  const accept = async (name: string, key: string, reply: string): Promise<number> => {
    acceptCluster(layout, name, key);
    eventLog(layout, 'engine')('notice', `this host is the QDevice of the cluster ${name}`);
    await services.restart('witness');
    await untilListening();
    process.stdout.write(reply);
    return 0;
  };
  if (verb === 'serve' && rest.length === 0) return serve(layout);
  if (verb === 'accept' && rest.length === 0) {
    const [name = '', key = ''] = (await text(process.stdin)).trim().split(' ');
    if (Buffer.from(key, 'base64').length < 16) throw new Error('the cluster key is missing');
    return accept(name, key, key);
  }
  const [clusterName, request] = rest;
  if (verb === 'enroll' && clusterName !== undefined && request !== undefined && rest.length === 2) {
    const key = randomBytes(32);
    return accept(clusterName, key.toString('base64'), formatKeyAnswer(key, request));
  }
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
