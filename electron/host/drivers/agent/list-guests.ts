/**
 * Lists the guests of a cluster. Each node reports its own guests; another node reports those of a node that cannot be asked.
 */
import { messageOf } from '../../../../agent/result.ts';
import type { ClusterGuests, GuestView } from '../../api.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import type { DriverContext } from '../driver.ts';
import { isHost, refuseMember } from '../guest-operation.ts';
import { agentUnreachable } from './members.ts';

export async function listGuests(context: DriverContext, clusterId: string): Promise<ClusterGuests> {
  const { fleet } = context;
  if (isHost(fleet, clusterId)) return listHostGuests(context, clusterId);
  const { members } = fleet.cluster(clusterId);
  const hosts = fleet.reachableMembers(clusterId);
  const asked = await Promise.all(hosts.map((host) => ask(host, [nodeOf(host)])));
  const told = new Set(hosts.flatMap((host, index) => (asked[index]?.ok === true ? [nodeOf(host)] : [])));
  // Ask for nodes without a host too: a removed node may have left guests in the tree.
  const counted = hosts.flatMap(({ report }) => report?.guests ?? []).map(({ node }) => node);
  const others = [...new Set([...members.map((member) => member.name), ...counted])].filter((node) => !told.has(node));
  const speaker = hosts.find((host) => told.has(nodeOf(host)));
  const rest = speaker === undefined || others.length === 0 ? null : await ask(speaker, others);
  return mergeGuests([...asked, ...(rest === null ? [] : [rest])]);
}

/** Lists the guests of a host that is in no cluster. */
export async function listHostGuests({ fleet }: DriverContext, hostId: string): Promise<ClusterGuests> {
  const host = fleet.host(hostId);
  refuseMember(fleet, hostId);
  return mergeGuests([await ask(host, [nodeOf(host)])]);
}

type Answer =
  | { readonly ok: true; readonly guests: readonly GuestView[] }
  | { readonly ok: false; readonly why: string };

/**
 * Merges the answers of the nodes. Two nodes may report a guest that migrates at this moment: then the one that runs it is right.
 */
export function mergeGuests(answers: readonly Answer[]): ClusterGuests {
  const found = new Map<number, GuestView>();
  for (const guest of answers.flatMap((answer) => (answer.ok ? answer.guests : []))) {
    const before = found.get(guest.vmid);
    if (before === undefined || before.state !== 'running') found.set(guest.vmid, guest);
  }
  return {
    guests: [...found.values()].sort((a, b) => a.vmid - b.vmid),
    missing: answers.flatMap((answer) => (answer.ok ? [] : [answer.why])),
  };
}

export const nodeOf = ({ entry, report }: RemoteHost): string => report?.hostname ?? entry.name;

async function ask(host: RemoteHost, nodes: readonly string[]): Promise<Answer> {
  const node = nodeOf(host);
  if (host.client === null) return { ok: false, why: agentUnreachable(node) };
  if (!host.client.can('guests'))
    return { ok: false, why: `The agent on ${node} is too old to report guests. Upgrade it.` };
  try {
    return { ok: true, guests: await host.client.guests(nodes) };
  } catch (error) {
    return { ok: false, why: `The guests on ${node} cannot be read: ${messageOf(error)}` };
  }
}
