/** Refuses a reload after which a node would no longer reach another one. */
import type { KnownMember } from '../facts.ts';
import { linksOf, model, type CorosyncConf } from '../model.ts';
import type { ConfDocument } from '../syntax.ts';
import type { RefusalRule } from './refusal.ts';

const addressesOf = ({ nodelist }: CorosyncConf): Map<string, string> =>
  new Map(
    nodelist.flatMap(({ addresses, nodeId }) => addresses.map(({ address, link }) => [`${nodeId} ${link}`, address])),
  );

/**
 * Returns a function that tells whether a node loses the peer `nodeId` when it changes from one file to the other. `links`: those
 * on which it meets that peer now.
 */
export function losesPeer(
  before: ConfDocument,
  after: ConfDocument,
): (nodeId: number, links: readonly number[]) => boolean {
  const old = addressesOf(model(before));
  const next = addressesOf(model(after));
  const listed = new Set(model(after).nodelist.map(({ nodeId }) => nodeId));
  // When no address stays, they change as a whole, and the new ones are proven by themselves.
  const areKept = [...next].some(([key, address]) => old.get(key) === address);
  return (nodeId, links) =>
    areKept &&
    listed.has(nodeId) &&
    links.length > 0 &&
    links.every((link) => old.get(`${nodeId} ${link}`) !== next.get(`${nodeId} ${link}`));
}

export const whyLost = (before: ConfDocument): string =>
  linksOf(before).length > 1
    ? 'the other links are down'
    : 'the address on the only link changes. Add a second link first, or change the addresses of all nodes together';

const nameOf = ({ name, nodeId }: KnownMember): string => name ?? `node ${nodeId}`;

/** In the apply each node of ours asks this of its own links (rollout/links.ts). */
export const leavesMemberBehind: RefusalRule = ({ before, after, changes, facts: { hasTree, ring }, restarts }) => {
  const causes = changes.filter((change) => change.kind === 'address').filter((change) => change.before !== null);
  if (!hasTree || restarts || causes.length === 0) return null;
  const loses = losesPeer(before, after);
  const members = ring?.members.filter(({ state }) => state === 'member') ?? [];
  for (const peer of members) {
    const from = members.find(({ links = [], nodeId }) => {
      const working = links.filter(({ peers }) => !peers.some((one) => one.peer === peer.nodeId && one.state !== 'up'));
      return (
        nodeId !== peer.nodeId &&
        loses(
          peer.nodeId,
          working.map(({ link }) => link),
        )
      );
    });
    if (from === undefined) continue;
    return {
      rule: 'member-left-behind',
      reason: `${nameOf(from)} would no longer reach ${nameOf(peer)}: ${whyLost(before)}`,
      causes: causes.filter(({ node }) => node.nodeId === peer.nodeId),
    };
  }
  return null;
};
