/** Collects the facts about a cluster's machines that a corosync.conf is held against, with our agent and without it. */
import {
  machineScript,
  readMachine,
  readStorageServers,
  roundTripsOf,
  STORAGE_SCRIPT,
  withPrefixes,
  type Machine,
} from '../../../agent/core/conf/index.ts';
import { hostnameOf } from '../../../agent/core/health/observation/observation.ts';
import { addressesOf } from '../../../agent/core/health/observation/host-state.ts';
import { textOf } from '../../../agent/core/tool-output/sections.ts';
import { withinOr } from '../../../agent/os/wait.ts';
import { FACTS, readFacts } from '../../../agent/core/rollout/record.ts';
import { sanitized } from '../agent/received.ts';
import type { ClusterMember } from '../api.ts';
import type { Fleet } from './fleet.ts';
import type { RemoteHost } from './remote-host.ts';

const ASK_MS = 6_000;

/** Each node that can be asked resolves `names`. Changes nothing. */
export async function machinesOf(fleet: Fleet, clusterId: string, names: readonly string[]): Promise<Machine[]> {
  const { members } = fleet.cluster(clusterId);
  const [reporter] = fleet.reachableMembers(clusterId);
  const machineOf = async (member: ClusterMember): Promise<Machine> => {
    const { nodeId, name, hostId } = member;
    const host = hostId === null ? null : fleet.host(hostId);
    const observation = host?.observation ?? null;
    if (host === null || observation === null) return fromTree(member, reporter);
    const addresses = host.report?.addresses ?? addressesOf(observation);
    const known = { nodeId, name, hostname: hostnameOf(observation), addresses, isCurrent: host.answers };
    if (!host.answers || observation.partial !== undefined) return known;
    const output = await withinOr(askOverSsh(host, names), ASK_MS, '');
    return {
      ...known,
      ...readMachine(output),
      storageServers: readStorageServers(output),
      roundTrips: roundTripsOf(host.engine?.links ?? []),
    };
  };
  return Promise.all(members.map(async (member) => sanitized(await machineOf(member))));
}

async function askOverSsh({ capture, ssh }: RemoteHost, names: readonly string[]): Promise<string> {
  if (capture !== null) return textOf(capture.answers('machine'), 'facts') ?? '';
  try {
    return (await ssh?.exec(`${machineScript(names)}\n${STORAGE_SCRIPT}`))?.stdout ?? '';
  } catch {
    return '';
  }
}

/** A node with our agent writes its addresses into the tree, so they are known without a connection to it. */
async function fromTree({ nodeId, name, state }: ClusterMember, reporter: RemoteHost | undefined): Promise<Machine> {
  const file = await reporter?.client?.read(`${FACTS}/${nodeId}.json`).catch(() => undefined);
  const facts = file === undefined ? null : readFacts(Buffer.from(file, 'base64').toString());
  return { nodeId, name, isCurrent: state === 'member', addresses: withPrefixes(facts?.interfaces ?? []) };
}
