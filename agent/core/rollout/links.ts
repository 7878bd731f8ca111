/** Whether the nodes meet on the links of a corosync.conf. Pure. */
import {
  bundledLinks,
  bundledTransport,
  linksOf,
  model,
  parse,
  type ConfNode,
  type CorosyncConf,
} from '../conf/index.ts';
import { losesLastLink, whyLost } from '../conf/refusals/links.ts';
import type { EngineStatus } from '../engine/engine.ts';

/**
 * The links of this file on which this node does not meet another one, a clause for each. Empty where the engine does not tell
 * of its links: Corosync does so with transport knet only.
 */
export function silentLinks(text: string, status: EngineStatus, nodes: readonly number[]): string[] {
  const document = parse(text);
  const conf = model(document);
  if (status.engine === 'corosync' && status.transport !== 'knet') return [];
  const others = conf.nodelist.filter(
    ({ nodeId }) => nodeId !== null && nodeId !== status.localNode && nodes.includes(nodeId),
  );
  const ports = new Map(bundledLinks(conf, bundledTransport(document) ?? 'knet').map(({ link, port }) => [link, port]));
  const answers = ({ nodeId }: ConfNode, link: number, address: string): boolean =>
    status.links.some((one) => one.peer === nodeId && one.link === link && one.connected && one.address === address);
  return linksOf(document).flatMap((link): string[] => {
    const place = `UDP port ${ports.get(link) ?? 0} (link ${link})`;
    const silent = others.flatMap((node) => {
      const address = addressOn(conf, node.nodeId, link);
      return address === null || answers(node, link, address) ? [] : [{ ...node, address }];
    });
    // Then the fault is more likely here.
    if (silent.length > 1 && silent.length === others.length)
      return [
        `no other node is responding to packets sent from ${addressOn(conf, status.localNode, link) ?? 'its address'}, ${place}`,
      ];
    return silent.map(
      ({ name, nodeId, address }) => `${name ?? `node ${nodeId}`} is not responding at ${address}, ${place}`,
    );
  });
}

/**
 * The nodes that this one could no longer reach when it changes from one file to the other: it meets them only on links that
 * the new file does not have.
 */
export function nodesLeftBehind(before: string, after: string, status: EngineStatus): string[] {
  if (status.engine === 'corosync' && status.transport !== 'knet') return [];
  const loses = losesLastLink(parse(before), parse(after));
  return status.members.flatMap(({ nodeId, name, local, state }) => {
    const links = status.links.flatMap(({ link, peer, connected }) => (peer === nodeId && connected ? link : []));
    return !local && state === 'member' && loses({ from: status.localNode, to: nodeId, links })
      ? [name ?? `node ${nodeId}`]
      : [];
  });
}

/** Why this node cannot load the new file without losing others; null when it can. */
export function whyLeftBehind(before: string, after: string, status: EngineStatus): string | null {
  const behind = nodesLeftBehind(before, after, status);
  if (behind.length === 0) return null;
  return `it would no longer reach ${behind.join(', ')}: ${whyLost(parse(before))}`;
}

/**
 * Why a reload from one file to the other is refused; null when every pair of nodes keeps a working link. `statuses`: one of each
 * node that answers, on any kind of cluster. A pair is judged if one of its nodes answers.
 */
export function whyLastLinkLost(before: string, after: string, statuses: readonly EngineStatus[]): string | null {
  const nameOf = ({ localNode, members }: EngineStatus): string =>
    members.find(({ nodeId }) => nodeId === localNode)?.name ?? `node ${localNode}`;
  for (const status of statuses) {
    const behind = nodesLeftBehind(before, after, status);
    if (behind.length > 0)
      return `${nameOf(status)} would no longer reach ${behind.join(', ')}: ${whyLost(parse(before))}.`;
  }
  const loses = losesLastLink(parse(before), parse(after));
  const links = linksOf(parse(before));
  for (const status of statuses.filter(({ engine, transport }) => engine !== 'corosync' || transport === 'knet')) {
    // Without a report of a connected link, any link may be the only one that works.
    const unknown = status.members.find(
      ({ nodeId, local, state }) =>
        !local &&
        state === 'member' &&
        !status.links.some(({ peer, connected }) => peer === nodeId && connected) &&
        links.some((link) => loses({ from: status.localNode, to: nodeId, links: [link] })),
    );
    if (unknown !== undefined)
      return `${nameOf(status)} reports no connected link to ${unknown.name ?? `node ${unknown.nodeId}`}, so this change could remove the last one. Check "corosync-cfgtool -s" there.`;
  }
  return null;
}

/** The nodes have an address in common between both files, so that the ring goes on while they change one after the other. */
export function keepsAddresses(before: string, after: string): boolean {
  const old = model(parse(before));
  const next = model(parse(after));
  const links = new Set(next.nodelist.flatMap(({ addresses }) => addresses.map(({ link }) => link)));
  const isKept = (link: number): boolean =>
    next.nodelist.every((node) => {
      const was = old.nodelist.find(({ nodeId }) => nodeId === node.nodeId)?.addresses;
      const is = addressOn(next, node.nodeId, link);
      return was === undefined || was.some(({ address }) => address === is);
    });
  return links.size === 0 || [...links].some(isKept);
}

const addressOn = ({ nodelist }: CorosyncConf, node: number | null, link: number): string | null =>
  nodelist.find(({ nodeId }) => nodeId === node)?.addresses.find((one) => one.link === link)?.address ?? null;
