/** "Upgrade all nodes": installs this app's version of the agent on the nodes of a cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  describeSkipped,
  planUpgrade,
  type UpgradeNode,
  type UpgradePlan,
} from '../../../../agent/core/agent-upgrade/plan.ts';
import { runUpgrade, type UpgradePorts } from '../../../../agent/core/agent-upgrade/run.ts';
import { joinNames } from '../../../../agent/core/counted.ts';
import { explainStoreFaults } from '../../../../agent/core/health/node/store-fault.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { DependentAnswer, NodeReport } from '../../../../agent/rpc/api.ts';
import { detectAgent, readManifest, uploadAgent } from '../../agent/bootstrap.ts';
import type { ClusterMember } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { notConnected, type RemoteHost } from '../../fleet/remote-host.ts';
import type { Running } from '../../operations.ts';
import type { SshConnection } from '../../ssh/connection.ts';
import type { Answers, DriverContext } from '../driver.ts';
import { readReport } from './await-service.ts';

type Hosts = ReadonlyMap<number, RemoteHost>;

/** The connected hosts by node id. Throws when an online node has none, because it would be left behind with its agent. */
function findHosts(fleet: Fleet, members: readonly ClusterMember[]): Hosts {
  const hosts = new Map(
    members.flatMap(({ hostId, nodeId }) =>
      hostId === null || fleet.host(hostId).ssh === null ? [] : [[nodeId, fleet.host(hostId)] as const],
    ),
  );
  const away = members.filter(({ nodeId, state }) => state !== 'absent' && !hosts.has(nodeId));
  const unlisted = away.filter(({ hostId }) => hostId === null);
  if (unlisted.length > 0)
    throw new Error(
      `The upgrade needs a connection to every online node, but the host list does not include ${joinNames(unlisted)}. Add the other nodes at the top of the page, and try again.`,
    );
  if (away.length > 0)
    throw new Error(
      `The upgrade needs a connection to every online node, but this app is not connected to ${joinNames(away)}. See the Hosts page for the reason.`,
    );
  return hosts;
}

function shellOf({ entry, ssh }: RemoteHost): SshConnection {
  if (ssh === null) throw new Error(notConnected(entry.name));
  return ssh;
}

async function plan({ bundleDirectory, fleet }: DriverContext, clusterId: string): Promise<UpgradePlan> {
  const { members } = fleet.cluster(clusterId);
  const hosts = findHosts(fleet, members);
  const asked = await Promise.all(
    [...hosts].map(async ([nodeId, host]) => {
      const { name } = host.entry;
      const report = await readReport(host).catch(() => null);
      const isServing = report !== null && whyNotServing(name, report, []) === null;
      return { report, node: { nodeId, name, version: (await detectAgent(shellOf(host))).version, isServing } };
    }),
  );
  const reporter = asked.find(({ node }) => node.isServing)?.report;
  if (typeof reporter?.underWay === 'string') throw new Error(reporter.underWay);
  const planned = planUpgrade({
    version: (await readManifest(bundleDirectory)).version,
    nodes: asked.map(({ node }) => node),
    offline: members.flatMap(({ name, nodeId }) => (hosts.has(nodeId) ? [] : name)),
    status: reporter?.engine ?? null,
  });
  if (!planned.ok) throw new Error(planned.error);
  return planned.value;
}

async function askDependents(fleet: Fleet, clusterId: string): Promise<readonly DependentAnswer[]> {
  const asked = fleet.reachableMembers(clusterId).find(({ client }) => client?.gap === null || client?.gap === 'older');
  return (await asked?.client?.dependents('upgrade')) ?? [];
}

export const planAgentUpgrade: Answers<'planAgentUpgrade'> = async (context, clusterId) => {
  const { needsConsent, pausesHa, sentences } = await plan(context, clusterId);
  // An older agent would describe its own way of upgrading, in which HA is not paused.
  return { needsConsent, sentences, dependents: pausesHa ? [] : await askDependents(context.fleet, clusterId) };
};

