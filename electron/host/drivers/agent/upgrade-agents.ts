/** "Upgrade all nodes": installs this app's version of the agent on all nodes of a cluster. */
import { SEE_HEALTH } from '../../../../agent/core/conf/repair-advice.ts';
import { joinNames } from '../../../../agent/core/counted.ts';
import { detectAgent, readManifest } from '../../agent/bootstrap.ts';
import { notConnected, type RemoteHost } from '../../fleet/remote-host.ts';
import type { Running } from '../../operations.ts';
import type { DriverContext } from '../driver.ts';
import { readReport } from './await-service.ts';
import { installStep } from './install-agent.ts';
import { upgradeInTurn, type UpgradedNode } from './upgrade-in-turn.ts';

export function upgradeAgents(context: DriverContext, clusterId: string): string {
  const { bundleDirectory, fleet, operations } = context;
  const cluster = fleet.cluster(clusterId);
  const hosts = cluster.members.flatMap(({ hostId }) => (hostId === null ? [] : [fleet.host(hostId)]));
  const away = cluster.members.filter(({ hostId }) => hosts.find(({ id }) => id === hostId)?.reachable !== true);
  const absent = away.filter(({ state }) => state === 'absent');
  const unlisted = away.filter(({ hostId }) => hostId === null);
  if (unlisted.length > 0)
    throw new Error(
      `The upgrade needs a connection to every node, but the host list does not include ${joinNames(unlisted)}. Add the other nodes at the top of the page, and try again.`,
    );
  if (absent.length > 0)
    throw new Error(
      `All nodes must be connected, but ${joinNames(absent)} is not. It must be online or removed first. ${SEE_HEALTH}`,
    );
  if (away.length > 0)
    throw new Error(
      `The upgrade needs a connection to every node, but this app is not connected to ${joinNames(away)}. See the Hosts page for the reason.`,
    );
  return operations.start(
    {
      kind: 'upgrade-agents',
      title: `Upgrade the agents of ${cluster.name}`,
      result: `Every node of ${cluster.name} is running the agent version bundled with this app.`,
      cancellable: true,
      locks: [clusterId, ...hosts.map(({ id }) => id)],
      clusterId,
      again: () => upgradeAgents(context, clusterId),
    },
    async (running) => {
      const { version } = await readManifest(bundleDirectory);
      const nodes = hosts.map((host) => nodeOn(running, host));
      await upgradeInTurn({ nodes, version, onStep: (step) => running.step(step), signal: running.signal });
    },
  );
}

const nodeOn = (running: Running, host: RemoteHost): UpgradedNode => ({
  name: host.entry.name,
  hostId: host.id,
  version: async () => {
    if (host.ssh === null) throw new Error(notConnected(host.entry.name));
    return (await detectAgent(host.ssh)).version;
  },
  report: () => readReport(host),
  dependents: async () => (host.client?.can('dependents') === true ? host.client.dependents('upgrade') : null),
  install: () => installStep(running, host),
  returnTo: (version) => host.returnToAgent(version),
});
