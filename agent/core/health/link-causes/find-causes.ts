/** Finds out why two nodes cannot reach each other on a link. Repair and the health check share this. Pure. */
import { plainAddress, specialOf } from '../../conf/address.ts';
import { cmapOf, linksOf } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import type { Evidence } from '../finding.ts';
import { runtimeMembers } from '../../tool-output/read-cmap.ts';
import { CHECKS, type LinkEnd } from './checks.ts';
import type { LinkFault, LinkNode } from './evidence.ts';

const DEFAULT_PORT = 5405;

export interface LinkCause {
  readonly link: number;
  /** The nodes that have the fault. */
  readonly nodes: readonly string[];
  /** The two ends of each connection that it breaks. */
  readonly pairs: readonly (readonly string[])[];
  /** A sentence without its full stop. */
  readonly title: string;
  readonly evidence: readonly Evidence[];
  readonly advice: string;
  readonly commands: readonly { readonly where: string; readonly command: string }[];
}

interface LinkDiagnosis {
  readonly causes: readonly LinkCause[];
  /** No link works between the nodes with these IDs, for a known reason. */
  readonly isCut: (a: number, b: number) => boolean;
}

function findEnd(node: LinkNode, link: number, keys: ReadonlyMap<string, string>): LinkEnd | [] {
  const { loadedKeys: cmap, name } = node;
  const listedAddress = node.listed.find((candidate) => candidate.link === link)?.address ?? '';
  const address = plainAddress(node.resolved.get(listedAddress) ?? listedAddress);
  const own = node.addresses.find((candidate) => plainAddress(candidate.address) === address);
  if (own === undefined || node.network === null || specialOf(address) === 'loopback') return [];
  if (keys.get(`totem.interface.${link}.knet_transport`) === 'sctp') return [];
  const portKey = `totem.interface.${link}.mcastport`;
  const isKnet = (keys.get('totem.transport') ?? 'knet') === 'knet';
  // Without knet, all rings use the same port.
  const defaultPort = DEFAULT_PORT + (isKnet ? link : 0);
  const readPort = (from: ReadonlyMap<string, string>): number => Number(from.get(portKey) ?? defaultPort);
  const bound = runtimeMembers(cmap).find(({ nodeId }) => nodeId === node.engine?.localNode)?.addresses ?? [];
  const port = readPort(keys);
  // Without a second node, knet opens no socket.
  const isSending =
    cmap.has('nodelist.node.1.nodeid') &&
    readPort(cmap) === port &&
    // runtime.members keeps the address from the start, also when reloads have moved the link since.
    [...cmap].some(([key, value]) => key.endsWith(`.ring${link}_addr`) && value === listedAddress) &&
    bound.some((used) => used.link === link && plainAddress(used.address) === address);
  const { interface: device, isMissing = false, prefix } = own;
  return {
    name,
    node,
    network: node.network,
    address,
    prefix,
    device,
    lacksAddress: isMissing,
    port,
    isSending,
    isKnet,
  };
}

/** Without knet, Corosync reports no links, and the membership shows whether its only link works. The bundled engine reports each ring. */
function isConnected({ isKnet, node: { engine } }: LinkEnd, { node: { nodeId } }: LinkEnd, link: number): boolean {
  if (engine === null) return false;
  const links =
    engine.engine === 'corosync' && engine.transport !== 'knet'
      ? []
      : engine.links.filter(({ connected }) => connected);
  if (!isKnet && links.length === 0)
    return engine.members.some((member) => member.nodeId === nodeId && member.state === 'member');
  return links.some((found) => found.peer === nodeId && found.link === link);
}

function findFirstFaults(
  a: LinkEnd,
  b: LinkEnd,
  all: readonly LinkEnd[],
  checks: typeof CHECKS,
): { end: LinkEnd; fault: LinkFault }[] {
  for (const check of checks) {
    const found = [a, b].flatMap((end) => {
      const fault = check(end, end === a ? b : a, all);
      return fault === null ? [] : { end, fault };
    });
    if (found.length > 0) return found;
  }
  return [];
}

export function findLinkCauses(text: string, members: readonly LinkNode[], checks = CHECKS): LinkDiagnosis {
  const keys = cmapOf(text);
  const links = linksOf(text);
  const pairs = links.flatMap((link) => {
    const ends = members.flatMap((member) => findEnd(member, link, keys));
    return ends.flatMap((a, index) =>
      ends
        .slice(index + 1)
        .filter((b) => !isConnected(a, b, link) || !isConnected(b, a, link))
        .map((b) => ({ link, ends: [a, b], faults: findFirstFaults(a, b, ends, checks) })),
    );
  });
  const faults = pairs.flatMap(({ ends, faults: found, link }) =>
    found.map((item) => ({ ...item, link, pair: ends.map(({ name }) => name) })),
  );
  const causes = [...Map.groupBy(faults, ({ fault, link }) => `${link} ${fault.title}`).values()].flatMap(
    ([first, ...others]): LinkCause | [] => {
      if (first === undefined) return [];
      const perNode = [...new Map([...others, first].map((item) => [item.end.name, item])).values()].sort(
        (a, b) => a.end.node.nodeId - b.end.node.nodeId,
      );
      const nodes = perNode.map(({ end }) => end.name);
      return {
        link: first.link,
        nodes,
        pairs: [first, ...others].map(({ pair }) => pair),
        title: `${first.fault.title} on ${listed(nodes)}`,
        evidence: perNode.map(({ end, fault }) => ({ node: end.name, text: fault.evidence })),
        advice: first.fault.advice,
        commands: perNode
          .flatMap(({ end, fault }) => fault.commands.map((command, turn) => ({ where: end.name, command, turn })))
          .sort((a, b) => a.turn - b.turn)
          .map(({ command, where }) => ({ where, command })),
      };
    },
  );
  const isCut = (a: number, b: number): boolean =>
    pairs.filter(
      ({ ends, faults: found }) =>
        found.length > 0 && ends.every(({ node: { nodeId } }) => nodeId === a || nodeId === b),
    ).length === links.length;
  return { causes, isCut };
}