export function upgradeAgents(context: DriverContext, clusterId: string, allowsQuorumLoss = false): string {
  const { fleet, operations } = context;
  const { members, name } = fleet.cluster(clusterId);
  const hosts = findHosts(fleet, members);
  return operations.start(
    {
      kind: 'upgrade-agents',
      title: `Upgrade the agents of ${name}`,
      result: `Every connected node of ${name} is running the agent version bundled with this app.`,
      cancellable: true,
      locks: [clusterId, ...hosts.values().map(({ id }) => id)],
      clusterId,
      again: () => upgradeAgents(context, clusterId, allowsQuorumLoss),
    },
    async (running) => {
      const planned = await plan(context, clusterId);
      if (planned.needsConsent && !allowsQuorumLoss)
        throw new Error(
          'Writes to /etc/pve would pause on all nodes while an agent restarts. Nothing was changed. Click "Upgrade all nodes" again, and review the plan.',
        );
      const notes = await runUpgrade(planned, openPorts(context, running, hosts));
      if (planned.offline.length > 0) running.addToResult(describeSkipped(planned.offline));
      for (const note of notes) running.addToResult(note);
    },
  );
}

function openPorts({ bundleDirectory, fetchRuntime }: DriverContext, running: Running, hosts: Hosts): UpgradePorts {
  const hostOf = ({ name, nodeId }: UpgradeNode): RemoteHost => {
    const host = hosts.get(nodeId);
    if (host === undefined) throw new Error(notConnected(name));
    return host;
  };
  return {
    clock: { monotonic: () => performance.now(), sleep: (ms) => sleep(ms) },
    signal: running.signal,
    async step(node, step, work) {
      const output: string[] = [];
      const show = (state: 'running' | 'done' | 'failed'): void =>
        running.step({ ...step, where: node.name, hostId: hostOf(node).id, state, output: [...output] });
      show('running');
      try {
        const value = await work((line) => {
          output.push(line);
          show('running');
        });
        show('done');
        return value;
      } catch (error) {
        output.push(messageOf(error));
        show('failed');
        throw error;
      }
    },
    async upload(node, say) {
      const reported = new Set<string>();
      const onProgress = (doing: string): void => {
        if (!reported.has(doing)) say(doing);
        reported.add(doing);
      };
      const uploaded = await uploadAgent(shellOf(hostOf(node)), bundleDirectory, onProgress, fetchRuntime);
      if (!uploaded.ok) throw new Error(uploaded.error);
    },
    install: async (node, version, say) => (await hostOf(node).startAgent(version)).forEach((note) => say(note)),
    readVersion: async (node) => (await detectAgent(shellOf(hostOf(node)))).version,
    whyNotServing: async (node, peers) => whyNotServing(node.name, await readReport(hostOf(node)), peers),
    exec: (node, command) => shellOf(hostOf(node)).exec(command),
  };
}

/** Reads only the basic fields of the report, which every release sends. Pure. */
function whyNotServing(name: string, { engine, fileSystem }: NodeReport, peers: readonly UpgradeNode[]): string | null {
  if (engine?.state.kind !== 'operational') return `${name} is offline.`;
  const faults = fileSystem?.stores?.faults ?? [];
  if (faults.length > 0) return explainStoreFaults(faults);
  if (!engine.quorum.quorate) return `${name} has no quorum.`;
  const absent = peers.find(
    (peer) => !engine.members.some(({ nodeId, state }) => nodeId === peer.nodeId && state === 'member'),
  );
  if (absent !== undefined) return `${name} does not report ${absent.name} as a member.`;
  if (fileSystem === null) return `The cluster file system on ${name} is not responding.`;
  if (fileSystem.writability.kind === 'read-only')
    return `/etc/pve is read-only on ${name}. ${fileSystem.writability.reason}`;
  return fileSystem.synced && fileSystem.accepting !== false ? null : `/etc/pve is not in sync on ${name} yet.`;
}
