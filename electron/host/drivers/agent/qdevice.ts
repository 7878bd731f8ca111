/** A host outside of a cluster becomes its QDevice, over the app's own connections. */
import { BUNDLED } from '../../../../agent/core/conf/engines.ts';
import { isInSubnet } from '../../../../agent/core/conf/address.ts';
import { forgetScript, qdeviceRecipe, type HostStep } from '../../../../agent/os/qdevice-host.ts';
import type { NodeReport, QDevicePlan } from '../../../../agent/rpc/api.ts';
import { author } from '../../author.ts';
import { newcomerFacts } from '../../fleet/newcomer-facts.ts';
import { notConnected, type RemoteHost } from '../../fleet/remote-host.ts';
import type { Running } from '../../operations.ts';
import type { DriverContext } from '../driver.ts';
import { agentOf } from './install-agent.ts';
import { cancellable } from './members.ts';
import { memberOf } from '../../fleet/member-agent.ts';

export async function planQDevice({ fleet }: DriverContext, clusterId: string, hostId: string): Promise<QDevicePlan> {
  const member = memberOf(fleet, clusterId);
  return member.planQDevice({ host: await addressFor(await member.watch(), fleet.host(hostId)), force: false });
}

export function addQDevice(context: DriverContext, clusterId: string, hostId: string): string {
  const { fleet, operations } = context;
  const cluster = fleet.cluster(clusterId);
  const host = fleet.host(hostId);
  const member = memberOf(fleet, clusterId);
  return operations.start(
    {
      kind: 'add-qdevice',
      title: `Set up ${host.entry.name} as the QDevice of ${cluster.name}`,
      result: `${host.entry.name} is the QDevice of ${cluster.name}.`,
      cancellable: true,
      locks: [clusterId, hostId],
      clusterId,
      hostIds: [hostId],
      again: () => addQDevice(context, clusterId, hostId),
    },
    (running) =>
      cancellable(running, [member], async () => {
        const request = { host: await addressFor(await member.watch(), host), force: false };
        const { greet, accept } = qdeviceRecipe(cluster.engine, request.host, cluster.name);
        if (cluster.engine === BUNDLED) await agentOf(running, host);
        const greeting = await runOn(running, host, { id: 'host', ...greet });
        const letter = await member.greetQDevice({ ...request, greeting });
        const answer = await runOn(running, host, { id: 'certificate', ...accept }, letter);
        await member.addQDevice(running.id, { ...request, greeting, answer, author: author() });
      }),
  );
}

export function removeQDevice(context: DriverContext, clusterId: string): string {
  const { fleet, operations } = context;
  const cluster = fleet.cluster(clusterId);
  const member = memberOf(fleet, clusterId);
  return operations.start(
    {
      kind: 'remove-qdevice',
      title: `Remove the QDevice of ${cluster.name}`,
      result: `${cluster.name} no longer has a QDevice.`,
      cancellable: true,
      locks: [clusterId],
      clusterId,
      again: () => removeQDevice(context, clusterId),
    },
    async (running) => {
      await cancellable(running, [member], () => member.removeQDevice(running.id, author()));
      const host = fleet.hosts().find((one) => one.report?.services.some(({ name }) => name === 'witness') === true);
      if (cluster.engine !== BUNDLED || host === undefined) return;
      // The cluster works without it, so what is left on its host is no failure.
      await fleet
        .host(host.id)
        .ssh?.exec(forgetScript(cluster.name))
        .catch(() => undefined);
    },
  );
}

/** Runs a script there as root, and resolves to its standard output. */
async function runOn(
  { signal, step }: Pick<Running, 'signal' | 'step'>,
  { id: hostId, entry, ssh }: RemoteHost,
  { id, title, command, script }: HostStep & { readonly id: string },
  input = '',
): Promise<string> {
  if (signal.aborted) throw new Error('Canceled.');
  if (ssh === null) throw new Error(notConnected(entry.name));
  const shown = { id, title, command, where: entry.name, hostId };
  step({ ...shown, state: 'running', output: [] });
  const { code, stderr, stdout } = await ssh.exec(script, Buffer.from(input));
  const output = stderr.split('\n').filter((line) => line.trim() !== '');
  step({ ...shown, state: code === 0 ? 'done' : 'failed', output });
  if (code !== 0) throw new Error(`${entry.name}: ${output.at(-1) ?? `exit code ${code}`}`);
  return stdout.trim();
}

/** Its address on a network of the nodes; otherwise the one that the app connects to. */
async function addressFor({ addresses, engine }: NodeReport, host: RemoteHost): Promise<string> {
  const used = new Set(engine?.members.flatMap((member) => member.addresses.map(({ address }) => address)));
  const networks = addresses.filter(({ address }) => used.has(address));
  const offered = [host.entry.address, ...(await newcomerFacts(host)).addresses.map(({ address }) => address)];
  return (
    offered.find((one) => networks.some(({ address, prefix }) => isInSubnet(one, address, prefix))) ??
    host.entry.address
  );
}
