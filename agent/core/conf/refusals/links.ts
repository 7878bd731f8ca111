/** Refuses a reload after which two nodes would have no working link. The rule is the same for every kind of cluster. */
import type { KnownMember } from '../facts.ts';
import { linksOf, model, type CorosyncConf } from '../model.ts';
import { objectionText, type Objection } from '../objection.ts';
import type { ConfDocument } from '../syntax.ts';
import type { RefusalRule } from './refusal.ts';

const addressesOf = ({ nodelist }: CorosyncConf): Map<string, string> =>
  new Map(
    nodelist.flatMap(({ addresses, nodeId }) => addresses.map(({ address, link }) => [`${nodeId} ${link}`, address])),
  );

/** Two nodes, and the links on which they are connected now. */
export interface ConnectedPair {
  readonly from: number;
  readonly to: number;
  readonly links: readonly number[];
}

/** Returns a function that tells whether a pair loses its last working link. A link survives if both of its addresses stay. */
export function losesLastLink(before: ConfDocument, after: ConfDocument): (pair: ConnectedPair) => boolean {
  const old = addressesOf(model(before));
  const next = addressesOf(model(after));
  const listed = new Set(model(after).nodelist.map(({ nodeId }) => nodeId));
  // When no address stays, they change as a whole, and the new ones are proven by themselves.
  const areKept = [...next].some(([key, address]) => old.get(key) === address);
  const changes = (node: number, link: number): boolean => old.get(`${node} ${link}`) !== next.get(`${node} ${link}`);
  return ({ from, to, links }) =>
    areKept &&
    listed.has(from) &&
    listed.has(to) &&
    links.length > 0 &&
    links.every((link) => changes(from, link) || changes(to, link));
}

const explainLoss = (before: ConfDocument): Objection =>
  linksOf(before).length > 1
    ? { problem: 'the other links are down' }
    : {
        problem: 'the address on the only link would change',
        advice: 'Add a second link first, or change the addresses of all nodes together',
      };

export const whyLost = (before: ConfDocument): string => objectionText(explainLoss(before));

const nameOf = ({ name, nodeId }: KnownMember): string => name ?? `node ${nodeId}`;

/** Judges by the last reports. The apply asks the nodes again (rollout/links.ts). */
export const leavesMemberBehind: RefusalRule = ({ before, after, changes, facts: { ring }, restarts }) => {
  const causes = changes.filter((change) => change.kind === 'address').filter((change) => change.before !== null);
  if (restarts || causes.length === 0) return null;
  const loses = losesLastLink(before, after);
  const members = ring?.members.filter(({ state }) => state === 'member') ?? [];
  const isChanged = ({ nodeId }: KnownMember): boolean => causes.some(({ node }) => node.nodeId === nodeId);
  for (const peer of members.filter(isChanged)) {
    const from = members.find(({ links = [], nodeId }) => {
      const working = links.filter(({ peers }) => !peers.some((one) => one.peer === peer.nodeId && one.state !== 'up'));
      return nodeId !== peer.nodeId && loses({ from: nodeId, to: peer.nodeId, links: working.map(({ link }) => link) });
    });
    if (from === undefined) continue;
    const loss = explainLoss(before);
    return {
      rule: 'member-left-behind',
      ...loss,
      problem: `${nameOf(from)} would no longer reach ${nameOf(peer)}: ${loss.problem}`,
      causes: causes.filter(({ node }) => node.nodeId === peer.nodeId),
    };
  }
  return null;
};
