/** Words the causes of broken links for a plan. The repair changes no network, so the causes carry commands. */
import { familyOf, plainAddress } from '../../conf/address.ts';
import { listed } from '../../conf/named-node.ts';
import { CHECKED, CHECKS } from '../../health/link-causes/checks.ts';
import { findLinkCauses } from '../../health/link-causes/find-causes.ts';
import type { RepairHost } from '../evidence.ts';
import { addressesOf, loadedKeysOf, engineOf } from '../host.ts';
import type { Member } from '../roster.ts';
import type { RepairCause } from '../plan-types.ts';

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

export function diagnoseNetwork(text: string, members: readonly Member[], checks = CHECKS): NetworkDiagnosis {
  const { causes, isCut } = findLinkCauses(
    text,
    members.map(({ entry, name, node, nodeId }) => ({
      nodeId,
      name,
      listed: entry.addresses,
      resolved: node.resolved,
      addresses: addressesOf(node),
      engine: engineOf(node),
      loadedKeys: loadedKeysOf(node),
      network: node.network,
    })),
    checks,
  );
  const isSeparated = (pair: readonly string[]): boolean => {
    const [a, b] = members.filter(({ name }) => pair.includes(name));
    return a !== undefined && b !== undefined && isCut(a.nodeId, b.nodeId);
  };
  return {
    causes: causes.map(({ advice, commands, evidence, link, nodes, pairs, title }) => ({
      kind: 'network',
      isDiagnosed: true,
      link: { number: link, separated: [...new Set(pairs.filter(isSeparated).flat())] },
      nodes,
      title: `Link ${link}: ${title}`,
      details: evidence.map(({ node, text: seen }) => `${node}: ${seen}`),
      evidence,
      advice,
      commands,
    })),
    isCut: (a, b) => isCut(a.nodeId, b.nodeId),
  };
}

/** The sentence for a split or a link that stays unexplained. */
export function describeChecked(members: readonly Member[]): string {
  const unread = members.flatMap(({ name, node }) => (node.network === null ? name : []));
  return unread.length === 0
    ? `These checks found nothing: ${CHECKED}.`
    : `The network settings of ${listed(unread)} could not be read.`;
}
