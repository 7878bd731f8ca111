/**
 * The history of a file in /etc/pve from all reachable nodes: each node keeps the versions that it has seen, and a node that
 * was away has gaps. Likewise, only the nodes that lost a merge have the contents that were set aside.
 */
import { describeMissingCopy } from '../../../../agent/core/health/set-aside.ts';
import type { AgentClient } from '../../agent/client.ts';
import type { FileHistory, HistoryEntry, SetAsideChanges, StoredVersion } from '../../api.ts';
import { author } from '../../author.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { agentOn } from './members.ts';

export async function fileHistory(fleet: Fleet, hostId: string, path: string): Promise<FileHistory> {
  const [own, ...others] = agentsBeside(fleet, hostId);
  const first = await own.fileHistory(path);
  const rest = await Promise.all(others.map((agent) => agent.fileHistory(path).catch(() => null)));
  return mergeHistories([first, ...rest.flatMap((one) => one ?? [])]);
}

export async function fileVersion(fleet: Fleet, hostId: string, id: string): Promise<StoredVersion> {
  for (const agent of agentsBeside(fleet, hostId)) {
    const version = await agent.fileVersion(id).catch(() => null);
    if (version !== null) return version;
  }
  throw new Error('No reachable node still has this version.');
}

/** The most credible first. */
const listAgents = (fleet: Fleet, clusterId: string): AgentClient[] =>
  fleet.reachableMembers(clusterId).flatMap(({ client }) => client ?? []);

export async function listSetAside(fleet: Fleet, clusterId: string): Promise<SetAsideChanges[]> {
  const [first, ...others] = listAgents(fleet, clusterId);
  let answer = first?.setAsideChanges() ?? Promise.resolve([]);
  for (const agent of others) answer = answer.catch(() => agent.setAsideChanges());
  return answer;
}

export async function readSetAsideFile(fleet: Fleet, clusterId: string, id: string, path: string): Promise<string> {
  for (const agent of listAgents(fleet, clusterId)) {
    const contents = await agent.setAsideFile(id, path).catch(() => null);
    if (contents !== null) return contents;
  }
  const merge = (await listSetAside(fleet, clusterId)).find((each) => each.id === id);
  throw new Error(merge === undefined ? NO_AGENT : describeMissingCopy(merge.copies));
}

export async function dismissSetAside(fleet: Fleet, clusterId: string, id: string): Promise<void> {
  const [agent] = listAgents(fleet, clusterId);
  if (agent === undefined) throw new Error(NO_AGENT);
  await agent.dismissSetAside(id, author());
}

const NO_AGENT = 'No reachable node knows these set-aside changes.';

/** The agent of the host, and those of the other reachable nodes of its cluster. */
function agentsBeside(fleet: Fleet, hostId: string): [AgentClient, ...AgentClient[]] {
  const { clusterId = null } = fleet.hosts().find(({ id }) => id === hostId) ?? {};
  const members = clusterId === null ? [] : fleet.reachableMembers(clusterId);
  const others = members.filter(({ id }) => id !== hostId);
  return [agentOn(fleet, hostId), ...others.flatMap(({ client }) => client ?? [])];
}

/** The first one decides whether the file has a history at all. */
export function mergeHistories(histories: readonly FileHistory[]): FileHistory {
  const versions = new Map<string, HistoryEntry>();
  for (const version of histories.flatMap((one) => one.versions)) {
    const known = versions.get(version.id);
    versions.set(version.id, known === undefined ? version : better(known, version));
  }
  return {
    rule: histories[0]?.rule ?? 'kept',
    versions: [...versions.values()].sort((left, right) => right.endedMs - left.endedMs),
  };
}

/** A node that was away does not know how a version ended. */
function better(left: HistoryEntry, right: HistoryEntry): HistoryEntry {
  if (left.end === 'replaced' || (left.lines === null && right.end !== 'replaced')) return right;
  return left.leftOut <= right.leftOut ? left : right;
}
