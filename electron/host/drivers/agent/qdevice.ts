/** A host outside of a cluster becomes its QDevice, over the app's own connections or by a pasted answer. */
import { BUNDLED } from '../../../../agent/core/conf/engines.ts';
import { isInSubnet } from '../../../../agent/core/conf/address.ts';
import { forgetScript, qdeviceRecipe, type HostStep } from '../../../../agent/os/qdevice-host.ts';
import type { NodeReport } from '../../../../agent/rpc/api.ts';
import { agentSilentOn, type AgentClient } from '../../agent/client.ts';
import type { QDevicePlan, QDeviceServer } from '../../api.ts';
import { author } from '../../author.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { newcomerFacts } from '../../fleet/newcomer-facts.ts';
import { notConnected, type RemoteHost } from '../../fleet/remote-host.ts';
import type { Running } from '../../operations.ts';
import type { DriverContext } from '../driver.ts';
import { describeAddition, findRequester } from '../qdevice-request.ts';
import { agentOf } from './install-agent.ts';
import { cancellable } from './members.ts';
import { memberOf } from '../../fleet/member-agent.ts';

async function toRequest(fleet: Fleet, member: AgentClient, server: QDeviceServer) {
  const host = 'hostId' in server ? await addressFor(await member.watch(), fleet.host(server.hostId)) : server.address;
  return { host, port: server.port, drawn: server.drawn, force: false, isPasted: 'answer' in server };
}

/** The agent of the node that has made the request. */
async function findAnswered(fleet: Fleet, clusterId: string, answer: string): Promise<AgentClient> {
  const found = await findRequester(fleet, clusterId, answer);
  if (!found.ok) throw new Error(found.error);
  const { client, entry } = found.value.member;
  if (client === null) throw new Error(agentSilentOn(entry.name));
  return client;
}

export async function planQDevice(
  { fleet }: DriverContext,
  clusterId: string,
  server: QDeviceServer,
): Promise<QDevicePlan> {
  const needsAnswer = 'answer' in server && server.answer.trim() === '';
  if ('answer' in server && !needsAnswer) await findAnswered(fleet, clusterId, server.answer);
  const member = memberOf(fleet, clusterId);
  return { ...(await member.planQDevice(await toRequest(fleet, member, server))), needsAnswer };
}

export function addQDevice(context: DriverContext, clusterId: string, server: QDeviceServer): string {
  const { fleet, operations } = context;
  const cluster = fleet.cluster(clusterId);
  const operation = describeAddition(fleet, clusterId, server);
  return operations.start(
    {
      ...operation,
      cancellable: true,
      locks: [clusterId, ...operation.hostIds],
      again: () => addQDevice(context, clusterId, server),
    },
    async (running) => {
      const member =
        'answer' in server ? await findAnswered(fleet, clusterId, server.answer) : memberOf(fleet, clusterId);
      await cancellable(running, [member], async () => {
        const request = await toRequest(fleet, member, server);
        const askOverSsh = async (host: RemoteHost): Promise<string> => {
          const { prepare, accept } = qdeviceRecipe(cluster.engine, request.host, cluster.name);
          if (cluster.engine === BUNDLED) await agentOf(running, host);
          await runOn(running, host, { id: 'host', ...prepare });
          return runOn(running, host, { id: 'certificate', ...accept }, await member.greetQDevice(request));
        };
        const answer = 'answer' in server ? server.answer : await askOverSsh(fleet.host(server.hostId));
        await member.addQDevice(running.id, { ...request, answer, author: author() });
      });
    },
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
