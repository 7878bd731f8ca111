/** Derives the links, the membership and the votes of the simulated servers from their running files and their cables. Pure. */
import { quorumInEffect } from '../../../agent/core/conf/quorum-options.ts';
import { bundledLinks } from '../../../agent/core/conf/defaults.ts';
import { encryptionOf } from '../../../agent/core/conf/encryption.ts';
import { modelOf } from '../../../agent/core/conf/read-model.ts';
import { majorityOf } from '../../../agent/core/quorum/majority.ts';
import { isOpenPort } from '../plan.ts';
import type { Server } from './servers.ts';

export const listNodes = (conf: string | null) => (conf === null ? [] : modelOf(conf).nodelist);

/** The entry of `server` in a file. */
export const findEntry = (conf: string | null, server: Server) =>
  listNodes(conf).find(({ name }) => name === server.name);

export const clusterNameOf = ({ sharedConf }: Server): string => modelOf(sharedConf ?? '').totem.clusterName ?? '';

export const nodeIdOf = (server: Server): number => findEntry(server.runningConf, server)?.nodeId ?? 0;

/** Two nodes can talk only if this is equal. */
function describeProtocol({ key, runningConf }: Server): string {
  const { totem } = modelOf(runningConf ?? '');
  return JSON.stringify([key, totem.clusterName, totem.transport ?? 'knet', encryptionOf(totem)]);
}

/** The port of the link from `from` to `to`, or null if no packet arrives. */
function findPort(from: Server, to: Server, link: number): number | null {
  const listed = findEntry(from.runningConf, to)?.addresses.find((entry) => entry.link === link);
  const network = to.addresses.indexOf(listed?.address ?? '');
  if (network < 0 || from.cutLinks.includes(network) || to.cutLinks.includes(network)) return null;
  if (to.block?.isActive === true && to.block.addresses.includes(from.addresses[network] ?? '')) return null;
  const port = bundledLinks(modelOf(from.runningConf ?? ''), 'knet').find((entry) => entry.link === link)?.port ?? 0;
  return isOpenPort(port) ? port : null;
}

export function isLinkUp(a: Server, b: Server, link: number): boolean {
  if (a.runningConf === null || b.runningConf === null || a.isIsolated !== b.isIsolated) return false;
  const port = findPort(a, b, link);
  return port !== null && port === findPort(b, a, link) && describeProtocol(a) === describeProtocol(b);
}

const areConnected = (a: Server, b: Server): boolean =>
  findEntry(a.runningConf, b)?.addresses.some(({ link }) => isLinkUp(a, b, link)) === true;

export interface Partition {
  readonly members: readonly Server[];
  readonly votes: number;
  readonly expectedVotes: number;
  readonly quorum: number;
  readonly isQuorate: boolean;
}

function countVotes(members: readonly Server[]): Partition {
  const conf = modelOf(members[0]?.runningConf ?? '');
  const sum = (nodes: readonly { readonly votes: number }[]): number =>
    nodes.reduce((all, node) => all + node.votes, 0);
  const votes = sum(members.flatMap((member) => findEntry(member.runningConf, member) ?? []));
  const expectedVotes = Math.max(votes, members[0]?.expectedVotes ?? sum(conf.nodelist));
  const quorum = quorumInEffect(conf).twoNode ? 1 : majorityOf(expectedVotes);
  return { members, votes, expectedVotes, quorum, isQuorate: votes >= quorum };
}

/** Every member of a partition reaches every other. */
export function listPartitions(servers: readonly Server[]): Partition[] {
  const groups: Server[][] = [];
  for (const server of servers.filter(({ runningConf }) => runningConf !== null)) {
    const group = groups.find((members) => members.every((member) => areConnected(member, server)));
    if (group === undefined) groups.push([server]);
    else group.push(server);
  }
  return groups.map(countVotes);
}
