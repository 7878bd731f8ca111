/** Finds out why two nodes cannot reach each other on a link. The repair changes no network, so the causes carry commands. */
import { familyOf, plainAddress, specialOf } from '../../conf/address.ts';
import { cmapOf, linksOf } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { runtimeMembers } from '../../health/readers/read-cmap.ts';
import type { RepairHost } from '../evidence.ts';
import { addressesOf, loadedKeysOf, engineOf, listWorkingLinks, hasMember } from '../host.ts';
import type { Member } from '../roster.ts';
import type { RepairCause } from '../plan-types.ts';
import { CHECKED, CHECKS, type LinkEnd, type LinkFault } from './checks.ts';

const DEFAULT_PORT = 5405;

export interface NetworkDiagnosis {
  readonly causes: readonly RepairCause[];
  /** No link works between these two, for a known reason. */
  readonly isCut: (a: Member, b: Member) => boolean;
}

/** An address that only the network configuration has is missing, and has not changed. corosync.conf must keep it. */
export function withConfiguredAddresses(node: RepairHost, hosts: readonly RepairHost[]): RepairHost {
  const missing = (node.network?.configured ?? []).flatMap(({ address, device, prefix }) => {
    if (hosts.some((host) => addressesOf(host).some((own) => plainAddress(own.address) === address))) return [];
    const length = prefix ?? (familyOf(address) === 6 ? 64 : 24);
    return { address, prefix: length, interface: device ?? '', isMissing: true };
  });
  return missing.length === 0 ? node : { ...node, unusedAddresses: [...node.unusedAddresses, ...missing] };
}

type End = LinkEnd & { readonly member: Member };

function findEnd(member: Member, link: number, keys: ReadonlyMap<string, string>): End | [] {
  const { entry, name, node } = member;
  const listedAddress = entry.addresses.find((candidate) => candidate.link === link)?.address ?? '';
  const address = plainAddress(node.resolved.get(listedAddress) ?? listedAddress);
  const own = addressesOf(node).find((candidate) => plainAddress(candidate.address) === address);
  if (own === undefined || node.network === null || specialOf(address) === 'loopback') return [];
  if (keys.get(`totem.interface.${link}.knet_transport`) === 'sctp') return [];
  const portKey = `totem.interface.${link}.mcastport`;
  const isKnet = (keys.get('totem.transport') ?? 'knet') === 'knet';
  // Without knet, all rings use the same port.
  const defaultPort = DEFAULT_PORT + (isKnet ? link : 0);
  const readPort = (from: ReadonlyMap<string, string>): number => Number(from.get(portKey) ?? defaultPort);
  const cmap = loadedKeysOf(node);
  const bound = runtimeMembers(cmap).find(({ nodeId }) => nodeId === engineOf(node)?.localNode)?.addresses ?? [];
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
    member,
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
function isConnected({ isKnet, node }: End, { member: { nodeId } }: End, link: number): boolean {
  const links = listWorkingLinks(node);
  if (!isKnet && links.length === 0) return hasMember(node, nodeId);
  return links.some((found) => found.peer === nodeId && found.link === link);
}

function findFirstFaults(a: End, b: End, all: readonly End[]): { end: End; fault: LinkFault }[] {
  for (const check of CHECKS) {
    const found = [a, b].flatMap((end) => {
      const fault = check(end, end === a ? b : a, all);
      return fault === null ? [] : { end, fault };
    });
    if (found.length > 0) return found;
  }
  return [];
}

export function diagnoseNetwork(text: string, members: readonly Member[]): NetworkDiagnosis {
  const keys = cmapOf(text);
  const links = linksOf(text);
  const pairs = links.flatMap((link) => {
    const ends = members.flatMap((member) => findEnd(member, link, keys));
    return ends.flatMap((a, index) =>
      ends
        .slice(index + 1)
        .filter((b) => !isConnected(a, b, link) || !isConnected(b, a, link))
        .map((b) => ({ link, ends: [a, b], faults: findFirstFaults(a, b, ends) })),
    );
  });
  const faults = pairs.flatMap(({ faults: found, link }) => found.map((item) => ({ ...item, link })));
  const causes = [...Map.groupBy(faults, ({ fault, link }) => `${link} ${fault.title}`).values()].flatMap(
    ([first, ...others]): RepairCause | [] => {
      if (first === undefined) return [];
      const perNode = [...new Map([...others, first].map((item) => [item.end.name, item])).values()].sort(
        (a, b) => a.end.member.nodeId - b.end.member.nodeId,
      );
      const nodes = perNode.map(({ end }) => end.name);
      return {
        kind: 'network',
        nodes,
        title: `Link ${first.link}: ${first.fault.title} on ${listed(nodes)}`,
        details: perNode.map(({ end, fault }) => `${end.name}: ${fault.evidence}`),
        advice: first.fault.advice,
        commands: perNode
          .flatMap(({ end, fault }) => fault.commands.map((command, turn) => ({ where: end.name, command, turn })))
          .sort((a, b) => a.turn - b.turn)
          .map(({ command, where }) => ({ where, command })),
      };
    },
  );
  const isCut = (a: Member, b: Member): boolean =>
    pairs.filter(
      ({ ends, faults: found }) => found.length > 0 && ends.every(({ member }) => member === a || member === b),
    ).length === links.length;
  return { causes, isCut };
}

/** The sentence for a split or a link that stays unexplained. */
export function describeChecked(members: readonly Member[]): string {
  const unread = members.flatMap(({ name, node }) => (node.network === null ? name : []));
  return unread.length === 0
    ? `These checks found nothing: ${CHECKED}.`
    : `The network settings of ${listed(unread)} could not be read.`;
}
